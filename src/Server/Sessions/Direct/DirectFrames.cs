using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Frames of the service <c>direct</c> (docs/internals/direct.md). All clients of an instance share one stream to an owner, and answers come in any order.
/// A body begins with the number of its statement (8 bytes, little-endian).
/// </summary>
internal enum DirectFrame : byte
{
    /// <summary>A <see cref="PgWire.DirectRequest"/>.</summary>
    Run = 1,

    /// <summary>A <see cref="PgWire.DirectReply"/>.</summary>
    Reply = 2,

    /// <summary>Asks whether the owner is there; the owner sends it back.</summary>
    Ping = 4,

    /// <summary>An <see cref="PgWire.AnswerPiece"/>, before the reply.</summary>
    Piece = 5,

    /// <summary>The client's connection has taken the oldest piece that is not confirmed yet.</summary>
    Taken = 6,

    /// <summary>The client will take no more pieces.</summary>
    Gone = 7,

    /// <summary>The client has cancelled a round that has sent pieces.</summary>
    Cancel = 8,
}

/// <summary>One stream of <see cref="DirectFrame"/>s. Any thread may write; what is written while a send is under way goes with the next. One thread reads.</summary>
internal sealed class DirectFrames(Stream stream)
{
    /// <summary>A MessagePack array with the version.</summary>
    public static readonly byte[] Opening = [0x91, 10];

    /// <summary>Far more than a usual request or reply has. The reader ends the stream at a longer frame, for all its clients.</summary>
    private const int MostBytes = 4 << 20;

    /// <summary>A buffer that large answers have filled beyond this is given up.</summary>
    private const int KeptBytes = 1 << 20;

    private const int NumberBytes = 8;

    private readonly Lock gate = new();
    private readonly FrameReader reader = new(stream, MostBytes);
    private MsgPackWriter gathering = new(1024), sending = new(1024);
    private bool isSending;
    private bool isPutOff;

    public DirectFrame Kind => (DirectFrame)reader.Kind;

    public long Number => BinaryPrimitives.ReadInt64LittleEndian(reader.Body.Span);

    /// <summary>Valid until the next frame is asked for.</summary>
    public ReadOnlySpan<byte> Body => reader.Body.Span[NumberBytes..];

    /// <summary>True for what the end of a stream throws.</summary>
    public static bool IsLoss(Exception failure) => failure is IOException or OperationCanceledException or ObjectDisposedException or InvalidDataException or InvalidOperationException;

    /// <summary>False at the end of the stream.</summary>
    public ValueTask<bool> ReadAsync(CancellationToken cancel) => reader.ReadAsync(cancel);

    /// <summary>Adds a frame to those that the next <see cref="Send"/> sends. Returns false if it is too long, and adds nothing.</summary>
    public bool Write<T>(DirectFrame kind, long number, T content, Action<T, MsgPackWriter> write)
    {
        Span<byte> head = stackalloc byte[5 + NumberBytes];
        head[4] = (byte)kind;
        BinaryPrimitives.WriteInt64LittleEndian(head[5..], number);
        lock (gate)
        {
            int start = gathering.Length;
            gathering.WriteRaw(head);
            write(content, gathering);
            if (gathering.Length - start > MostBytes)
            {
                gathering.Truncate(start);
                return false;
            }

            BinaryPrimitives.WriteInt32LittleEndian(gathering.Written(start, 4), gathering.Length - start - 4);
            return true;
        }
    }

    /// <summary>Adds a frame without content in the same way.</summary>
    public void Write(DirectFrame kind, long number = 0) => Write(kind, number, 0, static (_, _) => { });

    /// <summary>
    /// As <see cref="Send"/>, but a polling thread first serves other sockets that are ready. Their frames then share the write, which
    /// costs about as much as a brief statement.
    /// </summary>
    public void SendSoon()
    {
        if (!Interlocked.Exchange(ref isPutOff, true))
        {
            SocketPoll.RunSoon(SendPutOff);
        }
    }

    /// <summary>Never waits. When the stream has broken, its reader hears of it.</summary>
    public void Send()
    {
        lock (gate)
        {
            if (isSending || gathering.Length == 0)
            {
                return;
            }

            isSending = true;
        }

        _ = SendAllAsync();
    }

    private void SendPutOff()
    {
        Interlocked.Exchange(ref isPutOff, false);
        Send();
    }

    private async Task SendAllAsync()
    {
        try
        {
            while (TakeGathered())
            {
                await stream.WriteAsync(sending.WrittenMemory).ConfigureAwait(false);
            }
        }
        catch (Exception lost) when (IsLoss(lost))
        {
            await stream.DisposeAsync().ConfigureAwait(false);
        }
    }

    private bool TakeGathered()
    {
        lock (gate)
        {
            sending = sending.Length > KeptBytes ? new MsgPackWriter(1024) : sending;
            sending.Clear();
            (sending, gathering) = (gathering, sending);
            return isSending = sending.Length > 0;
        }
    }
}
