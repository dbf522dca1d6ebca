using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// The system column <c>xmin</c>, which ORMs compare to find out whether a row has changed since they read it.
/// Rows do not store the transaction that wrote them, so this is a 32-bit hash of the row's values: the same on every instance and after a restore.
/// </summary>
internal static class RowVersion
{
    public const string Column = "xmin";

    private static readonly FunctionDef Definition = new() { Name = Column, Parameters = [SqlType.Any], Result = SqlType.Xid, IsStrict = false };

    /// <summary>The system column of the range of a table or of a catalog; null for any other range.</summary>
    public static BoundCall? ColumnOf(BoundRange range, CatalogSnapshot catalog)
    {
        bool isCatalog = range.Columns is [var first, ..]
            && catalog.FindRelation(first.TableOid) is VirtualTableDef { SchemaOid: CatalogOids.PgCatalog, IsShownAsView: false };
        if (range.Table is null && !isCatalog)
        {
            return null;
        }

        int[] ordinals = [.. Enumerable.Range(0, range.Columns.Count).Where(i => !range.Columns[i].IsHidden)];
        BoundExpression[] values = [.. ordinals.Select(range.ValueOf)];
        TypeCodec[] codecs = [.. values.Select(value => TypeCodec.For(NarrowIntegers.Wide(value.Type)))];
        var function = new ResolvedFunction
        {
            Definition = Definition,
            ArgumentTypes = [.. values.Select(value => value.Type)],
            ResultType = SqlType.Xid,
            Body = (row, _) => Datum.Int(Hash(ordinals, codecs, row)),
        };
        return new BoundCall(function, values, SqlType.Xid);
    }

    /// <summary>Binary forms depend on no setting of a session. NULLs are left out, so that a new empty column changes nothing.</summary>
    private static uint Hash(int[] ordinals, TypeCodec[] codecs, ReadOnlySpan<Datum> row)
    {
        var bytes = new ArrayBufferWriter<byte>();
        for (int i = 0; i < row.Length; i++)
        {
            if (!row[i].IsNull)
            {
                codecs[i].WriteBinary(row[i], bytes, TypeContext.Default);
                BinaryPrimitives.WriteInt64BigEndian(bytes.GetSpan(sizeof(long)), ((long)ordinals[i] << 32) | (uint)bytes.WrittenCount);
                bytes.Advance(sizeof(long));
            }
        }

        // Npgsql takes 0 for a version that was never read.
        return Math.Max(BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(bytes.WrittenSpan)), 1);
    }
}
