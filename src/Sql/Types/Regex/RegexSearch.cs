using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// The matches of a pattern in one text. Automata find where a match begins and ends. It is then divided among the parts of the pattern,
/// where earlier and outer parts get their preference first. Only a back reference can make a division fail, so that others are tried.
/// </summary>
internal sealed class RegexSearch(RegexPattern pattern, string text)
{
    /// <summary>Back references can take exponential time.</summary>
    private const int MostFailures = 20_000_000;

    private Dictionary<RegexNode, List<int>>? looks;
    private Range?[] groups = [];
    private int steps, failures;

    public string Text => text;

    /// <summary>Matches that do not overlap. Each has the whole at index 0, then its groups; null for a group that took no part.</summary>
    /// <param name="from">In UTF-16 units, as are the ranges. Anchors and look-behinds see the text before it.</param>
    public IEnumerable<Range?[]> Matches(int from)
    {
        foreach (int start in Positions(pattern.Automaton(pattern.Root, isBackward: true, startsAnywhere: true), text.Length, from))
        {
            if (start >= from && MatchAt(start) is >= 0 and var end)
            {
                groups[0] = start..end;
                yield return groups;
                from = end;
            }
        }
    }

    public void CountStep() => RunningStatement.ThrowIfCancelled(++steps);

    /// <summary>Whether a look-around holds at a position. One pass over the text answers for all positions.</summary>
    public bool Sees(RegexNode look, int at)
    {
        looks ??= [];
        if (!looks.TryGetValue(look, out List<int>? positions))
        {
            RegexPattern.CheckStack();
            bool isAhead = look.Kind == RegexKind.LookAhead;
            RegexAutomaton automaton = pattern.Automaton(look.Target!, isBackward: isAhead, startsAnywhere: true);
            RunningStatement.RequireRoom((looks.Count + 1L) * text.Length * sizeof(int));
            positions = looks[look] = isAhead ? Positions(automaton, text.Length, 0) : Positions(automaton, 0, text.Length);
        }

        return positions.BinarySearch(at) >= 0 != look.IsNegated;
    }

    /// <summary>Where an automaton accepts, in rising order.</summary>
    private List<int> Positions(RegexAutomaton automaton, int from, int to)
    {
        StackGuard.Check();
        var positions = new List<int>();
        automaton.Scan(this, from, to, wantsFirst: false, positions);
        if (from > to)
        {
            positions.Reverse();
        }

        return positions;
    }

    /// <summary>Where a node can end, the preferred first. That one is mostly enough, and is found without listing the others.</summary>
    private IEnumerable<int> Ends(RegexNode node, int start, int limit)
    {
        RegexAutomaton automaton = pattern.Automaton(node);
        bool isShortest = node.Preference == RegexPreference.Shortest;
        int best = automaton.Scan(this, start, limit, isShortest);
        if (best < 0)
        {
            yield break;
        }

        yield return best;
        List<int> all = Positions(automaton, start, limit);
        for (int i = 1; i < all.Count; i++)
        {
            yield return all[isShortest ? i : all.Count - 1 - i];
        }
    }

    /// <summary>Where one node can end and another begin, so that they cover a range; in the first one's preference.</summary>
    private IEnumerable<int> Borders(RegexNode left, RegexNode right, int start, int end)
    {
        List<int> starts = Positions(pattern.Automaton(right, isBackward: true), end, start);
        return starts.Count == 1 ? starts : Ends(left, start, end).Where(border => starts.BinarySearch(border) >= 0);
    }

    private bool Covers(RegexNode node, int start, int end) => pattern.Automaton(node).Scan(this, start, end, wantsFirst: false) == end;

    private int MatchAt(int start)
    {
        groups = new Range?[pattern.GroupCount + 1];
        return Ends(pattern.Root, start, text.Length).FirstOrDefault(end => Divide(pattern.Root, start, end), -1);
    }

