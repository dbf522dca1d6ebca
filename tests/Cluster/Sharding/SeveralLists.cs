using Picodata.Harness.Histories;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A statement of <see cref="SpreadLists"/> that an owner coordinates. It reads some lists, appends to them, or both.</summary>
internal sealed class SeveralLists
{
    private static readonly SpreadTable Spread = SpreadLists.Spread;

    private readonly HistoryTransaction noted;
    private readonly long[] keys;
    private readonly bool reads;
    private readonly bool appends;

    public SeveralLists(HistoryTransaction noted, Random chance)
    {
        int kind = chance.Next(4);
        keys = [.. Enumerable.Range(0, chance.Next(1, 4)).Select(_ => chance.NextInt64(1, SpreadLists.FirstWhole)).Distinct().Order()];
        (this.noted, reads, appends) = (noted, kind != 0, kind < 2);
    }

    public List<SeenList> Reads { get; } = [];

    public List<Append> Appends { get; } = [];

    public SpreadStep Step => new([.. keys.Select(key => reads ? Spread.ReadOf(key) : Spread.WriteOf(key))], appends, Run);

    private WriteResult Run(IShardedTransaction rows)
    {
        foreach (long key in reads ? keys : [])
        {
            Reads.Add(rows.TryGet(Spread, 0, TestTables.Tuple(key), out ReadOnlySpan<byte> row) ? SpreadLists.Read(row) : new(key, []));
        }

        return (appends ? keys : []).Select(key => AppendTo(rows, key)).FirstOrDefault(result => result.Outcome != WriteOutcome.Done);
    }

    /// <summary>After a read it changes only the row that it has found, as UPDATE with a condition does.</summary>
    private WriteResult AppendTo(IShardedTransaction rows, long key)
    {
        byte[] primary = TestTables.Tuple(key);
        ReadOnlySpan<byte> row;
        WriteResult locked = reads
            ? rows.LockFound(Spread, primary, RowLockMode.NoKeyUpdate, waits: true, out row)
            : rows.LockRow(Spread, primary, out row);
        if (locked.Outcome != WriteOutcome.Done && (reads || locked.Outcome != WriteOutcome.Gone))
        {
            return locked;
        }

        IReadOnlyList<long> before = locked.Outcome == WriteOutcome.Done ? SpreadLists.Read(row).List : [];
        long element = noted.NextElement();
        Appends.Add(new Append(key, element, before));
        byte[] longer = TestTables.Tuple([key, before.Count + 1, .. before, element]);
        return locked.Outcome == WriteOutcome.Done ? rows.Update(Spread, primary, longer) : rows.Insert(Spread, longer);
    }
}
