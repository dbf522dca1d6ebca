using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Storage;
using Picodata.Storage.Files;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>
/// Fills the <see cref="KeyFields"/> of an invalid index in the older rows, in short transactions of its own. Writers compute these fields
/// too, so one pass in the order of the primary key is enough. It never queues for a lock, so it is in no deadlock.
/// </summary>
internal sealed class KeyBackfill(Database database)
{
    private const int MostWrites = 200, MostReads = 20_000, BatchesPerSync = 16;

    private static readonly TimeSpan LockedPause = TimeSpan.FromMilliseconds(10);

    private readonly MsgPackWriter values = new(), changed = new(), key = new();

    /// <summary>The primary key of the last row that is filled, and the index that orders it.</summary>
    private (byte[] Key, IndexDef? Primary) position = ([], null);

    private enum Outcome { More, Locked, Outdated, Done }

    /// <summary>Fills some rows; 23505. Returns what to wait for before the next call, or null when all rows are filled.</summary>
    public Task? Continue(DdlContext context, TableDef table, TableIndex index)
    {
        IndexDef primary = table.PrimaryIndex!.Storage;
        position = ReferenceEquals(position.Primary, primary) ? position : ([], primary);
        var fields = new KeyFieldValues(table, index.Parts, index.Expressions!.Value);
        using var execution = new DdlExecution(context, PartitionIndexes.OwnerOf(context.Catalog, table, index.Name));
        (Outcome outcome, long lsn) = (Outcome.More, 0);
        for (int i = 0; i < BatchesPerSync && outcome == Outcome.More; i++)
        {
            using Transaction batch = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            batch.RowLockUse = RowLockUse.Report;
            batch.BeginStatement();
            outcome = batch.LockTable(table.SpaceId, TableLockMode.Write).Wait is not null ? Outcome.Locked
                : !ReferenceEquals(batch.Schema.Space(table.SpaceId), table.Space) ? Outcome.Outdated
                : Fill(batch, table, fields, execution.Context);
            batch.EndStatement();
            lsn = Math.Max(lsn, batch.Commit());
        }

        return outcome switch
        {
            Outcome.Done => null,
            Outcome.Locked => context.Evaluation.Time.PauseAsync(LockedPause).AsTask(),
            _ => database.WaitCommittedAsync(lsn, CancellationToken.None).AsTask(),
        };
    }

    private Outcome Fill(Transaction batch, TableDef table, KeyFieldValues fields, ExecutionContext context)
    {
        using IndexCursor rows = batch.OpenCursor(table.SpaceId, 0, new KeyRange(position.Key, false, default, true), descending: false);
        for (int read = 1; rows.MoveNext(); read++)
        {
            context.CheckCancelled();
            if (!IsFilled(rows.Current, fields, context) && !TryFill(batch, table, rows.Current, fields, context))
            {
                return Outcome.Locked;
            }

            if (read == MostReads || batch.WriteCount == MostWrites)
            {
                FieldRewrite.WriteKey(table, rows.Current, key);
                position.Key = key.ToArray();
                return Outcome.More;
            }
        }

        return Outcome.Done;
    }

    /// <summary>Leaves the row's right values in <see cref="values"/>.</summary>
    private bool IsFilled(ReadOnlySpan<byte> tuple, KeyFieldValues fields, ExecutionContext context)
    {
        values.Clear();
        fields.Write(tuple, context, values);
        return FieldRewrite.Stores(tuple, fields.Ordinals, values.WrittenSpan);
    }

    /// <summary>False when the row or its unique key is locked.</summary>
    private bool TryFill(Transaction batch, TableDef table, ReadOnlySpan<byte> seen, KeyFieldValues fields, ExecutionContext context)
    {
        FieldRewrite.WriteKey(table, seen, key);
        WriteResult result = batch.LockRow(table.SpaceId, key.WrittenSpan, isShown: false, out ReadOnlySpan<byte> latest);
        if (result.Outcome == WriteOutcome.Done && (latest.SequenceEqual(seen) || !IsFilled(latest, fields, context)))
        {
            FieldRewrite.WriteChanged(table, latest, fields.Ordinals, values.WrittenSpan, changed);
            result = batch.Update(table.SpaceId, key.WrittenSpan, changed.WrittenSpan);
        }

        return result.Outcome == WriteOutcome.Duplicate
            ? throw new DbException(
                SqlStates.UniqueViolation, $"could not create unique index \"{result.Index!.Name}\"", "two rows have the same key",
                "The index is left invalid. Drop it, or remove the duplicates and run REINDEX.")
            : result.Outcome != WriteOutcome.MustWait;
    }
}
