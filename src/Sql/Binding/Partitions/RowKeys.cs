using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// The values that tell the rows of a routed table apart, although its leaves may have different primary keys and equal row ids.
///
/// 1. A row key (<see cref="ReachedTables.RowKeyColumn"/>) is the oid of the row's leaf, followed by its primary key in the holder.
/// 2. The row id that <c>ctid</c> shows has the holder's number above the bits of the holder's own row id. If a holder has a
///    primary key instead, <c>ctid</c> is made of the row key.
/// </summary>
internal static class RowKeys
{
    private const int OidBytes = sizeof(uint);

    /// <summary>Of the 47 bits that <c>ctid</c> has for positive values, 13 are left for the holder's number.</summary>
    private const int IdBits = 34;

    public static Partition LeafOf(Partition any, byte[] rowKey) => any.Catalog.PartitionOf(BinaryPrimitives.ReadUInt32BigEndian(rowKey))!;

    public static ReadOnlySpan<byte> PrimaryKeyOf(byte[] rowKey) => rowKey.AsSpan(OidBytes);

    /// <summary>Computes the row key over a range of a holder.</summary>
    public static BoundCall Of(Partition holder, BoundRange range)
    {
        TableIndex primary = holder.Table.PrimaryIndex!;
        ColumnCodec[] codecs = TableCodecs.OfKey(holder.Table, primary);
        BoundExpression leaf = holder.IsLeaf ? new BoundConstant(Datum.Int(holder.Table.Oid), SqlType.Oid_) : holder.Router.TableOid(range);
        return Call(
            "row_key", SqlType.Bytea, [leaf, .. primary.Parts.Select(part => range.ValueOf(part.Ordinal))],
            (values, _) => Of((uint)values[0].AsInt, codecs, values[1..]));
    }

    public static Datum Of(uint leaf, ColumnCodec[] codecs, ReadOnlySpan<Datum> primaryKey)
    {
        Span<byte> oid = stackalloc byte[OidBytes];
        BinaryPrimitives.WriteUInt32BigEndian(oid, leaf);
        var key = new MsgPackWriter(32);
        key.WriteRaw(oid);
        key.WriteArrayHead(codecs.Length);
        for (int i = 0; i < codecs.Length; i++)
        {
            codecs[i].WriteExact(primaryKey[i], key);
        }

        return Datum.Bytes(key.ToArray());
    }

    /// <summary>The conditions on a holder's primary key that follow when the row key has a value.</summary>
    public static IEnumerable<BoundExpression> KeyEquals(Partition holder, BoundRange range, BoundExpression rowKey)
    {
        TableIndex primary = holder.Table.PrimaryIndex!;
        ColumnCodec[] codecs = TableCodecs.OfKey(holder.Table, primary);
        return primary.Parts.Select((part, place) => new BoundComparison(
            ComparisonOperator.Equal, range.ValueOf(part.Ordinal),
            Call("key_part", range.Columns[part.Ordinal].Type, [rowKey], (values, _) => Part(values[0].AsBytes, place))));

        Datum Part(byte[] key, int place)
        {
            if (key.Length <= OidBytes || holder.Catalog.PartitionOf(BinaryPrimitives.ReadUInt32BigEndian(key))?.Holder != holder)
            {
                return Datum.Null;
            }

            var reader = new MsgPackReader(new TupleReader(PrimaryKeyOf(key)).Raw(place));
            return codecs[place].Read(ref reader);
        }
    }

    /// <summary>True for a routed table without a primary key, of which a partition has one.</summary>
    public static bool LacksRowIds(TableDef table) =>
        table.IsRouted && IdOrdinal(table) >= 0 && table.Partition!.Holders.Any(holder => IdOrdinal(holder) < 0);

    /// <summary>The ordinal of a table's hidden row id; -1 if it has a primary key.</summary>
    public static int IdOrdinal(TableDef table) =>
        table.PrimaryIndex!.Parts[0].Ordinal is var first && table.Columns[first].IsHidden ? first : -1;

    /// <summary>Computes the row id over a range of a holder. It is NULL in a holder with a primary key.</summary>
    public static BoundExpression IdOf(Partition holder, BoundRange range) => IdOrdinal(holder.Table) switch
    {
        < 0 => BoundConstant.NullOf(SqlType.Int8),
        var own when holder.IsLeaf => Call("row_id", SqlType.Int8, [range.ValueOf(own)], (values, _) => IdOf(holder, values[0])),
        var own => range.ValueOf(own),
    };

    public static bool FitsId(Datum key) => !key.IsNull && key.AsInt >> IdBits == 0;

    /// <summary>Returns the row id of a row with this id in its holder; 0A000 if that is too large.</summary>
    public static Datum IdOf(Partition holder, Datum key) => !holder.IsLeaf ? key
        : FitsId(key) ? Datum.Int(FirstId(holder) + key.AsInt)
        : throw new DbException(
            SqlStates.FeatureNotSupported, $"ctid is not supported for partition \"{holder.Table.Name}\": it has had too many rows",
            hint: "Give the partition a primary key.");

    /// <summary>The condition on a holder's primary key that follows when the row id has a value.</summary>
    public static IEnumerable<BoundExpression> IdEquals(Partition holder, BoundRange range, BoundExpression id) =>
        IdOrdinal(holder.Table) is >= 0 and var ordinal
            ? [new BoundComparison(ComparisonOperator.Equal, range.ValueOf(ordinal), Call("own_id", SqlType.Int8, [id], (values, _) =>
                Datum.Int(unchecked(values[0].AsInt - FirstId(holder)))))]
            : [];

    private static long FirstId(Partition holder) => (long)holder.Number << IdBits;

    private static BoundCall Call(string name, SqlType result, BoundExpression[] arguments, ScalarBody body)
    {
        var function = new ResolvedFunction
        {
            Definition = new FunctionDef { Name = name, Parameters = [SqlType.Any], Result = result },
            ArgumentTypes = [.. arguments.Select(argument => argument.Type)],
            ResultType = result,
            Body = body,
        };
        return new BoundCall(function, arguments, result);
    }
}
