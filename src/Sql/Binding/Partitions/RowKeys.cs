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
/// 2. The row id that <c>ctid</c> shows has the holder's number above the bits of the holder's own row id.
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
        return Call("row_key", SqlType.Bytea, [leaf, .. primary.Parts.Select(part => range.ValueOf(part.Ordinal))], (values, _) =>
        {
            Span<byte> oid = stackalloc byte[OidBytes];
            BinaryPrimitives.WriteUInt32BigEndian(oid, (uint)values[0].AsInt);
            var key = new MsgPackWriter(32);
            key.WriteRaw(oid);
            key.WriteArrayHead(codecs.Length);
            for (int i = 0; i < codecs.Length; i++)
            {
                codecs[i].WriteExact(values[i + 1], key);
            }

            return Datum.Bytes(key.ToArray());
        });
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

    /// <summary>The ordinal of a holder's primary key if that is one integer; else -1.</summary>
    public static int IdOrdinal(Partition holder) =>
        holder.Table.PrimaryIndex!.Parts is [var only] && holder.Table.Columns[only.Ordinal].Type.Kind == DatumKind.Int ? only.Ordinal : -1;

    /// <summary>Computes the row id over a range of a holder.</summary>
    public static BoundExpression IdOf(Partition holder, BoundRange range)
    {
        BoundExpression own = range.ValueOf(holder.Table.PrimaryIndex!.Parts[0].Ordinal);
        return holder.IsLeaf ? Call("row_id", SqlType.Int8, [own], (values, _) => IdOf(holder, values[0])) : own;
    }

    public static bool FitsId(Datum key) => !key.IsNull && key.AsInt >> IdBits == 0;

    /// <summary>Returns the row id of a row with this primary key; 0A000 if the key does not fit into one.</summary>
    public static Datum IdOf(Partition holder, Datum key) => !holder.IsLeaf ? key
        : IdOrdinal(holder) >= 0 && FitsId(key) ? Datum.Int(FirstId(holder) + key.AsInt)
        : throw new DbException(
            SqlStates.FeatureNotSupported,
            $"ctid is not supported for rows of partition \"{holder.Table.Name}\": its primary key is not one small integer",
            hint: "Use the columns of the primary key.");

    /// <summary>The condition on a holder's primary key that follows when the row id has a value.</summary>
    public static IEnumerable<BoundExpression> IdEquals(Partition holder, BoundRange range, BoundExpression id) =>
        IdOrdinal(holder) is >= 0 and var ordinal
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
