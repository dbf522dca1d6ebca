using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// The message by which a session at the home's next primary takes the place of one that has ended (docs/internals/direct.md).
/// It follows the client's start-up packet, in a stream that was opened for that. The answer is a first note, or FATAL.
///
/// It has type <see cref="SessionNotes.Type"/>. Its body, written as in a note: the cancel key, the two fields of the state, the prepared statements;
/// then each sequence that direct statements have drawn from (int32), with its last value (int64).
/// </summary>
/// <param name="CancelKey">The one that the client has.</param>
internal sealed record Resumption(byte[] CancelKey, SessionState State, Dictionary<string, StatementText> Statements, List<(uint SequenceOid, long Value)> Taken)
{
    public static Resumption Read(ReadOnlySpan<byte> body)
    {
        var message = new MessageParser(body);
        var read = new Resumption(SessionNotes.ReadBytes(ref message), new SessionState(SessionNotes.ReadBytes(ref message), SessionNotes.ReadBytes(ref message)), [], []);
        SessionNotes.ReadStatements(ref message, read.Statements);
        while (!message.IsAtEnd)
        {
            read.Taken.Add(((uint)message.Int32(), message.Int64()));
        }

        return read;
    }

    /// <summary>The whole message.</summary>
    public byte[] Write()
    {
        using var writer = new FrameWriter();
        writer.Begin(SessionNotes.Type);
        SessionNotes.WriteBytes(writer, CancelKey);
        SessionNotes.WriteBytes(writer, State.Settings);
        SessionNotes.WriteBytes(writer, State.Drawn);
        foreach ((string name, StatementText statement) in Statements)
        {
            SessionNotes.WriteStatement(writer, name, statement);
        }

        SessionNotes.EndStatements(writer);
        foreach ((uint oid, long value) in Taken)
        {
            writer.Int32((int)oid);
            writer.Int64(value);
        }

        writer.End();
        return writer.Written.ToArray();
    }

    /// <inheritdoc cref="DirectHandover.Resume"/>
    public void ApplyTo(ISqlSession session) =>
        (session.Handover ?? throw new DbException(SqlStates.FeatureNotSupported, "this session cannot take the place of another"))
            .Resume(State, Taken, Statements.Select(pair => (pair.Key, pair.Value.Text)));
}
