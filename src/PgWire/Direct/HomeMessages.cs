using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Takes the notes out of the bytes of a session at the home, and gives the client the others. One thread sorts.
/// What the notes have told may be read by another while the session is at rest: notes come only for what was passed on.
/// </summary>
internal sealed class HomeMessages(PipeWriter toClient)
{
    public const int HeadBytes = 5;

    private const int KeptNoteBytes = 16 << 10;

    private readonly byte[] head = new byte[HeadBytes];
    private ArrayBufferWriter<byte> note = new();
    private volatile SessionRest? lastRest;

    /// <summary>The present message is for the client.</summary>
    private bool isForClient;

    /// <summary>The present or last message is an ErrorResponse.</summary>
    private bool isError;

    private volatile bool dropsPrompt;
    private int headBytes;

    /// <summary>Bytes of the body of the present message that are still to come.</summary>
    private long rest;

    /// <summary>Null before the first note.</summary>
    public SessionRest? LastRest => lastRest;

    /// <summary>Prepared statements by their names.</summary>
    public Dictionary<string, StatementText> Statements { get; } = new(StringComparer.Ordinal);

    /// <summary>The ReadyForQuery messages that have come.</summary>
    public long Rounds { get; private set; }

    /// <summary>True when the session has said that it ends without having read anything since its last note.</summary>
    public bool HasEndedAtRest { get; private set; }

    /// <summary>True from <see cref="DropPrompt"/> until the session has answered.</summary>
    public bool DropsPrompt => dropsPrompt;

    public bool IsInMessage => rest > 0;

    /// <summary>The bytes end between two messages, and not behind an error: that may be the session's last word.</summary>
    public bool MayEndWithError => !(isForClient && rest > 0) && !isError;

    /// <summary>Call this before the session gets a COPY whose CopyInResponse the client has already.</summary>
    public void DropPrompt() => dropsPrompt = true;

    /// <summary>Returns true when the bytes tell of a cancel.</summary>
    public bool Sort(ReadOnlySpan<byte> bytes)
    {
        bool isCancelled = false;
        while (!bytes.IsEmpty)
        {
            int taken = (int)Math.Min(rest > 0 ? rest : HeadBytes - headBytes, bytes.Length);
            if (rest > 0)
            {
                TakeBody(bytes[..taken]);
            }
            else
            {
                TakeHead(bytes[..taken]);
                isCancelled |= headBytes == 0 && !isForClient && rest == 0;
            }

            bytes = bytes[taken..];
        }

        return isCancelled;
    }

    private void TakeHead(ReadOnlySpan<byte> piece)
    {
        piece.CopyTo(head.AsSpan(headBytes));
        headBytes = (headBytes + piece.Length) % HeadBytes;
        if (headBytes > 0)
        {
            return;
        }

        rest = BinaryPrimitives.ReadUInt32BigEndian(head.AsSpan(1)) - 4;
        isForClient = head[0] != SessionNotes.Type && !(dropsPrompt && head[0] == (byte)'G');
        if ((char)head[0] is 'G' or 'Z')
        {
            dropsPrompt = false;
        }

        isError = head[0] == (byte)'E';
        Rounds += head[0] == (byte)'Z' ? 1 : 0;
        if (isForClient)
        {
            toClient.Write(head);
        }
    }

    private void TakeBody(ReadOnlySpan<byte> piece)
    {
        rest -= piece.Length;
        if (isForClient)
        {
            toClient.Write(piece);
        }
        else if (head[0] == SessionNotes.Type)
        {
            note.Write(piece);
            if (rest == 0)
            {
                HasEndedAtRest = SessionNotes.IsEnd(note.WrittenSpan);
                lastRest = HasEndedAtRest ? lastRest : SessionNotes.Read(note.WrittenSpan, lastRest, Statements);
                note.ResetWrittenCount();
                note = note.Capacity > KeptNoteBytes ? new ArrayBufferWriter<byte>() : note;
            }
        }
    }
}
