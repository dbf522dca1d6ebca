using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>The new rows of an INSERT, or the new versions of locked rows, that go to the places of a spread table in batches.</summary>
internal sealed class PendingRows(SpreadTable table, WriteTarget target, ExecutionContext context) : IUnsentRows
{
    private const int Most = 1024;
    private const int MostBytes = 1 << 20;

    private readonly List<ReadOnlyMemory<byte>> rows = [];

    /// <summary>The old primary key of each updated row; empty for inserts.</summary>
    private readonly List<ReadOnlyMemory<byte>> keys = [];
    private int bytes;
    private int sent;

    /// <summary>Makes the error again outside of a routine, whose context and rights it must not have.</summary>
    private Func<DbException>? failure;

    public bool IsEmpty => rows.Count == 0 && failure is null;

    /// <summary>Place of the first row that is not known to be written, counted from the first that was added.</summary>
    public int FailedAt => sent;

    /// <summary>True when a row that is not sent yet has one of the unique keys of a stored row.</summary>
    public bool HasKeyOf(ReadOnlySpan<byte> stored)
    {
        foreach (TableIndex index in rows.Count == 0 ? [] : target.Table.Indexes.Where(index => index.IsUnique))
        {
            IndexOrder order = context.Transaction.OrderOf(table.SpaceId, index.Storage.Id);
            foreach (ReadOnlyMemory<byte> row in rows)
            {
                if (order.HaveSameKey(row.Span, stored))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Adds a row. If it returns a wait, the caller must add the row again after it.</summary>
    public Task? Add(ReadOnlySpan<byte> tuple, ReadOnlySpan<byte> oldPrimaryKey = default)
    {
        // A row that storage refuses for its length begins a batch, so COPY names its line.
        if ((rows.Count == Most || bytes + tuple.Length > MostBytes) && Send() is { } wait)
        {
            return wait;
        }

        if (!oldPrimaryKey.IsEmpty)
        {
            context.NoteChanged(table.SpaceId, oldPrimaryKey);
            keys.Add(oldPrimaryKey.ToArray());
        }

        rows.Add(tuple.ToArray());
        bytes += tuple.Length;
        return null;
    }

    public void SendNow(Action<Task> waitFor)
    {
        try
        {
            while (Send() is { } wait)
            {
                waitFor(wait);
            }
        }
        catch (DbException error)
        {
            failure ??= () => error;
            throw;
        }
    }

    /// <summary>Writes all rows. If it returns a wait for a lock, the remaining rows stay here.</summary>
    public Task? Send()
    {
        if (failure is not null)
        {
            throw failure();
        }

        if (rows.Count == 0)
        {
            return null;
        }

        IShardedTransaction places = context.Spread!.Transaction;
        WriteResult result = keys.Count == 0 ? places.InsertAll(table, rows, out int done) : places.UpdateAll(table, keys, rows, out done);
        ReadOnlyMemory<byte> refused = done < rows.Count ? rows[done] : default;
        rows.RemoveRange(0, done);
        keys.RemoveRange(0, Math.Min(done, keys.Count));
        sent += done;
        bytes = rows.Sum(row => row.Length);
        if (result.Outcome == WriteOutcome.Duplicate)
        {
            failure = () => target.UniqueViolation(result.Index, refused.Span, context);
            throw failure();
        }

        return WriteRun.WaitFor(result, null, null, context);
    }
}
