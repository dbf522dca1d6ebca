using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>Cuts a stream of stored tuples into batches, and inserts a batch without decoding a field.</summary>
internal sealed class StoredRowBatches
{
    private const int MostRows = 1024, MostBytes = 1 << 20;

    private readonly List<ReadOnlyMemory<byte>> batch = [];
    private MsgPackWriter data = new(MostBytes), spare = new(MostBytes);
    private int taken;

    /// <summary>True when enough data wait for a round of batches.</summary>
    public bool IsFull => data.Length >= MostBytes;

    public void Append(ReadOnlySpan<byte> piece) => data.WriteRaw(piece);

    /// <summary>Takes the next batch; false when no whole tuple is left.</summary>
    public bool MoveNext()
    {
        batch.Clear();
        var reader = new MsgPackReader(data.WrittenSpan, taken);
        while (batch.Count < MostRows && !reader.AtEnd && reader.TryReadRaw(out ReadOnlySpan<byte> tuple))
        {
            batch.Add(new MsgPackReader(tuple).PeekKind() == MsgPackKind.Array
                ? data.WrittenMemory.Slice(taken, tuple.Length)
                : throw new DbException(SqlStates.BadCopyFileFormat, "a stored row must be a MessagePack array"));
            taken += tuple.Length;
        }

        if (batch.Count == 0)
        {
            spare.Clear();
            spare.WriteRaw(data.WrittenSpan[taken..]);
            (data, spare, taken) = (spare, data, 0);
        }

        return batch.Count > 0;
    }

    /// <summary>Throws 22P04 when the stream has ended inside a tuple.</summary>
    public void RequireEnd()
    {
        if (data.Length > 0)
        {
            throw new DbException(SqlStates.BadCopyFileFormat, "the stored rows end inside a row, or are not MessagePack");
        }
    }

    public int Count => batch.Count;

    /// <summary>Inserts the batch. Unless the outcome is Done, the caller rolls the statement back.</summary>
    public WriteResult Insert(TableDef table, ExecutionContext context)
    {
        if (context.Spread?.Find(table.SpaceId) is { } spread)
        {
            return context.Spread.Transaction.InsertAll(spread, batch, out _);
        }

        foreach (ReadOnlyMemory<byte> tuple in batch)
        {
            if (context.Insert(table.SpaceId, tuple.Span) is { Outcome: not WriteOutcome.Done } refusal)
            {
                return refusal;
            }
        }

        return default;
    }
}
