using System.Security.Cryptography;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// What a session at the home tells the instance that passes its bytes on, behind each ReadyForQuery outside of a transaction. No client ever gets it.
///
/// The message has type <see cref="Type"/>. Its body: the bytes of the client that the session has read (int64); its key (int64); 1 when it has direct blocks;
/// the profile; a 0 (int16), where 0.2.0 lends ranges of sequences; prepared statements that have come or gone;
/// 1 when it can be resumed; the cancel key, and the two fields of <see cref="SessionState"/>.
///
/// Bytes have their length in front (int32; -1: as before). A statement is 1 (gone), 2 or 3 (direct), and its name; unless it is gone its text,
/// the oids of its parameters as in Parse, and its shape (int64). A 0 ends them. Texts are UTF-8, whatever the client's encoding is.
///
/// A note without a body says that a cancel has reached the resting session. Release 0.2.0 ignores it.
/// A note of one byte says that the session ends, and has read nothing since its last note. Release 0.2.0 does not get it.
/// </summary>
internal sealed class SessionNotes
{
    public const byte Type = (byte)'y';

    /// <summary>A home of 0.2.0 sends an LSN and so many bytes for each range. They are not used.</summary>
    private const int LentRangeBytes = 24;

    private const byte NoMore = 0, Gone = 1, AtHome = 2, Direct = 3;

    private readonly ISqlSession session;
    private readonly byte[] cancelKey;
    private readonly ToldStatements statements = new();
    private readonly long key = NewKey();
    private volatile TaskCompletionSource cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SessionProfile? toldProfile;
    private byte[]? toldCancelKey;
    private SessionState toldState;
    private TimeSpan held;

    /// <summary>Made before the session has prepared anything.</summary>
    public SessionNotes(ISqlSession session, byte[] cancelKey)
    {
        (this.session, this.cancelKey) = (session, cancelKey);
        session.Handover?.Key = key;
        session.Handover?.WatchStatements(statements.NoteChange);
        session.Handover?.WatchCancels(_ => cancelled.TrySetResult());
    }

    /// <summary>False while an instance may run 0.2.0, which would drop the isolation level from the BEGIN of a direct block.</summary>
    public Func<bool> AreRelaysCurrent { get; init; } = () => true;

    /// <summary>Completes when <see cref="WriteCancel"/> has something to write.</summary>
    public Task Cancelled => cancelled.Task;

    /// <summary>The bytes that the session had read at its last note, when that has said that it can be resumed; else null.</summary>
    public long? ResumableAt { get; private set; }

    /// <summary>True when the last note has allowed direct rounds.</summary>
    public bool HasProfile => toldProfile is not null;

    /// <summary>Returns a value for <see cref="DirectHandover.Key"/>.</summary>
    public static long NewKey() => BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    public static bool IsEnd(ReadOnlySpan<byte> body) => body.Length == 1;

    public static void WriteEnd(FrameWriter writer)
    {
        writer.Begin(Type);
        writer.Byte(0);
        writer.End();
    }

    /// <summary>Takes a note's body into what the other instance knows.</summary>
    /// <param name="before">Null for the first note.</param>
    public static SessionRest Read(ReadOnlySpan<byte> body, SessionRest? before, Dictionary<string, StatementText> statements)
    {
        var message = new MessageParser(body);
        (long read, long key, bool hasBlocks) = (message.Int64(), message.Int64(), message.Byte() != 0);
        byte[] bytes = ReadBytes(ref message, before?.Profile?.Bytes);
        SessionProfile? profile = bytes is [] ? null : bytes == before?.Profile?.Bytes ? before.Profile : new SessionProfile(bytes);
        if (message.UInt16() is > 0 and var ranges)
        {
            message.Take(sizeof(long) + (ranges * LentRangeBytes));
        }

        ReadStatements(ref message, statements);
        (bool mayResume, byte[] cancelKey) = (message.Byte() != 0, ReadBytes(ref message, before?.CancelKey));
        var state = new SessionState(ReadBytes(ref message, before?.State.Settings), ReadBytes(ref message, before?.State.Drawn));
        return new SessionRest(read, key, hasBlocks, mayResume, profile, cancelKey, state);
    }

