using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A batch of locks, either of found rows that are to be changed or <see cref="RowLocking.ForKey"/>.</summary>
internal sealed class LockBatch(Transaction home, uint spaceId, IReadOnlyList<ReadOnlyMemory<byte>> keys, RowLocking locking)
    : RowBatch(spaceId, keys)
{
    private int nextChanged;

    /// <summary>The fields of all unique keys, in ascending order.</summary>
    private int[]? keyFields;

    /// <summary>An owner without a ticket has locked rows, but not their unique keys.</summary>
    private bool lacksKeys;

    /// <summary>The newest versions of found rows.</summary>
    public ReadOnlyMemory<byte>[] Tuples { get; } = new ReadOnlyMemory<byte>[keys.Count];

    /// <summary>An owner that refuses one row returns none.</summary>
    protected override bool RepeatsRows => true;

    public static bool HasOtherUniqueKeys(Transaction transaction, uint spaceId) =>
        transaction.Schema.Space(spaceId)?.Indexes.Any(index => index.IsUnique && index.Id != 0) == true;

    /// <summary>As <see cref="Covers"/>, for a delete.</summary>
    public bool CoversDelete(ReadOnlySpan<byte> key) =>
        !(lacksKeys && HasOtherUniqueKeys(home, SpaceId)) && Covers(key, RowLockMode.Update);

    /// <summary>True when the batch has locked a row in this mode or a stronger one. Ask once for each row, in their order.</summary>
    private bool Covers(ReadOnlySpan<byte> key, RowLockMode mode)
    {
        for (int i = nextChanged; i < Done && mode <= locking.Mode; i++)
        {
            if (key.SequenceEqual(Rows[i].Span))
            {
                nextChanged = i + 1;
                return true;
            }
        }

        return false;
    }

    /// <summary>As <see cref="Covers"/>, for an update. False if it changes a unique key, which needs a further lock.</summary>
    public bool CoversUpdate(ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        if (!Covers(key, RowLockMode.NoKeyUpdate))
        {
            return false;
        }

        keyFields ??=
        [
            .. home.Schema.Space(SpaceId)!.Indexes.Where(index => index.IsUnique).SelectMany(index => index.Parts)
                .Select(part => part.Field).Distinct().Order(),
        ];
        var old = new TupleReader(Tuples[nextChanged - 1].Span);
        var changed = new TupleReader(tuple);
        foreach (int field in keyFields)
        {
            if (!old.Raw(field).SequenceEqual(changed.Raw(field)))
            {
                return false;
            }
        }

        return true;
    }

    protected override WriteResult Check(HomeLocks locks, ReadOnlySpan<byte> row) => locks.LockRow(row, locking.Mode);

    protected override WriteResult DoAtHome(int number, ReadOnlySpan<byte> row)
    {
        WriteResult result = locking.Apply(home, SpaceId, row, out ReadOnlySpan<byte> tuple);
        Tuples[number] = locking.AsFound ? tuple.ToArray() : default;
        return result;
    }

    /// <remarks>Without a ticket, shared locks are held at the home alone.</remarks>
    protected override Task<BranchAnswer> SendAsync(Place place, ReadOnlyMemory<byte> page, List<int> numbers)
    {
        lacksKeys |= place.Ticket == 0;
        return place.Ticket == 0 && locking == RowLocking.ForKey
            ? Task.FromResult(default(BranchAnswer))
            : place.AnswerAsync(branch => branch.LockAllAsync(SpaceId, page, locking.Mode));
    }

    protected override void Take(Place place, BranchAnswer answer, List<int> numbers)
    {
        place.NoteLocked();
        foreach ((int number, Range tuple) in numbers.Zip(RowPages.Split(answer.Tuple.Span)))
        {
            Tuples[number] = answer.Tuple[tuple];
        }
    }
}
