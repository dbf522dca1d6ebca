using System.Buffers;
using System.IO.Pipelines;

namespace Picodata.Cache;

/// <summary>Encodes replies. A long one is sent in pieces, so it needs no buffer of its own size.</summary>
internal sealed class ReplyWriter(PipeWriter output)
{
    private const int FlushBytes = 64 << 10, LongestHead = 24;

    private int pending;

    /// <summary>Throws <see cref="IOException"/> when the client has gone.</summary>
    public async ValueTask WriteAsync(IReadOnlyList<Reply> replies)
    {
        await AddAsync(replies);
        await FlushAsync();
    }

    private async ValueTask AddAsync(IReadOnlyList<Reply> replies)
    {
        for (int i = 0; i < replies.Count; i++)
        {
            Encode(replies[i]);
            if (replies[i].Items is { } items)
            {
                await AddAsync(items);
            }

            if (pending >= FlushBytes)
            {
                await FlushAsync();
            }
        }
    }

    private async ValueTask FlushAsync()
    {
        if (pending > 0 && (await output.FlushAsync()).IsCompleted)
        {
            throw new IOException("the client has closed the connection");
        }

        pending = 0;
    }

    private void Encode(Reply reply)
    {
        if (reply.Kind == Reply.Sequence)
        {
            return;
        }

        Span<byte> head = output.GetSpan(LongestHead);
        head[0] = (byte)reply.Kind;
        int length = 1;
        if (reply.Kind is not ('+' or '-'))
        {
            reply.Number.TryFormat(head[1..], out int digits);
            "\r\n"u8.CopyTo(head[(1 + digits)..]);
            length += digits + 2;
        }

        output.Advance(length);
        pending += length;
        if (reply.Bytes is { } bytes)
        {
            output.Write(bytes);
            output.Write("\r\n"u8);
            pending += bytes.Length + 2;
        }
    }
}