    /// <summary>Sets the groups of a node whose automaton covers a range. When that fails, none of them is set.</summary>
    private bool Divide(RegexNode node, int start, int end)
    {
        StackGuard.Check();
        RegexPattern.CheckStack();
        CountStep();
        bool fits = node.IsPlain || node.Kind switch
        {
            RegexKind.Group => Divide(node.Children[0], start, end),
            RegexKind.Sequence => DivideSequence(node, 0, start, end),
            RegexKind.Alternation => node.Children.Any(branch => Covers(branch, start, end) && Divide(branch, start, end)),
            RegexKind.Repeat => DivideRepeat(node, start, end),
            _ => groups[node.Target!.Number] is { } earlier && text.AsSpan(earlier).Equals(
                text.AsSpan(start..end), pattern.IgnoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal),
        };
        if (fits && node.Kind == RegexKind.Group)
        {
            groups[node.Number] = start..end;
        }

        return fits || ++failures < MostFailures ? fits : throw RegexPattern.TooComplex();
    }

    private bool DivideSequence(RegexNode sequence, int index, int start, int end)
    {
        StackGuard.Check();
        RegexNode part = sequence.Children[index];
        if (index == sequence.Children.Length - 1)
        {
            return Divide(part, start, end);
        }

        foreach (int border in Borders(part, pattern.Tail(sequence, index + 1), start, end))
        {
            if (Divide(part, start, border) && DivideSequence(sequence, index + 1, border, end))
            {
                return true;
            }

            Forget(part);
        }

        return false;
    }

    /// <summary>Groups keep what the last round matched.</summary>
    private bool DivideRepeat(RegexNode repeat, int start, int end)
    {
        RegexNode body = repeat.Children[0];
        if (repeat.Min > 0 && !body.HasBackReferences)
        {
            return Divide(body, Borders(pattern.EarlierRounds(repeat), body, start, end).First(), end);
        }

        if (body.Kind == RegexKind.BackReference && groups[body.Target!.Number] is null)
        {
            return false;
        }

        if (start < end)
        {
            return DivideRounds(repeat, start, end);
        }

        bool wantsRound = repeat.Min > 0 || body.Preference != RegexPreference.Shortest;
        return (wantsRound && Covers(body, start, end) && Divide(body, start, end)) || repeat.Min == 0;
    }

    /// <summary>A depth-first search for rounds, each as its body prefers. A round is empty only where the least count needs that.</summary>
    private bool DivideRounds(RegexNode repeat, int start, int end)
    {
        RegexNode body = repeat.Children[0];
        var rounds = new Stack<(int Start, IEnumerator<int> Ends)>([(start, Ends(body, start, end).GetEnumerator())]);
        var tried = new HashSet<(int Border, int Count)>();
        while (rounds.TryPeek(out (int Start, IEnumerator<int> Ends) round))
        {
            Forget(body);
            if (!round.Ends.MoveNext())
            {
                rounds.Pop();
                continue;
            }

            int border = round.Ends.Current, count = rounds.Count;
            bool isLast = border == end && count >= repeat.Min;
            if ((border == round.Start && count > repeat.Min) || ((isLast || body.HasBackReferences) && !Divide(body, round.Start, border)))
            {
                continue;
            }

            if (isLast)
            {
                return true;
            }

            if (count < repeat.Max && tried.Add((border, repeat.Max == RegexNode.Unbounded ? Math.Min(count, repeat.Min) : count)))
            {
                RunningStatement.RequireRoom(tried.Count * 128L);
                rounds.Push((border, Ends(body, border, end).GetEnumerator()));
            }
        }

        return false;
    }

    private void Forget(RegexNode node)
    {
        StackGuard.Check();
        if (node.Kind == RegexKind.Group)
        {
            groups[node.Number] = null;
        }

        if (node.HasGroups)
        {
            RegexPattern.CheckStack();
            Array.ForEach(node.Children, Forget);
        }
    }
}
