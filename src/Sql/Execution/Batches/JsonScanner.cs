using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>
/// Finds members in the UTF-8 text of a stored jsonb value, without allocation. It accepts only the normal form in which jsonb is
/// written, and checks all of the text. It gives up on any other text, which <see cref="JsonText"/> then reads or refuses.
/// </summary>
internal static class JsonScanner
{
    /// <summary>Stands for a position where the scanner has given up.</summary>
    private const int Unknown = -1;

    /// <summary>The open containers are kept in the bits of one number.</summary>
    private const int MostDepth = 60;

    /// <summary>Longer numbers might exceed the limits of <c>numeric</c>.</summary>
    private const int MostDigits = 100;

    /// <summary>False when the scanner gives up.</summary>
    /// <param name="member">Its length is 0 when the value is no object, or has no such key.</param>
    public static bool TryFindMember(ReadOnlySpan<byte> json, ReadOnlySpan<byte> key, out (int Start, int Length) member)
    {
        member = default;
        if (json is not [(byte)'{', (byte)'"', ..])
        {
            return SkipValue(json, 0) == json.Length;
        }

        for (int at = 1; ;)
        {
            int start = SkipKey(json, at), end = start == Unknown ? Unknown : SkipValue(json, start);
            if (end == Unknown)
            {
                return false;
            }

            // Keys with escapes are refused, so equal keys have equal bytes.
            member = json[(at + 1)..(start - 3)].SequenceEqual(key) ? (start, end - start) : member;
            if (!HasSeparator(json, end, (byte)','))
            {
                return end == json.Length - 1 && json[end] == '}';
            }

            at = end + 2;
        }
    }

    /// <summary>True when the text of a checked value, without the quotes of a string, is what <c>->></c> returns for it.</summary>
    public static bool IsOwnText(ReadOnlySpan<byte> value) => value[0] switch
    {
        (byte)'"' => !value.Contains((byte)'\\'),
        (byte)'{' or (byte)'[' => false,
        (byte)'-' => value.ContainsAnyInRange((byte)'1', (byte)'9'),
        _ => true,
    };

    private static bool HasSeparator(ReadOnlySpan<byte> json, int at, byte sign) =>
        at + 1 < json.Length && json[at] == sign && json[at + 1] == ' ';

    private static byte At(ReadOnlySpan<byte> json, int at) => (uint)at < (uint)json.Length ? json[at] : (byte)0;

    /// <summary>Returns the position after a key, its colon and the blank.</summary>
    private static int SkipKey(ReadOnlySpan<byte> json, int at)
    {
        int end = At(json, at) == '"' ? SkipCharacters(json, at + 1) : Unknown;
        return At(json, end) == '"' && HasSeparator(json, end + 1, (byte)':') ? end + 3 : Unknown;
    }

    /// <summary>Returns the position of the next quote, backslash or control character.</summary>
    private static int SkipCharacters(ReadOnlySpan<byte> json, int at)
    {
        while (At(json, at) is >= (byte)' ' and not ((byte)'"' or (byte)'\\'))
        {
            at++;
        }

        return at;
    }

    private static int SkipValue(ReadOnlySpan<byte> json, int at)
    {
        // One bit for each open container, which is set for an object. The innermost is the lowest.
        (ulong objects, int depth) = (0, 0);
        while (at != Unknown && depth < MostDepth)
        {
            byte first = At(json, at);
            bool isObject = first == '{', isContainer = isObject || first == '[';
            if (isContainer && At(json, at + 1) != (isObject ? '}' : ']'))
            {
                (objects, depth) = ((objects << 1) | (isObject ? 1UL : 0), depth + 1);
                at = isObject ? SkipKey(json, at + 1) : at + 1;
                continue;
            }

            at = isContainer ? at + 2 : SkipScalar(json, at);
            for (; depth > 0 && At(json, at) == ((objects & 1) != 0 ? '}' : ']'); at++)
            {
                (objects, depth) = (objects >> 1, depth - 1);
            }

            if (depth == 0 || at == Unknown)
            {
                return at;
            }

            at = !HasSeparator(json, at, (byte)',') ? Unknown : (objects & 1) != 0 ? SkipKey(json, at + 2) : at + 2;
        }

        return Unknown;
    }

    private static int SkipScalar(ReadOnlySpan<byte> json, int at) => At(json, at) switch
    {
        (byte)'"' => SkipString(json, at),
        (byte)'t' => SkipWord(json, at, "true"u8),
        (byte)'f' => SkipWord(json, at, "false"u8),
        (byte)'n' => SkipWord(json, at, "null"u8),
        _ => SkipNumber(json, at),
    };

    private static int SkipWord(ReadOnlySpan<byte> json, int at, ReadOnlySpan<byte> word) =>
        json[at..].StartsWith(word) ? at + word.Length : Unknown;

    private static int SkipString(ReadOnlySpan<byte> json, int at)
    {
        at = SkipCharacters(json, at + 1);
        while (At(json, at) == '\\' && "\"\\bfnrt"u8.Contains(At(json, at + 1)))
        {
            at = SkipCharacters(json, at + 2);
        }

        return At(json, at) == '"' ? at + 1 : Unknown;
    }

    private static int SkipNumber(ReadOnlySpan<byte> json, int start)
    {
        int whole = At(json, start) == '-' ? start + 1 : start;
        int end = At(json, whole) == '0' ? whole + 1 : SkipDigits(json, whole);
        end = At(json, end) == '.' ? SkipDigits(json, end + 1) : end;
        return end - start <= MostDigits ? end : Unknown;
    }

    /// <summary>Gives up unless there is at least one digit.</summary>
    private static int SkipDigits(ReadOnlySpan<byte> json, int start)
    {
        int end = start;
        while (At(json, end) is >= (byte)'0' and <= (byte)'9')
        {
            end++;
        }

        return end > start ? end : Unknown;
    }
}
