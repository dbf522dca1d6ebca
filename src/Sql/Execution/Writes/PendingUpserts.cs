using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// New rows of an INSERT with ON CONFLICT, on their way to a spread table. The places insert a batch, or lock the rows that have its keys.
/// These rows are changed only afterwards, so no change may touch a unique key.
/// </summary>
/// <param name="finish">Completes one row. It gets no outcome for a row that it has to write alone.</param>
internal sealed class PendingUpserts(
    SpreadTable table, UpsertRule rule, ExecutionContext context, Func<Datum[], ReadOnlyMemory<byte>, UpsertOutcome?, Task?> finish)
{
    private const int MostRows = 1024, MostBytes = 1 << 20;

    private List<Datum[]> rows = [];
    private List<ReadOnlyMemory<byte>> tuples = [];
    private int bytes;

    /// <summary>The size of the next request. Places do the rows after a stop in vain, so it follows the rows that were done.</summary>
    private int batchRows = MostRows;

    /// <summary>The rows that are written alone after the next stop. It doubles while batches achieve nothing.</summary>
    private int aloneRows = 1;

    public int Count => rows.Count;

    /// <summary>Null for a statement that must write its rows one by one.</summary>
    public static UpsertRule? RuleOf(InsertShape shape, ExecutionContext context)
    {
        (InsertedRows rows, TableDef table) = (shape.Rows, shape.Target.Table);
        bool keepsKeys = rows.MayDefer && rows.Action switch
        {
            ConflictAction.Nothing => true,
            ConflictAction.Update => Array.TrueForAll(rows.Assignments, KeepsKeys),
            ConflictAction.Replace => table.Indexes.All(index => index.IsPrimary || !index.IsUnique),
            _ => false,
        };
        bool locks = rows.Action != ConflictAction.Nothing || context.Transaction.KeepsView;
        return keepsKeys ? new UpsertRule(rows.Arbiter?.Storage.Id, locks) : null;

        // A column of the arbiter has the proposed row's value already.
        bool KeepsKeys(AssignmentShape one) => !table.IsInUniqueKey(one.Ordinal)
            || (one.Value is SlotEvaluator proposed && proposed.Slot == shape.Target.Width + one.Ordinal
                && rows.Arbiter is { } arbiter && Has(arbiter, one.Ordinal)
                && table.Indexes.All(index => !index.IsUnique || index.Storage.Id == arbiter.Storage.Id || !Has(index, one.Ordinal)));

        static bool Has(TableIndex index, int ordinal) => index.Parts.Any(part => part.Ordinal == ordinal);
    }

    /// <summary>Takes a row in, and returns what <see cref="Send"/> does if the batch is full.</summary>
    public Task? Add(Datum[] row, ReadOnlySpan<byte> tuple)
    {
        rows.Add([.. row]);
        tuples.Add(tuple.ToArray());
        bytes += tuple.Length;
        return rows.Count == MostRows || bytes > MostBytes ? Send() : null;
    }

    /// <summary>Returns null, or what to wait for before the statement runs again. No row is pending afterwards in any case.</summary>
    public Task? Send()
    {
        (List<Datum[]> all, List<ReadOnlyMemory<byte>> written) = (rows, tuples);
        (rows, tuples, bytes) = ([], [], 0);
        Task? wait = null;
        for (int next = 0; next < all.Count && wait is null;)
        {
            int count = Math.Min(batchRows, all.Count - next);
            wait = context.Spread!.Transaction.UpsertAll(table, written.GetRange(next, count), rule, out UpsertOutcome[] outcomes);
            int done = outcomes.Length, alone = done == count ? 0 : aloneRows;
            batchRows = Math.Clamp(2 * (done == count ? batchRows : done), 8, MostRows);
            aloneRows = done > 1 ? 1 : Math.Min(2 * aloneRows, MostRows);
            for (int i = 0; i < done + alone && next < all.Count && wait is null; i++, next++)
            {
                context.CheckCancelled();
                wait = finish(all[next], written[next], i < done ? outcomes[i] : null);
            }
        }

        return wait;
    }
}
