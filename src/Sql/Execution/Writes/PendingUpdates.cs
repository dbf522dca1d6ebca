using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>New versions of locked rows of a spread table whose unique keys may change. They go to their places many at a time.</summary>
internal sealed class PendingUpdates(SpreadTable table, WriteTarget target, ExecutionContext context)
{
    private const int MostBytes = 1 << 20;

    private List<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Tuple)> rows = [];
    private int bytes;

    public bool IsEmpty => rows.Count == 0;

    /// <summary>Takes a row in, and returns what <see cref="Send"/> does if the batch is full.</summary>
    public Task? Add(ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> tuple)
    {
        context.NoteChanged(table.SpaceId, oldPrimaryKey);
        rows.Add((oldPrimaryKey.ToArray(), tuple.ToArray()));
        bytes += tuple.Length;
        return bytes > MostBytes ? Send() : null;
    }

    /// <summary>Returns null, or what to wait for before the statement runs again. No row is pending afterwards in any case.</summary>
    public Task? Send()
    {
        List<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Tuple)> all = rows;
        (rows, bytes) = ([], 0);
        WriteResult result = context.Spread!.Transaction.UpdateAll(table, all, out int done);
        return result.Outcome == WriteOutcome.Duplicate
            ? throw target.UniqueViolation(result.Index, all[done].Tuple.Span, context)
            : WriteRun.WaitFor(result, null, null, context);
    }
}
