namespace Picodata.PgWire;

/// <summary>The messages that answer a direct round.</summary>
internal static class AnswerFrames
{
    /// <summary>The CommandComplete of DEALLOCATE.</summary>
    public static byte[] Deallocated => [.. "C\0\0\0\u000FDEALLOCATE\0"u8];

    /// <summary>So many CloseComplete messages.</summary>
    public static byte[] Closed(int count) => [.. Enumerable.Repeat("3\0\0\0\u0004"u8.ToArray(), count).SelectMany(frame => frame)];

    /// <summary>The part before the CommandComplete of a COMMIT.</summary>
    public static ReadOnlySpan<byte> BeforeCommit(ReadOnlyMemory<byte> answer)
    {
        (ReadOnlyMemory<byte> rest, int length) = (answer, 0);
        while (DirectRound.Take(ref rest) is var (type, body) && !(type == (byte)'C' && body.Span.SequenceEqual("COMMIT\0"u8)))
        {
            length = answer.Length - rest.Length;
        }

        return answer.Span[..length];
    }

    /// <summary>An answer without the CopyInResponse at its beginning, if it has one.</summary>
    public static byte[] WithoutPrompt(byte[] answer)
    {
        ReadOnlyMemory<byte> rest = answer;
        return DirectRound.Take(ref rest)?.Type == 'G' ? rest.ToArray() : answer;
    }

    /// <summary>The code of the ErrorResponse in an answer; null when it has none.</summary>
    public static string? SqlStateOf(ReadOnlyMemory<byte> answer) => OfType(answer, 'E')
        .SelectMany(error => System.Text.Encoding.UTF8.GetString(error.Span).Split('\0'))
        .FirstOrDefault(field => field.StartsWith('C'))?[1..];

    /// <summary>The bodies of the messages of one type.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> OfType(ReadOnlyMemory<byte> answer, char wanted)
    {
        while (DirectRound.Take(ref answer) is var (type, body))
        {
            if (type == wanted)
            {
                yield return body;
            }
        }
    }
}
