using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// The unique index of one space in which a foreign key finds and locks parents. Values have the parent's types, and the order of the
/// key's columns. One thread at a time.
/// </summary>
/// <param name="places">For each part of the index, its place among the key's columns.</param>
internal sealed class ParentIndex(TableDef table, TableIndex index, int[] places)
{
    private readonly ColumnCodec[] codecs = TableCodecs.OfKey(table, index);
    private readonly TupleWriter probe = new();

    /// <summary>For each column of the table's distribution key, its place in the index.</summary>
    private int[]? keyInIndex;

    public TableDef Table => table;

    public TableIndex Index => index;

    /// <summary>Returns the position of the first parent that is not in the statement's view, or -1. No value is NULL.</summary>
    public int FindMissing(IEnumerable<Datum[]> parents, Transaction transaction, SpreadRows? spread)
    {
        List<ReadOnlyMemory<byte>> keys = ProbesOf(parents);
        return spread?.Find(table.SpaceId) is { } found
            ? spread.Transaction.FindMissing(found, index.Storage.Id, keys)
            : keys.FindIndex(key => !transaction.TryGet(table.SpaceId, index.Storage.Id, key.Span, out _));
    }

    /// <inheritdoc cref="KeyLink.LockParent"/>
    public Task? Lock(Datum[] values, ExecutionContext context, out bool isFound)
    {
        isFound = false;
        bool keepsView = context.Transaction.KeepsView;
        ReadOnlySpan<byte> key = WriteProbe(values);
        if (keepsView && !context.TryGet(table.SpaceId, index.Storage.Id, key, out _))
        {
            return null;
        }

        Task? wait = index.IsPrimary ? LockByKey(key, context, out isFound) : LockByIndex(key, context, out isFound);
        return wait is null && !isFound && keepsView ? throw WriteTarget.SerializationFailure() : wait;
    }

    /// <summary>As <see cref="Lock"/> for many parents in a primary key, with one request to each place.</summary>
    /// <param name="areFound">Where this is false, <see cref="Lock"/> has to decide.</param>
    public Task? LockAll(IEnumerable<Datum[]> parents, ExecutionContext context, out bool[] areFound)
    {
        List<ReadOnlyMemory<byte>> keys = ProbesOf(parents);
        areFound = new bool[keys.Count];
        return context.Spread?.Find(table.SpaceId) is { } spread
            && !(context.Transaction.KeepsView && context.Spread.Transaction.FindMissing(spread, 0, keys) >= 0)
                ? context.Spread.Transaction.ShareKeys(spread, keys, out areFound)
                : null;
    }

    /// <summary>The bucket in which <see cref="Lock"/> looks for these values.</summary>
    public int BucketOf(Datum[] values)
    {
        SpreadTable spread = table.Spread!;
        keyInIndex ??= spread.KeyInIndex(index.Ordinals) ?? [];
        return keyInIndex.Length == 0 ? SpreadTable.AllBuckets : BucketHash.Of(WriteProbe(values), keyInIndex, spread.BucketCount);
    }

    private List<ReadOnlyMemory<byte>> ProbesOf(IEnumerable<Datum[]> parents) =>
        [.. parents.Select(values => (ReadOnlyMemory<byte>)WriteProbe(values).ToArray())];

    private ReadOnlySpan<byte> WriteProbe(Datum[] values)
    {
        probe.Begin(places.Length);
        for (int i = 0; i < places.Length; i++)
        {
            codecs[i].Write(values[places[i]], probe.Output);
        }

        return probe.Written;
    }

    private Task? LockByKey(ReadOnlySpan<byte> key, ExecutionContext context, out bool isFound)
    {
        Task? wait = context.ShareKey(table.SpaceId, key, out ReadOnlySpan<byte> latest);
        isFound = !latest.IsEmpty;
        return wait;
    }

    /// <summary>Locks are on primary keys. The row is looked for again once it is locked: another may have its values by then.</summary>
    private Task? LockByIndex(ReadOnlySpan<byte> indexKey, ExecutionContext context, out bool isFound)
    {
        byte[] locked = [];
        while (isFound = context.TryGetLatest(table.SpaceId, index.Storage.Id, indexKey, out ReadOnlySpan<byte> tuple))
        {
            byte[] key = PendingChecks.KeyOf(tuple, table, table.PrimaryIndex!);
            if (key.AsSpan().SequenceEqual(locked))
            {
                break;
            }

            if (context.ShareKey(table.SpaceId, locked = key, out _) is { } wait)
            {
                return wait;
            }
        }

        return null;
    }
}
