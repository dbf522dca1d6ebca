using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// The actions of a MERGE into a spread table that wait for their rows' locks. It takes these in one request to each place, and then
/// applies the actions in their order.
/// </summary>
/// <param name="apply">Runs a clause for a joined row. It gets the newest version of a matched row.</param>
internal sealed class MergeBatch(SpreadTable table, ExecutionContext context, Func<Datum[], int, ReadOnlySpan<byte>, Task?> apply)
{
    private const int MostActions = 1024, MostBytes = 1 << 20;

    private readonly List<(Datum[] Row, int Clause, bool IsMatched)> actions = [];
    private readonly FoundRows matched = new(table, context), deleted = new(table, context);
    private long bytes;

    public bool IsEmpty => actions.Count == 0;

    public bool IsFull => matched.IsFull || actions.Count >= MostActions || bytes >= MostBytes;

    /// <param name="primaryKey">Of the matched row, if there is one.</param>
    public void Add(Datum[] row, int clause, MergeAction action, ReadOnlySpan<byte> primaryKey)
    {
        actions.Add((row, clause, action != MergeAction.Insert));
        bytes += StatementMemory.SizeOf(row);
        if (action != MergeAction.Insert)
        {
            matched.Add(row, primaryKey);
        }

        if (action == MergeAction.Delete)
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
                (Datum[] row, int clause, bool isMatched) = actions[i];
                wait = apply(row, clause, isMatched ? latest[changed++].Span : default);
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
