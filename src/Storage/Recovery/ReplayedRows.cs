using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Rows of a snapshot, and of transactions behind it, in memory alone: no directory, no log, nobody who writes. What recovery does, for whoever must know what files lead to
/// (docs/internals/backup.md). Life: <see cref="Add"/>*, then <see cref="Apply"/>*; <see cref="OpenImage"/> at any time between. Used by one thread.
/// </summary>
public sealed class ReplayedRows : IDisposable
{
    private readonly Engine engine = new(long.MaxValue / 4, int.MaxValue / 4);
    private readonly List<RecoveredRow> rows = [];

    /// <summary>Takes a row of the snapshot, in the order of its file. Throws <see cref="CorruptionException"/> when it does not fit.</summary>
    public void Add(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        try
        {
            engine.LoadSnapshotRow(spaceId, tuple);
        }
        catch (RowApplyException unfit)
        {
            throw Unfit(unfit);
        }
    }

    /// <summary>Applies a transaction, whole. Throws <see cref="CorruptionException"/> when it does not fit; then the rows are of no use any more.</summary>
    /// <param name="includes">Tells by space and row (or primary key) what is to be taken.</param>
    public void Apply(in LogTransaction transaction, Func<uint, ReadOnlyMemory<byte>, bool> includes)
    {
        rows.Clear();
        LogBlock block = transaction.Block;
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            if (row.Header.Type is RequestType.Nop || !includes(body.SpaceId, Slice(body.Tuple.Exists ? body.Tuple : body.Key)))
                continue;
            if (body.Problem is not null || row.Header.Type is not (RequestType.Insert or RequestType.Replace or RequestType.Update or RequestType.Delete or RequestType.Upsert))
                throw Unfit(new RowApplyException("a request that can be applied", body.Problem ?? $"type {row.Header.Type}"));
            rows.Add(new RecoveredRow(
                (RecoveredOperation)row.Header.Type, body.SpaceId, Slice(body.Tuple), Slice(body.Key), Slice(body.Operations), body.IndexId, (int)body.IndexBase));
            if (rows.Count == RowCapacity.Small)
            {
                Apply(rows);
                rows.Clear();
            }
        }
        Apply(rows);
        rows.Clear(); // They would keep the block alive.

        ReadOnlyMemory<byte> Slice(PayloadSlice slice) => slice.Exists ? block.Memory(slice) : default;
    }

    /// <summary>Inserts a row, or replaces the one with its primary key.</summary>
    public void Replace(uint spaceId, byte[] tuple) => Apply([new RecoveredRow(RecoveredOperation.Replace, spaceId, tuple)]);

    /// <summary>In the place of a snapshot: the rows that a new replicaset has at LSN 0.</summary>
    public void Bootstrap() => Recovery.Bootstrap.Load(engine, Guid.Empty, Guid.Empty);

    /// <summary>True when the space has a row with the primary key of this one.</summary>
    public bool HasKeyOf(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        try
        {
            return engine.HasRecoveredKey(spaceId, tuple);
        }
        catch (RowApplyException unfit)
        {
            throw Unfit(unfit);
        }
    }

    /// <summary>The transactions that have a <see cref="PreparedRecord"/>.</summary>
    public IReadOnlyList<Guid> Prepared()
    {
        using ReadView view = engine.OpenReadView();
        return PreparedRecord.FindAll(view);
    }

    /// <summary>Applies the writes of some prepared transactions, as far as their tables are wanted, and ends their records.</summary>
    public void CommitPrepared(Func<Guid, bool> wasCommitted, Func<uint, bool> isWanted)
    {
        foreach (Guid id in Prepared().Where(wasCommitted))
        {
            List<RecoveredRow> changes;
            using (ReadView view = engine.OpenReadView())
            {
                // a replay changes the trees in place, so the view must be closed before
                changes =
                [
                    .. PreparedRecord.Writes(view, id).Where(row => isWanted(row.SpaceId))
                        .Select(row => row with { Tuple = row.Tuple.ToArray(), Key = row.Key.ToArray() }),
                    .. PreparedRecord.End(view, id),
                ];
            }

            Apply(changes);
        }
    }

    /// <summary>All rows as they are now, in the order of a snapshot. To be disposed of before the next transaction.</summary>
    public DatabaseImage OpenImage()
    {
        engine.FinishSnapshot();
        return new DatabaseImage(engine.OpenReadView(), VClock.Empty, 1, 0);
    }

    /// <summary>A transaction that reads the rows as they are now. Dispose of it before the next <see cref="Apply"/>.</summary>
    public Transaction BeginReading()
    {
        engine.FinishSnapshot();
        return new Transaction(engine, IsolationLevel.ReadCommitted, true);
    }

    public long CountOf(uint spaceId) => engine.Statistics(spaceId).Rows;

    /// <summary>The bytes of rows and indexes.</summary>
    public long UsedMemory => engine.UsedMemory;

    public void Dispose() => engine.Dispose();

    private void Apply(List<RecoveredRow> changes)
    {
        try
        {
            engine.ApplyRecovered(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(changes));
        }
        catch (RowApplyException unfit)
        {
            throw Unfit(unfit);
        }
    }

    private static CorruptionException Unfit(RowApplyException unfit) =>
        new(DamageKinds.ApplyError, "(replayed rows)", -1, unfit.Expected, unfit.Found, "the log does not continue these rows: they come from another history");
}
