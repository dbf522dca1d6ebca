using System.Globalization;
using System.Text;

namespace Picodata.Sql.Types;

/// <summary>Classes of code points. Letters and their cases are Unicode's, as in PostgreSQL with a UTF-8 locale.</summary>
internal static class RegexClasses
{
    /// <summary>In the order of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[] Categories = "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    public static bool IsWord(int c) => c == '_' || Rune.IsLetterOrDigit(RuneOf(c));

    /// <summary>The class <c>[:name:]</c>; null when there is none.</summary>
    public static Predicate<int>? Named(string name) => name switch
    {
        "alpha" => c => Rune.IsLetter(RuneOf(c)),
        "digit" => c => c is >= '0' and <= '9',
        "alnum" => c => Rune.IsLetterOrDigit(RuneOf(c)),
        "space" => c => Rune.IsWhiteSpace(RuneOf(c)),
        "upper" => c => Rune.IsUpper(RuneOf(c)),
        "lower" => c => Rune.IsLower(RuneOf(c)),
        "punct" => c => c is > ' ' and <= '~' && !char.IsAsciiLetterOrDigit((char)c),
        "xdigit" => c => c < 128 && char.IsAsciiHexDigit((char)c),
        "word" => IsWord,
        "ascii" => c => c < 128,
        "blank" => c => c is ' ' or '\t',
        "cntrl" => c => Rune.IsControl(RuneOf(c)),
        "print" => c => !Rune.IsControl(RuneOf(c)),
        "graph" => c => !Rune.IsControl(RuneOf(c)) && !Rune.IsWhiteSpace(RuneOf(c)),
        _ => null,
    };

    /// <summary>The class <c>\p{name}</c> of a general category, such as L or Lu; null when there is none.</summary>
    public static Predicate<int>? Category(string name)
    {
        bool[] isMember = Array.ConvertAll(Categories, category => category == name || category[..1] == name);
        return isMember.Contains(true) ? c => isMember[(int)CharUnicodeInfo.GetUnicodeCategory(c)] : null;
    }

    public static Predicate<int> InAnyCase(Predicate<int> accepts) =>
        c => accepts(c) || accepts(Rune.ToLowerInvariant(RuneOf(c)).Value) || accepts(Rune.ToUpperInvariant(RuneOf(c)).Value);

    private static Rune RuneOf(int c) => Rune.TryCreate(c, out Rune rune) ? rune : Rune.ReplacementChar;
}
