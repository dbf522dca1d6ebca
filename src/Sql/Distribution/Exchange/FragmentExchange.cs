using System.Runtime.InteropServices;
using Picodata.Core;
using Picodata.Sql.Plans;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Rows that wait for a fragment in the outboxes of all places.</summary>
internal sealed record ExchangeInput(long Outbox, ExchangedRelation Relation);

/// <summary>Says that a fragment's rows go into an outbox, and for whom.</summary>
/// <param name="Types">Of the columns, as the receivers read them.</param>
/// <param name="Key">The columns whose bucket tells the receiver. Empty: all places get all rows.</param>
/// <param name="KeepsNullKeys">A row with a NULL in its key stays with the sender.</param>
/// <param name="PlaceOfBucket">As in <see cref="ExchangePlaces"/>.</param>
internal sealed record ExchangeOutput(long Outbox, SqlType[] Types, int[] Key, bool KeepsNullKeys, ushort[] PlaceOfBucket)
{
    /// <summary>The sender gives up behind so many rows; 0 for any number.</summary>
    public long MostRows { get; init; }

    /// <summary>Bytes that earlier outboxes of the same plan's part take at the place.</summary>
    public long HeldBytes { get; init; }
}

/// <summary>
/// What a fragment has to know of exchanges (docs/internals/exchange.md). On the wire it follows the fragment, as MessagePack values:
///
/// <code>
/// [replicaset, ...]  own number  [input, ...]  output or nil
/// input:   [outbox, rows, [column name, ...], [type oid, ...], [[column, descending], ...]]
/// output:  [outbox, [type oid, ...], [key column, ...], keeps NULL keys, places of buckets, most rows, held bytes]
/// </code>
///
/// The places of buckets are a binary of 16-bit numbers, little endian. Known since version 0.2.0.
/// </summary>
/// <param name="Places">All replicasets that send and receive.</param>
/// <param name="Self">The number of the one that gets this fragment.</param>
/// <param name="Inputs">In the order of their numbers.</param>
/// <param name="Output">Null when the rows go to the coordinator.</param>
internal sealed record FragmentExchange(IReadOnlyList<string> Places, int Self, IReadOnlyList<ExchangeInput> Inputs, ExchangeOutput? Output)
{
    public static FragmentExchange Read(ref MsgPackReader reader, CatalogSnapshot catalog)
    {
        string[] places = reader.ReadTexts();
        int self = (int)reader.ReadInt64();
        var inputs = new ExchangeInput[reader.ReadArrayHead()];
        for (int i = 0; i < inputs.Length; i++)
        {
            inputs[i] = ReadInput(ref reader, i, catalog);
        }

        return new FragmentExchange(places, self, inputs, reader.TryReadNil() ? null : ReadOutput(ref reader, catalog));
    }

    public void Write(MsgPackWriter writer)
    {
        writer.WriteTexts(Places);
        writer.WriteInt64(Self);
        writer.WriteList(Inputs, input => WriteInput(writer, input));
        if (Output is not { } output)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteArrayHead(7);
        writer.WriteInt64(output.Outbox);
        Fragment.WriteTypes(output.Types, writer);
        writer.WriteNumbers(output.Key);
        writer.WriteBoolean(output.KeepsNullKeys);
        writer.WriteBinary(MemoryMarshal.AsBytes(output.PlaceOfBucket.AsSpan()));
        writer.WriteInt64(output.MostRows);
        writer.WriteInt64(output.HeldBytes);
    }

    private static void WriteInput(MsgPackWriter writer, ExchangeInput input)
    {
        writer.WriteArrayHead(5);
        writer.WriteInt64(input.Outbox);
        writer.WriteInt64(input.Relation.Rows);
        writer.WriteList(input.Relation.Columns, column => writer.WriteString(column.Name));
        Fragment.WriteTypes([.. input.Relation.Columns.Select(column => column.Type)], writer);
        writer.WriteList(input.Relation.Order, key =>
        {
            writer.WriteArrayHead(2);
            writer.WriteInt64(key.Column);
            writer.WriteBoolean(key.IsDescending);
        });
    }

    private static ExchangeInput ReadInput(ref MsgPackReader reader, int number, CatalogSnapshot catalog)
    {
        reader.ReadArrayHead();
        long outbox = reader.ReadInt64(), rows = reader.ReadInt64();
        string[] names = reader.ReadTexts();
        ExchangedColumn[] columns = [.. names.Zip(Fragment.ReadTypes(ref reader, catalog), (name, type) => new ExchangedColumn(name, type))];
        ExchangeOrder[] order = reader.ReadList(static (ref from) =>
        {
            from.ReadArrayHead();
            return new ExchangeOrder((int)from.ReadInt64(), from.ReadBoolean());
        });
        return new ExchangeInput(outbox, new ExchangedRelation(number, columns, rows) { Order = order });
    }

    private static ExchangeOutput ReadOutput(ref MsgPackReader reader, CatalogSnapshot catalog)
    {
        reader.ReadArrayHead();
        long outbox = reader.ReadInt64();
        SqlType[] types = Fragment.ReadTypes(ref reader, catalog);
        int[] key = reader.ReadNumbers();
        bool keepsNullKeys = reader.ReadBoolean();
        ushort[] places = MemoryMarshal.Cast<byte, ushort>(reader.ReadBinary()).ToArray();
        return new ExchangeOutput(outbox, types, key, keepsNullKeys, places) { MostRows = reader.ReadInt64(), HeldBytes = reader.ReadInt64() };
    }
}
