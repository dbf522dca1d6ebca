using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>What a sender tells the coordinator of its outbox: <c>[bytes, rows for a receiver, ...]</c>, or <c>[]</c> when it has given up.</summary>
/// <param name="Rows">For each place; one number when all get the same rows.</param>
internal sealed record OutboxReport(long Bytes, long[] Rows)
{
    /// <param name="outbox">Null when the sender has given up.</param>
    public static byte[] Write(Outbox? outbox)
    {
        long[] numbers = outbox is null ? [] : [outbox.Bytes, .. outbox.Rows];
        var writer = new MsgPackWriter();
        writer.WriteList(numbers, writer.WriteInt64);
        return writer.ToArray();
    }

    /// <summary>Null when the sender has given up.</summary>
    public static OutboxReport? Read(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        long[] numbers = reader.ReadList(static (ref from) => from.ReadInt64());
        return numbers.Length == 0 ? null : new OutboxReport(numbers[0], numbers[1..]);
    }

    public long RowsFor(int place) => Rows[Rows.Length == 1 ? 0 : place];
}
