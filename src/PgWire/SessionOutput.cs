// Sends what a session has written, and reads the COPY data for it.
//
// COPY FROM STDIN: after CopyInResponse only d (data), c (end), f (failed: 57014), S and H (ignored) may come. X or the end of
// the stream loses the client; anything else is a protocol violation that ends the connection.
using Picodata.Core;

namespace Picodata.PgWire;

/// <summary>The door through which a session reaches its client. One per connection.</summary>
internal sealed class SessionOutput(PgConnection connection, FrameWriter writer, MessageReader reader) : FrameOutput(writer)
{
    private bool _copyingIn;

    /// <summary>True when the client has the next CopyInResponse already, from a direct attempt.</summary>
    public bool HasPrompted { get; set; }

    public override void CopyIn(bool binary, int columnCount)
    {
        if (!HasPrompted)
        {
            base.CopyIn(binary, columnCount);
        }

        (_copyingIn, HasPrompted) = (true, false);
    }

    /// <summary>COPY FROM STDIN is over, however it ended.</summary>
    public void EndCopyIn() => _copyingIn = false;

    public override async ValueTask<ReadOnlyMemory<byte>> ReadCopyDataAsync(CancellationToken cancel)
    {
        if (!_copyingIn)
        {
            return default;
        }

        await FlushAsync(cancel).ConfigureAwait(false);
        while (true)
        {
            if (reader.Remaining > 0)
            {
                if (reader.TryReadPiece(out ReadOnlyMemory<byte> piece))
                {
                    return piece;
                }
            }
            else if (reader.TryReadHead(out byte type, out ReadOnlyMemory<byte> body))
            {
                if (type == (byte)'d' || Accept(type, body))
                {
                    continue;
                }

                return default;
            }

            cancel.ThrowIfCancellationRequested();
            await using CancellationTokenRegistration wake = cancel.UnsafeRegister(static self => ((PgConnection)self!).Interrupt(), connection);
            await connection.FillAsync().ConfigureAwait(false);
        }
    }

    public override ValueTask FlushAsync(CancellationToken cancel) => SendAsync(Writer);

    /// <summary>Throws <see cref="ClientLostException"/> when the client has gone.</summary>
    public static ValueTask SendAsync(FrameWriter writer)
    {
        ValueTask<bool> flush = writer.FlushAsync();
        return flush.IsCompletedSuccessfully && flush.Result ? default : Await(flush);

        static async ValueTask Await(ValueTask<bool> pending)
        {
            bool isOpen;
            try
            {
                isOpen = await pending.ConfigureAwait(false);
            }
            catch (Exception gone) when (PgConnection.IsLoss(gone))
            {
                throw new ClientLostException();
            }

            if (!isOpen)
            {
                throw new ClientLostException();
            }
        }
    }

    /// <summary>A message other than CopyData; false when the data ended.</summary>
    private bool Accept(byte type, ReadOnlyMemory<byte> body)
    {
        switch (type)
        {
            case (byte)'c':
                _copyingIn = false;
                return false;
            case (byte)'f':
                _copyingIn = false;
                var parser = new MessageParser(body.Span);
                throw new DbException(SqlStates.QueryCanceled, $"COPY from stdin failed: {connection.Types.Encoding.Decode(parser.CStringBytes())}");
            case (byte)'S':
            case (byte)'H':
                return true;
            case (byte)'X':
                throw new ClientLostException();
            default:
                throw FatalException.Protocol($"unexpected message type 0x{type:X2} during COPY from stdin");
        }
    }
}
