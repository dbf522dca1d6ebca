using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// The actions of a MERGE into a spread table that wait for their rows' locks. It takes these in one request to each place, and then
/// applies the actions in their order.
/// </summary>
internal sealed class MergeBatch(SpreadTable table, ExecutionContext context)
{
    private const int MostActions = 1024, MostBytes = 1 << 20;

    private readonly List<(Datum[] Row, WriteRun Run)> actions = [];
    private readonly FoundRows matched = new(table, context), deleted = new(table, context);
    private long bytes;

    public bool IsEmpty => actions.Count == 0;

    public bool IsFull => matched.IsFull || actions.Count >= MostActions || bytes >= MostBytes;

    /// <param name="primaryKey">Of the matched row, if there is one.</param>
    public void Add(Datum[] row, WriteRun run, bool deletes, ReadOnlySpan<byte> primaryKey)
    {
        actions.Add((row, run));
        bytes += StatementMemory.SizeOf(row);
        if (run is ChangingRun)
        {
            matched.Add(row, primaryKey);
        }

        if (deletes)
        {
            deleted.Add(row, primaryKey);
        }
    }

    /// <summary>Returns null, or what to wait for before the statement runs again. The batch is empty afterwards in any case.</summary>
    public Task? Apply()
    {
        try
        {
            Task? wait = matched.Lock(RowLockMode.NoKeyUpdate, deletes: false, out IReadOnlyList<ReadOnlyMemory<byte>> latest)
                ?? deleted.Lock(RowLockMode.Update, deletes: true, out _);
            for (int i = 0, changed = 0; i < actions.Count && wait is null; i++)
            {
                context.CheckCancelled();
                (Datum[] row, WriteRun run) = actions[i];
                wait = run is ChangingRun change ? change.ChangeMatched(row, latest[changed++].Span) : ((InsertingRun)run).Insert(row);
            }

            return wait;
        }
        finally
        {
            actions.Clear();
            matched.Clear();
            deleted.Clear();
            bytes = 0;
        }
    }
}
