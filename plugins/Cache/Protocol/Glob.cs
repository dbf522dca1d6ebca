namespace Picodata.Cache;

/// <summary>Redis' patterns: <c>*</c>, <c>?</c>, <c>[a-c]</c>, <c>[^a]</c> and <c>\</c>. It backtracks only to the last star.</summary>
internal static class Glob
{
    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text)
    {
        (int at, int afterStar, int resumeAt) = (0, -1, 0);
        for (int index = 0; index < text.Length;)
        {
            if (at < pattern.Length && pattern[at] == '*')
            {
                (afterStar, resumeAt) = (++at, index);
            }
            else if (at < pattern.Length && MatchOne(pattern[at..], text[index]) is > 0 and var length)
            {
                (at, index) = (at + length, index + 1);
            }
            else if (afterStar >= 0)
            {
                (at, index) = (afterStar, ++resumeAt);
            }
            else
            {
                return false;
            }
        }

        return !pattern[at..].ContainsAnyExcept((byte)'*');
    }

    /// <summary>The length of the pattern's first element if it matches the byte, and 0 otherwise.</summary>
    private static int MatchOne(ReadOnlySpan<byte> pattern, byte value) => pattern switch
    {
        [(byte)'?', ..] => 1,
        [(byte)'[', ..] => MatchClass(pattern, value),
        [(byte)'\\', var literal, ..] => literal == value ? 2 : 0,
        _ => pattern[0] == value ? 1 : 0,
    };

    private static int MatchClass(ReadOnlySpan<byte> pattern, byte value)
    {
        bool isNegated = pattern is [_, (byte)'^', ..], isListed = false;
        int at = isNegated ? 2 : 1;
        while (at < pattern.Length && pattern[at] != ']')
        {
            (byte from, byte to, int length) = pattern[at..] switch
            {
                [(byte)'\\', var literal, ..] => (literal, literal, 2),
                [var low, (byte)'-', var high, ..] => (Math.Min(low, high), Math.Max(low, high), 3),
                _ => (pattern[at], pattern[at], 1),
            };
            isListed |= from <= value && value <= to;
            at += length;
        }

        return isListed == isNegated ? 0 : Math.Min(at + 1, pattern.Length);
    }
}
