using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// Collects rows of one table from several indexes, as a transaction's statement sees them. They are valid until the statement ends.
/// </summary>
public sealed unsafe class CandidateRows
{
    private readonly Transaction transaction;
    private readonly Space space;
    private readonly KeyDef key;
    private readonly nint committedRoot, ownRoot;
    private readonly long ownCount;
    private readonly List<nint> rows = [];

    /// <param name="spaceId">A table with a primary key.</param>
    public CandidateRows(Transaction transaction, uint spaceId)
    {
        space = transaction.SpaceToRead(spaceId, out SpaceOverlay? overlay);
        (this.transaction, key, committedRoot) = (transaction, space.Primary!.Key, transaction.View.RootOf(space.Primary));
        ownRoot = overlay?.RootFor(0, transaction.Statement) ?? 0;
        ownCount = ownRoot == 0 ? 0 : overlay!.Touched.Count;
    }

    /// <summary>The rows that were added, with repetitions.</summary>
    public int Count => rows.Count;

    /// <summary>Runs a query on a search index. Returns null when that cannot serve the statement, or has too many candidates.</summary>
    /// <param name="identity">The <see cref="ITermSource.Identity"/> of the index.</param>
    public TermMatch? Match(object identity, TermQuery query, long most) =>
        space.Primary!.FindSearchIndex(identity)?.Match(transaction.View, query, most);

    /// <summary>
    /// Adds the candidates of a search and all of the transaction's own rows, unless <see cref="Count"/> could pass a limit.
    /// </summary>
    public bool TryAdd(TermMatch match, long most)
    {
        if (Count + match.Count + ownCount > most)
        {
            return false;
        }

        // Any new row could have the terms, so the search counts as a read of the whole table.
        ((MergedCursor)transaction.OpenCursor(space.Id, 0, KeyRange.All, descending: false)).SkipAll();
        match.ForEach(AddCommitted);
        TreeCursor own = default;
        for (own.SeekFirst(ownRoot, key, default, orEqual: true); own.Current != 0; own.Next())
        {
            if (!SpaceOverlay.IsTombstone(own.Current))
            {
                rows.Add(own.Current);
            }
        }

        return true;
    }

    /// <summary>Adds the rows of a range of an index. Returns false as soon as <see cref="Count"/> passes a limit.</summary>
    public bool TryAdd(uint indexId, in KeyRange range, long most)
    {
        using var cursor = (MergedCursor)transaction.OpenCursor(space.Id, indexId, in range, descending: false);
        while (Count <= most && cursor.MoveNext())
        {
            rows.Add(cursor.Row);
        }

        return Count <= most;
    }

    /// <summary>Forgets the rows that were added since <see cref="Count"/> had this value.</summary>
    public void Truncate(int count) => CollectionsMarshal.SetCount(rows, count);

    /// <summary>Returns each row once, in the order of an index.</summary>
    public IndexCursor InOrderOf(uint indexId, bool descending)
    {
        rows.Sort();
        nint[] distinct = [.. rows.Where((row, i) => i == 0 || rows[i - 1] != row)];
        if (distinct.Length > 1)
        {
            using var sorted = new RowSort(space.Index(indexId)!.Key!, distinct, threads: 1);
            sorted.Sort();
            new Span<nint>(sorted.Rows, sorted.Count).CopyTo(distinct);
        }

        if (descending)
        {
            Array.Reverse(distinct);
        }

        return new ListedRows(distinct);
    }

    private void AddCommitted(byte* keyRow)
    {
        RunningStatement.ThrowIfCancelled(Count + 1);
        Probe probe = key.ProbeRow(keyRow, key.Count);
        if (RowTree.Find(ownRoot, key, in probe) == 0 && RowTree.Find(committedRoot, key, in probe) is not 0 and var row)
        {
            rows.Add(row);
        }
    }

    private sealed class ListedRows(nint[] rows) : IndexCursor
    {
        private int next;

        public override ReadOnlySpan<byte> Current => RowArena.Span(rows[next - 1]);

        public override bool MoveNext() => next < rows.Length && ++next > 0;
    }
}
