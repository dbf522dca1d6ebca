using System.Buffers;

namespace Picodata.Cache;

/// <summary>The input is no valid request. The client gets the message, and is disconnected.</summary>
internal sealed class ProtocolException(string reason) : Exception($"ERR Protocol error: {reason}");

/// <summary>
/// Reads the requests of one client: <c>*count</c> followed by so many <c>$length</c> strings, or an inline command of words on a line.
///
/// 1. Each complete argument is consumed at once, so a long request is read only once.
/// 2. Every length is checked before memory is taken for it. A client that has not logged in gets Redis' much lower limits.
/// </summary>
internal sealed class RequestParser
{
    public const int MostRequestBytes = 64 << 20;

    private const int LongestLine = 64 << 10, MostArguments = 1 << 20, MostAnonymousArguments = 10, LongestAnonymousValue = 16 << 10;

    private readonly List<byte[]> arguments = [];
    private int expected;
    private long bytes;

    /// <summary>Some arguments of a request have been consumed.</summary>
    public bool IsInsideRequest => expected > 0;

    /// <summary>Consumes input up to the end of the next request. Null when that has not arrived yet.</summary>
    public byte[][]? TryRead(ref ReadOnlySequence<byte> input, bool isLoggedIn, int longestValue)
    {
        var reader = new SequenceReader<byte>(input);
        byte[][]? request = null;
        while (request is null && reader.TryPeek(out byte first))
        {
            bool hasProgressed = IsInsideRequest ? TryReadArgument(ref reader, isLoggedIn, longestValue)
                : first == '*' ? TryReadCount(ref reader, isLoggedIn)
                : TryReadInline(ref reader);
            if (!hasProgressed)
            {
                break;
            }

            if (arguments.Count > 0 && arguments.Count >= expected)
            {
                (request, expected, bytes) = ([.. arguments], 0, 0);
                arguments.Clear();
                arguments.Capacity = Math.Min(arguments.Capacity, 64);
            }
        }

        input = input.Slice(reader.Position);
        return request;
    }

    private static bool TryReadLine(ref SequenceReader<byte> reader, ReadOnlySpan<byte> end, string tooLong, out ReadOnlySpan<byte> line)
    {
        bool isWhole = reader.TryReadTo(out line, end);
        return (isWhole ? line.Length : reader.Remaining) > LongestLine ? throw new ProtocolException(tooLong) : isWhole;
    }

    private bool TryReadCount(ref SequenceReader<byte> reader, bool isLoggedIn)
    {
        if (!TryReadLine(ref reader, "\r\n"u8, "too big mbulk count string", out ReadOnlySpan<byte> line))
        {
            return false;
        }

        expected = !Numbers.TryInteger(line[1..], out long count) || count > MostArguments
            ? throw new ProtocolException("invalid multibulk length")
            : count > MostAnonymousArguments && !isLoggedIn ? throw new ProtocolException("unauthenticated multibulk length")
            : (int)Math.Max(count, 0);
        return true;
    }

    private bool TryReadArgument(ref SequenceReader<byte> reader, bool isLoggedIn, int longestValue)
    {
        long start = reader.Consumed;
        if (!TryReadLine(ref reader, "\r\n"u8, "too big bulk count string", out ReadOnlySpan<byte> line))
        {
            return false;
        }

        if (line is not [(byte)'$', ..])
        {
            throw new ProtocolException($"expected '$', got '{(line.IsEmpty ? ' ' : (char)line[0])}'");
        }

        if (!Numbers.TryInteger(line[1..], out long length) || length < 0 || length > longestValue || bytes + length > MostRequestBytes)
        {
            throw new ProtocolException("invalid bulk length");
        }

        if (length > LongestAnonymousValue && !isLoggedIn)
        {
            throw new ProtocolException("unauthenticated bulk length");
        }

        if (reader.Remaining < length + 2)
        {
            reader.Rewind(reader.Consumed - start);
            return false;
        }

        byte[] argument = new byte[length];
        reader.TryCopyTo(argument);
        reader.Advance(length + 2);
        arguments.Add(argument);
        bytes += length;
        return true;
    }

    private bool TryReadInline(ref SequenceReader<byte> reader)
    {
        if (!TryReadLine(ref reader, "\n"u8, "too big inline request", out ReadOnlySpan<byte> line))
        {
            return false;
        }

        arguments.AddRange(InlineWords.Split(line));
        return true;
    }
}
