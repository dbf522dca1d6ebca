using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// Groups by a hash table, and gives its groups in the order of their first rows. Without keys there is always one group.
/// When the statement's memory is short, the table stops growing. Further rows are sorted by their groups, which are then finished in turn.
/// </summary>
internal sealed class HashAggregateSource(AggregationShape shape, RowSource input, ExecutionContext context) : RowSource(shape.Width)
{
    private const int GroupOverhead = 96, StateOverhead = 112;

    /// <summary>The number of every group that is not in the table. It sorts after the others.</summary>
    private const int Unlisted = int.MaxValue;

    private readonly List<Group?> groups = [];
    private readonly Dictionary<long, int> byBits = [];
    private readonly Dictionary<Datum[], int> byKey = new(RowEquality.Instance);
    private readonly MemoryAccount table = new(context.Memory), states = new(context.Memory);

    /// <summary>Its keys are the group's number, then the group's keys.</summary>
    private RowOrdering? postponed;

    /// <summary>True when rows of the table's own groups are put off too, because their states grow.</summary>
    private bool postponesAll;
    private IEnumerator<Datum[]>? results;

    internal override bool RowsStay => true;

    public override bool MoveNext()
    {
        if (results is null)
        {
            Read();
            results = Results().GetEnumerator();
        }

        bool isThere = results.MoveNext();
        Row = isThere ? results.Current : Row;
        return isThere;
    }

    public override void Dispose()
    {
        Forget();
        input.Dispose();
    }

    internal override void Rescan()
    {
        Forget();
        input.Rescan();
    }

    /// <summary>
    /// With grouping sets, the keys that are not in a set are NULL, and a last key keeps the groups of different sets apart.
    /// </summary>
    private void Read()
    {
        int[][] sets = shape.Sets ?? [[.. Enumerable.Range(0, shape.Keys.Length)]];
        Datum[][] keys =
            [.. sets.Select((_, set) => shape.Sets is null ? new Datum[shape.Keys.Length]
                : [.. new Datum[shape.Keys.Length], Datum.Int(set)])];
        int[] totals = [.. sets.Select((places, set) => places.Length == 0 ? Find(keys[set]) : -1)];
        while (input.MoveNext())
        {
            context.CheckCancelled();
            for (int set = 0; set < sets.Length; set++)
            {
                foreach (int place in sets[set])
                {
                    keys[set][place] = shape.Keys[place].Evaluate(input.Row, context);
                }

                Add(totals[set] >= 0 ? totals[set] : Find(keys[set]), keys[set]);
            }
        }
    }

    private void Add(int group, Datum[] key)
    {
        if (group == Unlisted || postponesAll)
        {
            postponed!.Add(KeptRows.Take(input), [Datum.Int(group), .. key]);
            return;
        }

        Feed(groups[group]!, input.Row);
        if (postponed is null && groups.Count > 1 && SpillFile.IsNeeded(context, table.Charged + states.Charged))
        {
            postponesAll = states.Charged > 0;
            postponed = new RowOrdering(SortOrder.OfSlots(key.Length + 1), states, context);
        }
    }

    private static void Feed(Group group, Datum[] row)
    {
        foreach (AggregateRun run in group.Runs)
        {
            run.Add(row, group.Keys);
        }
    }

    private int Find(Datum[] key)
    {
        bool isBits = shape is { BitsKey: true, Sets: null } && !key[0].IsNull;
        if (isBits ? byBits.TryGetValue(key[0].AsInt, out int known) : byKey.TryGetValue(key, out known))
        {
            return known;
        }

        if (postponed is not null)
        {
            return Unlisted;
        }

        table.Charge(GroupOverhead + StatementMemory.SizeOf(key) + (StateOverhead * shape.Aggregates.Length));
        groups.Add(Start([.. key]));
        return isBits ? byBits[key[0].AsInt] = groups.Count - 1 : byKey[groups[^1]!.Keys] = groups.Count - 1;
    }

    private Group Start(Datum[] key) => new(key, AggregateRun.StartAll(shape.Aggregates, states, context));

    private IEnumerable<Datum[]> Results()
    {
        using IEnumerator<SortEntry> rest = (postponed?.Sorted() ?? []).GetEnumerator();
        bool hasRest = rest.MoveNext();
        for (int number = 0; number < groups.Count; number++)
        {
            for (; hasRest && rest.Current.Keys[0].AsInt == number; hasRest = rest.MoveNext())
            {
                Feed(groups[number]!, rest.Current.Row);
            }

            yield return Finish(groups[number]!);
            groups[number] = null;
        }

        while (hasRest)
        {
            ForgetTable();
            Datum[] key = rest.Current.Keys;
            groups.Add(Start(key[1..]));
            for (; hasRest && RowEquality.Instance.Equals(rest.Current.Keys, key); hasRest = rest.MoveNext())
            {
                context.CheckCancelled();
                Feed(groups[0]!, rest.Current.Row);
            }

            yield return Finish(groups[0]!);
        }
    }

    private Datum[] Finish(Group group)
    {
        var row = new Datum[Width];
        group.Keys.AsSpan(0, shape.Keys.Length).CopyTo(row);
        for (int i = 0; i < group.Runs.Length; i++)
        {
            row[shape.Keys.Length + i] = group.Runs[i].Finish();
        }

        for (int i = 0; i < shape.Groupings.Length; i++)
        {
            row[shape.Keys.Length + group.Runs.Length + i] = shape.Groupings[i][group.Keys[^1].AsInt];
        }

        return row;
    }

    private void ForgetTable()
    {
        groups.ForEach(group => Array.ForEach(group?.Runs ?? [], run => run.Dispose()));
        groups.Clear();
        byBits.Clear();
        byKey.Clear();
        table.ReleaseAll();
    }

    private void Forget()
    {
        ForgetTable();
        postponed?.Dispose();
        (postponed, postponesAll, results) = (null, false, null);
    }

    private sealed record Group(Datum[] Keys, AggregateRun[] Runs);
}
