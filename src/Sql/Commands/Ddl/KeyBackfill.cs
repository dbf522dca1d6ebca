using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Storage;
using Picodata.Storage.Files;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>
/// Fills the <see cref="KeyFields"/> of an invalid index in the older rows, in short transactions of the session. Writers compute these
/// fields too, so one pass in the order of the primary key is enough, wherever the rows are or move. It never waits for a row's lock.
/// </summary>
internal sealed class KeyBackfill(
    InvalidIndex target, ICommandTransaction transaction, IStatementRunner runner, ITransactionEnd end, EvaluationContext evaluation)
{
    private const int MostWrites = 200, MostReads = 20_000, BatchesPerSync = 16;

    private static readonly TimeSpan LockedPause = TimeSpan.FromMilliseconds(10);

    private readonly MsgPackWriter values = new(), written = new();

    /// <summary>The primary key of the last row that is filled, and the index that orders it.</summary>
    private (byte[] Key, IndexDef? Primary) position = ([], null);

    private (TableIndex Index, KeyFieldValues Fields)? compiled;

    private enum Outcome { More, Locked, Done }

    /// <summary>Returns when all rows are filled; 23505. A batch that meets another writer is repeated with half as many rows.</summary>
    public async ValueTask RunAsync()
    {
        (Outcome outcome, int size) = (Outcome.More, MostWrites);
        for (int batch = 1; outcome != Outcome.Done; batch++)
        {
            ExecutionContext context = await runner.BeginOnTableAsync(() => Find().Table, TableLockMode.Write, reads: true);
            outcome = Fill(context, size);
            if (outcome == Outcome.Locked)
            {
                transaction.RollbackStatement();
            }
            else
            {
                transaction.EndStatement();
            }

            await runner.WaitAsync(end.CommitAsync());
            if (outcome == Outcome.Locked && size == 1)
            {
                await runner.WaitAsync(evaluation.Time.WaitAsync(LockedPause, runner.Token));
            }
            else if (batch % BatchesPerSync == 0)
            {
                await runner.WaitAsync(transaction.WaitShownAsync(runner.Token));
            }

            size = outcome == Outcome.Locked ? Math.Max(size / 2, 1) : Math.Min(size * 2, MostWrites);
        }
    }

    private (TableDef Table, TableIndex Index) Find() => target.In(transaction.Catalog.Catalog);

    private Outcome Fill(ExecutionContext context, int size)
    {
        (TableDef table, TableIndex index) = Find();
        if (!index.Options.IsInvalid)
        {
            return Outcome.Done;
        }

        IndexDef primary = table.PrimaryIndex!.Storage;
        position = ReferenceEquals(position.Primary, primary) ? position : ([], primary);
        compiled = compiled?.Index == index ? compiled : (index, new KeyFieldValues(table, index.Parts, index.Expressions!.Value));
        CodeOwner owner = DdlExecution.RunnerFor(transaction.Users, CodeOwner.Of(table), target.Creator);
        using OwnerRights.Scope identity = evaluation.Feature<OwnerRights>().Assume(owner, transaction.Catalog, isMaintenance: true);
        try
        {
            (List<ReadOnlyMemory<byte>> keys, List<byte[]> tuples, byte[]? last) = Read(context, table, compiled!.Value.Fields, size);
            WriteResult result = context.Spread is { } spread
                ? Write(spread.Transaction, table.Spread!, keys, tuples)
                : Write(context.Transaction, table.SpaceId, keys, tuples);
            if (result.Outcome == WriteOutcome.Duplicate)
            {
                throw new DbException(
                    SqlStates.UniqueViolation, $"could not create unique index \"{index.Name}\"", "two rows have the same key",
                    "The index is left invalid. Drop it, or remove the duplicates and run REINDEX.");
            }

            position.Key = result.Outcome == WriteOutcome.Done && last is not null ? last : position.Key;
            return result.Outcome != WriteOutcome.Done ? Outcome.Locked : last is null ? Outcome.Done : Outcome.More;
        }
        finally
        {
            context.Transaction.StopWaiting();
            context.End();
        }
    }

    /// <summary>The next rows that lack their keys, as they must be, and the key of the last row read. That is null at the end.</summary>
    private (List<ReadOnlyMemory<byte>> Keys, List<byte[]> Tuples, byte[]? Last) Read(
        ExecutionContext context, TableDef table, KeyFieldValues fields, int size)
    {
        (List<ReadOnlyMemory<byte>> keys, List<byte[]> tuples) = ([], []);
        using IndexCursor rows = context.OpenCursor(table.SpaceId, 0, new KeyRange(position.Key, false, default, true), descending: false);
        for (int read = 1; rows.MoveNext(); read++)
        {
            context.CheckCancelled();
            values.Clear();
            fields.Write(rows.Current, context, values);
            if (!FieldRewrite.Stores(rows.Current, fields.Ordinals, values.WrittenSpan))
            {
                FieldRewrite.WriteChanged(table, rows.Current, fields.Ordinals, values.WrittenSpan, written);
                tuples.Add(written.ToArray());
                keys.Add(KeyOf(table, rows.Current));
            }

            if (read == MostReads || keys.Count == size)
            {
                return (keys, tuples, KeyOf(table, rows.Current));
            }
        }

        return (keys, tuples, null);
    }

    private byte[] KeyOf(TableDef table, ReadOnlySpan<byte> tuple)
    {
        FieldRewrite.WriteKey(table, tuple, written);
        return written.ToArray();
    }

    private static WriteResult Write(Transaction here, uint spaceId, List<ReadOnlyMemory<byte>> keys, List<byte[]> tuples)
    {
        WriteResult result = default;
        here.RowLockUse = RowLockUse.Report;
        try
        {
            for (int i = 0; i < keys.Count && result.Outcome == WriteOutcome.Done; i++)
            {
                result = here.LockFound(spaceId, keys[i].Span, RowLockMode.NoKeyUpdate, out _);
                result = result.Outcome == WriteOutcome.Done ? here.Update(spaceId, keys[i].Span, tuples[i]) : result;
            }

            return result;
        }
        finally
        {
            here.RowLockUse = RowLockUse.Queue;
        }
    }

    private static WriteResult Write(IShardedTransaction all, SpreadTable table, List<ReadOnlyMemory<byte>> keys, List<byte[]> tuples)
    {
        WriteResult result = keys.Count == 0 ? default : all.LockAllFound(table, keys, RowLockMode.NoKeyUpdate, out _);
        for (int i = 0; i < keys.Count && result.Outcome == WriteOutcome.Done; i++)
        {
            result = all.Update(table, keys[i].Span, tuples[i]);
        }

        all.Settle();
        return result;
    }
}
