using Picodata.Core;

using static Picodata.Sql.Types.RegexNeighbour;
using static Picodata.Sql.Types.RegexPattern;

namespace Picodata.Sql.Types;

/// <summary>
/// Parses PostgreSQL's advanced regular expressions, and POSIX's extended and basic ones. Errors are 2201B.
/// Beyond PostgreSQL it takes <c>\p{L}</c>, <c>\z</c>, <c>(?&lt;name&gt;..)</c> and counts above 255, as version 0.1.0 did.
/// </summary>
internal sealed class RegexParser(string pattern, RegexFlags flags)
{
    private const string Unbalanced = "parentheses () not balanced", BadOperand = "quantifier operand invalid";

    private readonly RegexReader reader = new(pattern);

    /// <summary>Null while a group is still open.</summary>
    private readonly List<RegexNode?> groups = [];
    private int lookDepth, level;

    public int GroupCount => groups.Count;

    public bool IgnoresCase => flags.IgnoresCase;

    private bool IsAdvanced => flags.Syntax == RegexSyntax.Advanced;

    private bool IsBasic => flags.Syntax == RegexSyntax.Basic;

    private bool AtBranchEnd => reader.Rest.IsEmpty || (IsBasic ? reader.Rest.StartsWith("\\)") : reader.Rest[0] is '|' or ')');

    public RegexNode Parse()
    {
        ReadOptions();
        if (flags.Syntax == RegexSyntax.Literal)
        {
            return new RegexNode(RegexKind.Sequence, [.. reader.Rest.ToString().EnumerateRunes().Select(rune => Literal(rune.Value))]);
        }

        RegexNode root = Alternation();
        return reader.Rest.IsEmpty ? root : throw Invalid(Unbalanced);
    }

    private void ReadOptions()
    {
        if (flags.Syntax != RegexSyntax.Literal && (reader.Accept("***=") || reader.Accept("***:")))
        {
            flags = flags with { Syntax = pattern[3] == '=' ? RegexSyntax.Literal : RegexSyntax.Advanced };
        }

        if (IsAdvanced && reader.Rest is ['(', '?', var first, ..] && char.IsAsciiLetter(first))
        {
            reader.At += 2;
            foreach (char letter in reader.Until(")") ?? throw Invalid("invalid embedded option"))
            {
                flags = flags.With(letter) ?? throw Invalid("invalid embedded option");
            }
        }
    }

    private void SkipComments()
    {
        while (!reader.Rest.IsEmpty)
        {
            if (flags.IsExpanded && char.IsWhiteSpace(reader.Rest[0]))
            {
                reader.At++;
            }
            else if (flags.IsExpanded && reader.Accept("#"))
            {
                reader.Until("\n");
            }
            else if (!IsAdvanced || !reader.Accept("(?#") || reader.Until(")") is null)
            {
                return;
            }
        }
    }

    private RegexNode Alternation()
    {
        CheckStack();
        List<RegexNode> branches = [Branch()];
        while (reader.Accept("|"))
        {
            branches.Add(Branch());
        }

        return branches.Count == 1 ? branches[0] : new RegexNode(RegexKind.Alternation, [.. branches], RegexPreference.Longest);
    }

    /// <summary>Plain neighbours that prefer the same become one part: together they take the longest or the shortest text.</summary>
    private RegexNode Branch()
    {
        List<RegexNode> parts = [], run = [];
        RegexPreference preferences = RegexPreference.None;
        for (SkipComments(); !AtBranchEnd; SkipComments())
        {
            RegexNode piece = Constraint(isFirst: parts.Count + run.Count == 0) ?? Quantified(Atom());
            preferences |= piece.AllPreferences;
            if (piece.IsPlain && preferences != RegexPreference.Mixed)
            {
                run.Add(piece);
            }
            else
            {
                EndRun();
                parts.Add(piece);
            }
        }

        EndRun();
        return parts.Count == 1 ? parts[0] : new RegexNode(RegexKind.Sequence, [.. parts]);

        void EndRun()
        {
            if (run.Count > 0)
            {
                parts.Add(new RegexNode(RegexKind.Sequence, [.. run]));
            }

            run.Clear();
            preferences = RegexPreference.None;
        }
    }

    private RegexNode? Constraint(bool isFirst)
    {
        if (IsAdvanced && (reader.Accept("(?=") || reader.Accept("(?!") || reader.Accept("(?<=") || reader.Accept("(?<!")))
        {
            bool isNegated = pattern[reader.At - 1] == '!', isBehind = pattern[reader.At - 2] == '<';
            lookDepth++;
            RegexNode target = Enclosed();
            lookDepth--;
            return new RegexNode(isBehind ? RegexKind.LookBehind : RegexKind.LookAhead, []) { Target = target, IsNegated = isNegated };
        }

        (char anchor, int length) = reader.Rest switch
        {
            ['^', ..] when !IsBasic || isFirst => (flags.AnchorsLines ? '^' : 'A', 1),
            ['$', .. var after] when !IsBasic || after is [] or ['\\', ')', ..] => (flags.AnchorsLines ? '$' : 'Z', 1),
            ['\\', var letter, ..] when (IsAdvanced ? "AZzmMyY" : IsBasic ? "<>" : "").Contains(letter) => (letter, 2),
            ['[', '[', ':', ('<' or '>') and var side, ':', ']', ']', ..] => (side, 7),
            _ => (' ', 0),
        };
        reader.At += length;
        return length == 0 ? null : new RegexNode(RegexKind.Anchor, []) { Holds = AnchorTest(anchor) };
    }