    public static byte[] ReadBytes(ref MessageParser message, byte[]? before = null) => message.Int32() is >= 0 and var length ? message.Take(length).ToArray() : before ?? [];

    public static void WriteBytes(FrameWriter writer, byte[]? bytes, byte[]? before = null)
    {
        bool isSame = ReferenceEquals(bytes, before);
        writer.Int32(isSame ? -1 : bytes?.Length ?? 0);
        writer.Bytes(isSame ? default : bytes);
    }

    /// <summary>Reads to the 0 that ends them.</summary>
    public static void ReadStatements(ref MessageParser message, Dictionary<string, StatementText> statements) =>
        ReadStatements(ref message, (name, statement) =>
        {
            statements.Remove(name);
            if (statement is not null)
            {
                statements.Add(name, statement);
            }
        });

    /// <param name="take">Gets each name, and null for a statement that is gone.</param>
    public static void ReadStatements(ref MessageParser message, Action<string, StatementText?> take)
    {
        for (byte kind; (kind = message.Byte()) != NoMore;)
        {
            take(message.CString(), kind == Gone
                ? null
                : new StatementText(new DirectText(message.CString(), message.ParameterOids(), (ulong)message.Int64()), kind == Direct));
        }
    }

    /// <param name="statement">Null when it is gone.</param>
    public static void WriteStatement(FrameWriter writer, string name, StatementText? statement)
    {
        writer.Byte(statement is null ? Gone : statement.IsDirect ? Direct : AtHome);
        writer.Text(name);
        writer.Byte(0);
        if (statement is { Text: var text })
        {
            writer.Text(text.Sql);
            writer.Byte(0);
            writer.Int16((short)text.ParameterOids!.Length);
            foreach (uint oid in text.ParameterOids)
            {
                writer.Int32((int)oid);
            }

            writer.Int64((long)text.Shape);
        }
    }

    public static void EndStatements(FrameWriter writer) => writer.Byte(NoMore);

    /// <inheritdoc cref="RelayNotes.Tell"/>
    public ValueTask? Hear(ReadOnlySpan<byte> body)
    {
        (TimeSpan waited, held) = (held, default);
        return RelayNotes.Tell(session, key, body, waited);
    }

    /// <summary>The next message has waited for so long. A cancel from that time applies to its statement.</summary>
    public void NoteHeld(TimeSpan time, byte nextType)
    {
        // The client's instance runs no round now, so it need not hear of that cancel.
        cancelled = Cancelled.IsCompleted ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) : cancelled;
        if (nextType == Type)
        {
            held = time;
        }
        else
        {
            session.Handover?.NoteAttempt(time, "");
        }
    }

    /// <summary>Tells of a cancel that has reached the resting session, if one has.</summary>
    public void WriteCancel(FrameWriter writer)
    {
        if (Cancelled.IsCompleted)
        {
            cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            writer.Empty(Type);
        }
    }

    /// <param name="read">Bytes of the client behind its start-up packet; they end between two messages.</param>
    public void Write(FrameWriter writer, long read)
    {
        SessionProfile? profile = session.Handover?.Profile;
        writer.Begin(Type);
        writer.Int64(read);
        writer.Int64(key);

        // a notification would reach the client in the middle of a block
        writer.Byte((byte)(session.NotificationsArrive is null && AreRelaysCurrent() ? 1 : 0));
        WriteBytes(writer, profile?.Bytes, toldProfile?.Bytes);
        writer.Int16(0);
        if (profile is not null)
        {
            statements.Update(session.Handover!, !ReferenceEquals(profile, toldProfile), writer);
        }

        EndStatements(writer);
        SessionState? state = session.Handover?.StateWith(statements.Count);
        SessionState now = state ?? toldState;
        writer.Byte((byte)(state is null ? 0 : 1));
        WriteBytes(writer, cancelKey, toldCancelKey);
        WriteBytes(writer, now.Settings, toldState.Settings);
        WriteBytes(writer, now.Drawn, toldState.Drawn);
        writer.End();
        (toldProfile, toldCancelKey, toldState, ResumableAt) = (profile, cancelKey, now, state is null ? null : read);
    }
}
