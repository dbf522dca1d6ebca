using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>The unnamed statement that direct rounds have left, and that the client's session does not know yet.</summary>
/// <param name="Text">Null when there is none.</param>
/// <param name="Description">The answer that has told the client its types; empty for none.</param>
internal readonly record struct UnnamedStatement(DirectText? Text, byte[] Description)
{
    public static readonly UnnamedStatement None = new(null, []);

    /// <summary>What an answered round leaves. Null when it has not changed the unnamed statement.</summary>
    public static UnnamedStatement? After(DirectRound round, DirectReply reply) =>
        round.Parsed is not { } text ? (round.IsQuery ? None : null)
        : reply.HasError ? LastParsed(round, reply.Answer)
        : round.OnlyDescribes ? new UnnamedStatement(text with { Shape = reply.Shape }, reply.Answer!)
        : new UnnamedStatement(text, []);

    /// <summary>True for a message that puts an end to the unnamed statement itself.</summary>
    public static bool IsEndedBy(byte type, ReadOnlySpan<byte> body) =>
        type is (byte)'Q' or (byte)'X' || (type == (byte)'P' && body is [0, ..]);

    public async ValueTask TellAsync(ISqlSession session)
    {
        if (Text is null)
        {
            session.CloseStatement("");
            return;
        }

        await PoolThread.Reach;
        session.ReplaceUnnamed(Text, Description.Length == 0 ? null : ReadDescription());
    }

    /// <summary>The messages after an error are skipped. An owner leaves the errors of Parse itself to the home.</summary>
    private static UnnamedStatement? LastParsed(DirectRound round, ReadOnlyMemory<byte> answer) =>
        round.Steps.Where(step => step.IsParsed).Take(AnswerFrames.OfType(answer, '1').Count()).ToList() is [.., var last]
            ? new UnnamedStatement(last.Text, [])
            : null;

    /// <summary>Reads the ParameterDescription, and the RowDescription or NoData after it.</summary>
    private ToldTypes ReadDescription()
    {
        const int originBytes = sizeof(int) + sizeof(short), layoutBytes = sizeof(short) + sizeof(int) + sizeof(short);
        (uint[] parameters, (string Name, uint Oid)[] columns) = ([], []);
        for (ReadOnlyMemory<byte> rest = Description; DirectRound.Take(ref rest) is var (type, body);)
        {
            var message = new MessageParser(body.Span);
            parameters = type == (byte)'t' ? message.ParameterOids() : parameters;
            if (type != (byte)'T')
            {
                continue;
            }

            columns = new (string, uint)[message.UInt16()];
            for (int i = 0; i < columns.Length; i++)
            {
                columns[i].Name = message.CString();
                message.Take(originBytes);
                columns[i].Oid = (uint)message.Int32();
                message.Take(layoutBytes);
            }
        }

        return new ToldTypes(parameters, columns);
    }
}
