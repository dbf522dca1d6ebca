namespace Picodata.Sql.Types;

internal enum RegexKind : byte { Character, Anchor, LookAhead, LookBehind, Sequence, Alternation, Repeat, Group, BackReference }

/// <summary>Whether a part of a pattern wants the longest or the shortest text that it can match.</summary>
[Flags]
internal enum RegexPreference : byte { None = 0, Longest = 1, Shortest = 2, Mixed = Longest | Shortest }

/// <summary>What stands on one side of a position, as far as anchors care.</summary>
internal enum RegexNeighbour : byte { Edge, Newline, Word, Other }

/// <summary>A part of a regular expression. Immutable, and compared by identity.</summary>
internal sealed class RegexNode
{
    public const int Unbounded = int.MaxValue;

    /// <param name="preference">Its own. Without one it has that of the first child that has any.</param>
    public RegexNode(RegexKind kind, RegexNode[] children, RegexPreference preference = RegexPreference.None)
    {
        (Kind, Children, Preference, AllPreferences) = (kind, children, preference, preference);
        HasGroups = kind == RegexKind.Group;
        HasBackReferences = kind == RegexKind.BackReference;
        foreach (RegexNode child in children)
        {
            Preference = Preference == RegexPreference.None ? child.Preference : Preference;
            AllPreferences |= child.AllPreferences;
            HasGroups |= child.HasGroups;
            HasBackReferences |= child.HasBackReferences;
        }
    }

    public RegexKind Kind { get; }

    public RegexNode[] Children { get; }

    public RegexPreference Preference { get; }

    /// <summary>Of this node and all below it.</summary>
    public RegexPreference AllPreferences { get; }

    public bool HasGroups { get; }

    public bool HasBackReferences { get; }

    /// <summary>True when it does not matter how the text is divided among its parts.</summary>
    public bool IsPlain => !HasGroups && !HasBackReferences;

    /// <summary>Of a character: the code points that it matches.</summary>
    public Predicate<int>? Accepts { get; init; }

    /// <summary>Of an anchor: whether it holds between a left and a right neighbour.</summary>
    public Func<RegexNeighbour, RegexNeighbour, bool>? Holds { get; init; }

    /// <summary>What a look-around looks for, or the group of a back reference.</summary>
    public RegexNode? Target { get; init; }

    public bool IsNegated { get; init; }

    /// <summary>Of a group, from 1.</summary>
    public int Number { get; init; }

    public int Min { get; init; }

    public int Max { get; init; }
}