    private static Func<RegexNeighbour, RegexNeighbour, bool> AnchorTest(char anchor) => anchor switch
    {
        'A' => (left, _) => left == Edge,
        'Z' or 'z' => (_, right) => right == Edge,
        '^' => (left, _) => left is Edge or Newline,
        '$' => (_, right) => right is Edge or Newline,
        'm' or '<' => (left, right) => left != Word && right == Word,
        'M' or '>' => (left, right) => left == Word && right != Word,
        'y' => (left, right) => (left == Word) != (right == Word),
        _ => (left, right) => (left == Word) == (right == Word),
    };

    private RegexNode Atom()
    {
        if (!IsBasic && reader.Rest is ['*' or '+' or '?', ..] or ['{', >= '0' and <= '9', ..])
        {
            throw Invalid(BadOperand);
        }

        if (reader.Accept(IsBasic ? "\\(" : "("))
        {
            return (IsAdvanced && reader.Accept("?:")) || lookDepth > 0 ? Enclosed() : Group();
        }

        if (reader.Accept("."))
        {
            return Except(_ => false);
        }

        if (reader.Accept("["))
        {
            return reader.Accept("^") ? Except(Cased(reader.Members(IsAdvanced))) : Character(Cased(reader.Members(IsAdvanced)));
        }

        if (IsAdvanced && reader.ClassEscape() is { } accepts)
        {
            return Character(accepts);
        }

        return reader.Accept("\\") ? BackReference() ?? Literal(IsAdvanced ? reader.Escaped() : reader.CodePoint()) : Literal(reader.CodePoint());
    }

    private RegexNode Group()
    {
        if (IsAdvanced && reader.Accept("?<") && reader.Until(">") is null)
        {
            throw Invalid(BadOperand);
        }

        groups.Add(null);
        int number = groups.Count;
        return groups[number - 1] = new RegexNode(RegexKind.Group, [Enclosed()]) { Number = number };
    }

    private RegexNode Enclosed()
    {
        StackGuard.CheckLevel(++level);
        RegexNode inner = Alternation();
        level--;
        return reader.Accept(IsBasic ? "\\)" : ")") ? inner : throw Invalid(Unbalanced);
    }

    /// <summary>Several digits that name no group are an octal escape.</summary>
    private RegexNode? BackReference()
    {
        if (flags.Syntax == RegexSyntax.Extended || reader.Rest is not [>= '1' and <= '9', ..])
        {
            return null;
        }

        int start = reader.At, number = reader.Number(10, 1, IsBasic ? 1 : 9);
        if (number > 9 && number > groups.Count)
        {
            reader.At = start;
            return null;
        }

        return lookDepth == 0 && groups.ElementAtOrDefault(number - 1) is { } group
            ? new RegexNode(RegexKind.BackReference, []) { Target = group }
            : throw Invalid("invalid backreference number");
    }

    private RegexNode Quantified(RegexNode atom)
    {
        SkipComments();
        if (Quantifier() is not (int min, var upTo))
        {
            return atom;
        }

        int max = upTo ?? min;
        RegexPreference preference = IsAdvanced && reader.Accept("?") ? RegexPreference.Shortest : RegexPreference.Longest;
        preference = upTo is null ? RegexPreference.None : preference;
        if (max == 0)
        {
            return new RegexNode(RegexKind.Sequence, []);
        }

        return new RegexNode(RegexKind.Repeat, [atom], preference) { Min = min, Max = max };
    }

    /// <summary>Max is null for <c>{n}</c>, which has no preference of its own.</summary>
    private (int Min, int? Max)? Quantifier()
    {
        if (reader.Accept("*") || (!IsBasic && (reader.Accept("+") || reader.Accept("?"))))
        {
            char sign = pattern[reader.At - 1];
            return (sign == '+' ? 1 : 0, sign == '?' ? 1 : RegexNode.Unbounded);
        }

        if (!(IsBasic ? reader.Accept("\\{") : reader.Rest is ['{', >= '0' and <= '9', ..] && reader.Accept("{")))
        {
            return null;
        }

        int min = reader.Number(10, 0, 5);
        int? max = !reader.Accept(",") ? null : reader.Rest is [>= '0' and <= '9', ..] ? reader.Number(10, 1, 5) : RegexNode.Unbounded;
        if (min > max || !reader.Accept(IsBasic ? "\\}" : "}"))
        {
            throw Invalid(reader.Rest.IsEmpty ? "braces {} not balanced" : "invalid repetition count(s)");
        }

        return (min, max);
    }

    private Predicate<int> Cased(Predicate<int> accepts) => flags.IgnoresCase ? RegexClasses.InAnyCase(accepts) : accepts;

    private RegexNode Literal(int wanted) => Character(Cased(c => c == wanted));

    private RegexNode Except(Predicate<int> excluded) => Character(flags.StopsAtNewline ? c => c != '\n' && !excluded(c) : c => !excluded(c));

    private static RegexNode Character(Predicate<int> accepts) => new(RegexKind.Character, []) { Accepts = accepts };
}
