using Picodata.Sql.Execution;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Replaces rows that a DDL statement has read. Those of a spread table go to their replicasets in batches.</summary>
/// <param name="spread">Null when all rows are at the home.</param>
internal sealed class RowUpdates(Transaction transaction, uint spaceId, SpreadRows? spread)
{
    private const int MostRows = 1000, MostBytes = 256 << 10;

    private readonly List<ReadOnlyMemory<byte>> keys = [], tuples = [];
    private long bytes;

    public void Add(ReadOnlySpan<byte> primaryKey, ReadOnlySpan<byte> tuple)
    {
        if (spread is null)
        {
            SystemWriter.Check(transaction.Update(spaceId, primaryKey, tuple));
            return;
        }

        keys.Add(primaryKey.ToArray());
        tuples.Add(tuple.ToArray());
        bytes += tuple.Length;
        if (keys.Count == MostRows || bytes >= MostBytes)
        {
            Flush();
        }
    }

    /// <summary>Call this after the last row.</summary>
    public void Flush()
    {
        if (spread?.Find(spaceId) is not { } table)
        {
            return;
        }

        SystemWriter.Check(spread.Transaction.LockAllFound(table, keys, RowLockMode.NoKeyUpdate, out _));
        for (int i = 0; i < keys.Count; i++)
        {
            SystemWriter.Check(spread.Transaction.Update(table, keys[i].Span, tuples[i].Span));
        }

        spread.Transaction.Settle();
        keys.Clear();
        tuples.Clear();
        bytes = 0;
    }
}
