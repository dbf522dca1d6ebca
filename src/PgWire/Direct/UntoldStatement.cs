using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>What direct rounds have left under the name of a prepared statement. The client's session does not know it yet.</summary>
/// <param name="Text">Null when there is no such statement any more.</param>
/// <param name="Description">The messages that describe its types; empty when these are not fixed.</param>
internal readonly record struct UntoldStatement(DirectText? Text, byte[] Description)
{
    public static readonly UntoldStatement Gone = new(null, []);

    public async ValueTask TellAsync(ISqlSession session, string name)
    {
        if (Text is null)
        {
            session.CloseStatement(name);
            return;
        }

        await PoolThread.Reach;
        session.Handover!.ReplaceStatement(name, Text, Description.Length == 0 ? null : ReadDescription());
    }

    /// <summary>Reads the ParameterDescription, and the RowDescription or NoData after it.</summary>
    private ToldTypes ReadDescription()
    {
        const int originBytes = sizeof(int) + sizeof(short), layoutBytes = sizeof(short) + sizeof(int) + sizeof(short);
        uint[] parameters = new MessageParser(AnswerFrames.OfType(Description, 't').Last().Span).ParameterOids();
        (string Name, uint Oid)[] columns = [];
        foreach (ReadOnlyMemory<byte> body in AnswerFrames.OfType(Description, 'T'))
        {
            var message = new MessageParser(body.Span);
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
