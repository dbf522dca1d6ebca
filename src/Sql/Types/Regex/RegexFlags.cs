using Picodata.Core;

namespace Picodata.Sql.Types;

internal enum RegexSyntax : byte { Advanced, Extended, Basic, Literal }

/// <summary>The options of a regular expression.</summary>
/// <param name="StopsAtNewline">A dot and a negated bracket match no newline.</param>
/// <param name="AnchorsLines"><c>^</c> and <c>$</c> match at newlines too.</param>
/// <param name="IsExpanded">Blanks and <c>#</c> comments in the pattern mean nothing.</param>
internal readonly record struct RegexFlags(RegexSyntax Syntax, bool IgnoresCase, bool StopsAtNewline, bool AnchorsLines, bool IsExpanded)
{
    /// <summary>Reads the flags of a function; <c>g</c> is left to it. 22023 for an unknown letter.</summary>
    public static RegexFlags Parse(string letters) => letters.Replace("g", "").Aggregate(default(RegexFlags), (flags, letter) => flags.With(letter)
        ?? throw new DbException(SqlStates.InvalidParameterValue, $"invalid regular expression option: \"{letter}\""));

    /// <summary>Null for an unknown letter.</summary>
    public RegexFlags? With(char letter) => letter switch
    {
        'i' or 'c' => this with { IgnoresCase = letter == 'i' },
        'x' or 't' => this with { IsExpanded = letter == 'x' },
        'n' or 'm' or 'p' or 'w' or 's' => this with { StopsAtNewline = letter is not ('w' or 's'), AnchorsLines = letter is not ('p' or 's') },
        'q' => this with { Syntax = RegexSyntax.Literal },
        'e' => this with { Syntax = RegexSyntax.Extended },
        'b' => this with { Syntax = RegexSyntax.Basic },
        _ => null,
    };
}
