using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// Finds where matches of a pattern end, reading forwards or backwards. It is Thompson's NFA, of which a DFA is built as texts ask for it.
/// Threads share it.
///
/// Invariants:
/// 1. A state tells whether a match ended before the character that led to it: anchors need to see that character.
/// 2. A transition that asked a look-around depends on the position, and is not kept. Nor is any when the pattern's cache is full.
/// 3. A back reference matches all that its group could. <see cref="RegexSearch"/> sorts out the rest.
/// </summary>
internal sealed class RegexAutomaton
{
    private const int Accepting = 0, EndOfText = -1, TableSize = 129;

    /// <summary>Without a node a step is a choice between Next and Other.</summary>
    private readonly List<(RegexNode? Node, int Next, int Other)> steps = [default];
    private readonly ConcurrentDictionary<State, State> states = new();
    private readonly State[] starts;
    private readonly RegexPattern owner;
    private readonly bool isBackward;

    /// <param name="startsAnywhere">A match may begin at any position that is passed, not only at the first.</param>
    public RegexAutomaton(RegexPattern owner, RegexNode node, bool isBackward, bool startsAnywhere)
    {
        this.owner = owner;
        this.isBackward = isBackward;
        int entry = Compile(node, Accepting, hasConstraints: true);
        if (startsAnywhere)
        {
            entry = Loop(new RegexNode(RegexKind.Character, []) { Accepts = _ => true }, entry, hasConstraints: true);
        }

        starts = Array.ConvertAll(Enum.GetValues<RegexNeighbour>(), before => new State([entry], before, false));
    }

    /// <summary>The last position between two of the text where a match ends; -1 when there is none.</summary>
    /// <param name="wantsFirst">Stops at the first one instead.</param>
    /// <param name="all">Gets each of them, in the order of reading.</param>
    public int Scan(RegexSearch search, int from, int to, bool wantsFirst, List<int>? all = null)
    {
        string text = search.Text;
        State state = starts[(int)NeighbourOf(Read(text, from, !isBackward))];
        int found = -1, direction = isBackward ? -1 : 1;
        for (int at = from; ;)
        {
            search.CountStep();
            int c = Read(text, at, isBackward);
            state = state.Find(c) ?? Advance(state, c, search, at);
            if (state.FollowsMatch)
            {
                found = at;
                all?.Add(at);
            }

            if (at == to || state.Steps.Length == 0 || (wantsFirst && found >= 0))
            {
                return found;
            }

            at += c > char.MaxValue ? 2 * direction : direction;
        }
    }

    private static int Read(string text, int at, bool isBackward)
    {
        int index = isBackward ? at - 1 : at;
        if ((uint)index >= (uint)text.Length)
        {
            return EndOfText;
        }

        int first = isBackward ? at - 2 : at;
        return char.IsSurrogate(text[index]) && first >= 0 && char.IsSurrogatePair(text, first) ? char.ConvertToUtf32(text, first) : text[index];
    }

    private static RegexNeighbour NeighbourOf(int c) => c == EndOfText ? RegexNeighbour.Edge
        : c == '\n' ? RegexNeighbour.Newline
        : RegexClasses.IsWord(c) ? RegexNeighbour.Word
        : RegexNeighbour.Other;

    private State Advance(State state, int c, RegexSearch search, int at)
    {
        RunningStatement.ThrowIfCancelled();
        RegexNeighbour coming = NeighbourOf(c);
        (RegexNeighbour left, RegexNeighbour right) = isBackward ? (coming, state.Before) : (state.Before, coming);
        var pending = new Stack<int>(state.Steps);
        HashSet<int> seen = [], reached = [];
        bool hasLooked = false;
        while (pending.TryPop(out int index))
        {
            (RegexNode? node, int next, int other) = steps[index];
            if (!seen.Add(index) || index == Accepting)
            {
                continue;
            }

            hasLooked |= node?.Target is not null;
            switch (node?.Kind)
            {
                case null:
                    pending.Push(next);
                    pending.Push(other);
                    break;
                case RegexKind.Character when c != EndOfText && node.Accepts!(c):
                    reached.Add(next);
                    break;
                case RegexKind.Anchor when node.Holds!(left, right):
                case RegexKind.LookAhead or RegexKind.LookBehind when search.Sees(node, at):
                    pending.Push(next);
                    break;
            }
        }

        var made = new State([.. reached.Order()], coming, seen.Contains(Accepting));
        if (!states.TryGetValue(made, out State? kept) && owner.TryReserve(TableSize * sizeof(long) + reached.Count * sizeof(int)))
        {
            kept = states.GetOrAdd(made, made);
        }

        if (kept is not null && !hasLooked && (c + 1 < TableSize || owner.TryReserve(64)))
        {
            state.Keep(c, kept);
        }

        return kept ?? made;
    }

    /// <summary>Adds the steps of a node that go on at <paramref name="next"/>, and returns the first.</summary>
    private int Compile(RegexNode node, int next, bool hasConstraints)
    {
        StackGuard.Check();
        RegexPattern.CheckStack();
        owner.CountCompiled();
        switch (node.Kind)
        {
            case RegexKind.Sequence or RegexKind.Group:
                for (int i = 0; i < node.Children.Length; i++)
                {
                    next = Compile(node.Children[isBackward ? i : ^(i + 1)], next, hasConstraints);
                }

                return next;
            case RegexKind.Alternation:
                return node.Children.Select(branch => Compile(branch, next, hasConstraints)).Aggregate((a, b) => Add(null, a, b));
            case RegexKind.Repeat:
                bool isEndless = node.Max == RegexNode.Unbounded;
                int entry = isEndless ? Loop(node.Children[0], next, hasConstraints) : next;
                for (int count = isEndless ? node.Min : node.Max; count > 0; count--)
                {
                    entry = Compile(node.Children[0], entry, hasConstraints);
                    entry = count > node.Min ? Add(null, entry, next) : entry;
                }

                return entry;
            case RegexKind.BackReference:
                return Compile(node.Target!, next, hasConstraints: false);
            default:
                return hasConstraints || node.Kind == RegexKind.Character ? Add(node, next, 0) : next;
        }
    }

    private int Loop(RegexNode body, int next, bool hasConstraints)
    {
        int choice = Add(null, 0, 0);
        steps[choice] = (null, Compile(body, choice, hasConstraints), next);
        return choice;
    }

    private int Add(RegexNode? node, int next, int other)
    {
        RunningStatement.ThrowIfCancelled(steps.Count);
        steps.Add((node, next, other));
        return steps.Count - 1;
    }

    /// <summary>Threads that race for its tables may lose a transition, which is then computed again.</summary>
    private sealed record State(int[] Steps, RegexNeighbour Before, bool FollowsMatch)
    {
        private State?[]? ascii;
        private ConcurrentDictionary<int, State>? others;

        public State? Find(int c) => c + 1 < TableSize ? ascii?[c + 1] : others is { } known && known.TryGetValue(c, out State? next) ? next : null;

        public void Keep(int c, State next)
        {
            if (c + 1 < TableSize)
            {
                (ascii ??= new State?[TableSize])[c + 1] = next;
            }
            else
            {
                (others ??= new(concurrencyLevel: 1, capacity: 7))[c] = next;
            }
        }

        public bool Equals(State? other) => Before == other?.Before && FollowsMatch == other.FollowsMatch && Steps.AsSpan().SequenceEqual(other.Steps);

        public override int GetHashCode()
        {
            var hash = new HashCode();
            hash.AddBytes(MemoryMarshal.AsBytes(Steps.AsSpan()));
            return hash.ToHashCode();
        }
    }
}
