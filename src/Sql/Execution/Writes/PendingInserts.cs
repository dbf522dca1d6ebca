using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>New rows of a spread table on their way: they go to their places many at a time.</summary>
internal sealed class PendingInserts(SpreadTable table, WriteTarget target, ExecutionContext context)
{
    private const int Most = 1024;
    private const int MostBytes = 1 << 20;

    private readonly List<ReadOnlyMemory<byte>> rows = [];
    private int bytes;
    private int sent;

    public int Count => rows.Count;

    /// <summary>Place of the first row that is not known to be written, counted from the first that was added.</summary>
    public int FailedAt => sent;

    /// <summary>Takes a row in. Not null: it was not taken, and is to be given again behind that.</summary>
    public Task? Add(ReadOnlySpan<byte> tuple)
    {
        if ((rows.Count == Most || bytes > MostBytes) && Send() is { } wait)
        {
            return wait;
        }

        rows.Add(tuple.ToArray());
        bytes += tuple.Length;
        return null;
    }

    /// <summary>Writes all rows. Not null: those that are left have to wait for a lock.</summary>
    public Task? Send()
    {
        if (rows.Count == 0)
        {
            return null;
        }

        WriteResult result = context.Spread!.Transaction.InsertAll(table, rows, out int done);
        ReadOnlyMemory<byte> refused = done < rows.Count ? rows[done] : default;
        rows.RemoveRange(0, done);
        sent += done;
        bytes = rows.Sum(row => row.Length);
        switch (result.Outcome)
        {
            case WriteOutcome.Done:
                return null;
            case WriteOutcome.MustWait:
                return result.Wait ?? Task.CompletedTask;
            case WriteOutcome.Duplicate:
                rows.Clear();
                throw target.UniqueViolation(result.Index, refused.Span, context);
            default:
                throw WriteTarget.SerializationFailure();
        }
    }
}
