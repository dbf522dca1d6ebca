using static Picodata.Sql.Types.RegexPattern;

namespace Picodata.Sql.Types;

/// <summary>A position in a pattern. Reads what stands for one character: literals, escapes and bracket expressions.</summary>
internal sealed class RegexReader(string pattern)
{
    private const string BadEscape = "invalid escape \\ sequence", OpenBracket = "brackets [] not balanced", BadRange = "invalid character range";

    public int At { get; set; }

    public ReadOnlySpan<char> Rest => pattern.AsSpan(At);

    public bool Accept(string text)
    {
        bool isThere = Rest.StartsWith(text);
        At += isThere ? text.Length : 0;
        return isThere;
    }

    /// <summary>The text up to a mark, which is passed too. Null when the pattern ends first.</summary>
    public string? Until(string mark)
    {
        int length = Rest.IndexOf(mark);
        string? text = length < 0 ? null : pattern.Substring(At, length);
        At = length < 0 ? pattern.Length : At + length + mark.Length;
        return text;
    }

    public int CodePoint()
    {
        if (Rest.IsEmpty)
        {
            throw Invalid(BadEscape);
        }

        return char.IsSurrogatePair(pattern, At) ? char.ConvertToUtf32(pattern[At++], pattern[At++]) : pattern[At++];
    }

    /// <summary>A number of a bounded count of digits; <see cref="int.MaxValue"/> when it is larger.</summary>
    public int Number(int radix, int fewest, int most)
    {
        int value = 0, count = 0;
        for (; count < most && !Rest.IsEmpty && "0123456789abcdef".IndexOf(char.ToLowerInvariant(Rest[0]), 0, radix) is >= 0 and var digit; count++)
        {
            value = int.CreateSaturating((long)value * radix + digit);
            At++;
        }

        return count >= fewest ? value : throw Invalid(BadEscape);
    }

    /// <summary>Reads <c>\d</c>, <c>\s</c>, <c>\w</c>, <c>\p{..}</c> or their complements; null when something else follows.</summary>
    public Predicate<int>? ClassEscape()
    {
        if (Rest is not ['\\', var letter, ..] || !"dswpDSWP".Contains(letter))
        {
            return null;
        }

        At += 2;
        Predicate<int> accepts = char.ToLowerInvariant(letter) switch
        {
            'd' => RegexClasses.Named("digit"),
            's' => RegexClasses.Named("space"),
            'w' => RegexClasses.Named("word"),
            _ => Accept("{") ? RegexClasses.Category(Until("}") ?? "") : null,
        } ?? throw Invalid(BadEscape);
        return char.IsUpper(letter) ? c => !accepts(c) : accepts;
    }

    /// <summary>The character that an escape stands for. The backslash has been read.</summary>
    public int Escaped()
    {
        if (Rest is ['0', ..] or [>= '1' and <= '7', >= '0' and <= '9', ..])
        {
            return Number(8, 1, Rest[0] > '3' ? 2 : 3);
        }

        int c = CodePoint();
        int value = c switch
        {
            'u' => Number(16, 4, 4),
            'U' => Number(16, 8, 8),
            'x' => Number(16, 1, 255),
            'c' => CodePoint() & 31,
            _ when c >= 128 || !char.IsAsciiLetterOrDigit((char)c) => c,
            _ => "abBefnrtv".IndexOf((char)c) is >= 0 and var index ? "\a\b\\\e\f\n\r\t\v"[index] : int.MaxValue,
        };
        return value < int.MaxValue ? value : throw Invalid(BadEscape);
    }

    /// <summary>The members of a bracket expression, up to its end. The opening bracket and a <c>^</c> have been read.</summary>
    public Predicate<int> Members(bool hasEscapes)
    {
        var members = new List<Predicate<int>>();
        while (members.Count == 0 || !Accept("]"))
        {
            if (members.Count > 0 && Rest is ['-', not ']', ..])
            {
                throw Invalid(BadRange);
            }

            members.Add(Class(hasEscapes) ?? Range(hasEscapes));
        }

        return c => members.Exists(member => member(c));
    }

    private Predicate<int>? Class(bool hasEscapes) => Accept("[:")
        ? RegexClasses.Named(Until(":]") ?? throw Invalid(OpenBracket)) ?? throw Invalid("invalid character class")
        : hasEscapes ? ClassEscape() : null;

    private Predicate<int> Range(bool hasEscapes)
    {
        int low = Member(hasEscapes), high = low;
        if (Rest is ['-', not ']', ..])
        {
            At++;
            high = Class(hasEscapes) is null ? Member(hasEscapes) : -1;
        }

        return low <= high ? c => c >= low && c <= high : throw Invalid(BadRange);
    }

    private int Member(bool hasEscapes)
    {
        if (Accept("[.") || Accept("[="))
        {
            string element = Until(pattern[At - 1] + "]") ?? throw Invalid(OpenBracket);
            return element.Length == 1 ? element[0] : throw Invalid("invalid collating element");
        }

        return Rest.IsEmpty ? throw Invalid(OpenBracket) : hasEscapes && Accept("\\") ? Escaped() : CodePoint();
    }
}
