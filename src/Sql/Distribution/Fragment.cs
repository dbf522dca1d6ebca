using System.Buffers;
using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A part of a statement that runs at another instance: a query as SQL text, the values of its parameters, and rows that it joins with.
///
/// On the wire: <c>[sql, [oid of a parameter's type, ...], values, [[oid, ...], [row, ...]], ...]</c>, values being a row as below. Behind them stand the brought rows, relation by relation.
/// A <see cref="FragmentExchange"/> may follow that array.
///
/// Rows are arrays with one element for each value: as columns have it (<see cref="ColumnCodec"/>), but numerics and arrays, which a column limits, as a binary of the type's binary form.
/// </summary>
internal sealed record Fragment(string Sql, SqlType[] Types, Datum[] Values)
{
    /// <summary>True for types whose values can travel.</summary>
    public static bool CanCarry(SqlType type) => (type.Element ?? type).Kind is not (DatumKind.Null or DatumKind.Record);

    /// <summary>In the order of their numbers.</summary>
    public IReadOnlyList<BroughtRows> Brought { get; init; } = [];

    /// <summary>Null when the places send no rows to each other.</summary>
    public FragmentExchange? Exchange { get; init; }

    public byte[] ToBytes()
    {
        var output = new MsgPackWriter(256);
        output.WriteArrayHead(3 + Brought.Count);
        output.WriteString(Sql);
        WriteTypes(Types, output);
        WriteRow(Values, Types, output);
        foreach (BroughtRows relation in Brought)
        {
            output.WriteArrayHead(2);
            WriteTypes(relation.Types, output);
            output.WriteArrayHead(relation.Rows.Count);
            foreach (Datum[] row in relation.Rows)
            {
                WriteRow(row.AsSpan(0, relation.Types.Length), relation.Types, output);
            }
        }

        Exchange?.Write(output);
        return output.ToArray();
    }

    public static Fragment Read(ReadOnlySpan<byte> bytes, CatalogSnapshot catalog)
    {
        var reader = new MsgPackReader(bytes);
        var brought = new BroughtRows[reader.ReadArrayHead() - 3];
        string sql = reader.ReadString();
        SqlType[] types = ReadTypes(ref reader, catalog);
        var values = new Datum[types.Length];
        ReadRow(reader.ReadRaw(), types, values);
        for (int i = 0; i < brought.Length; i++)
        {
            reader.ReadArrayHead();
            SqlType[] columns = ReadTypes(ref reader, catalog);
            var rows = new Datum[reader.ReadArrayHead()][];
            for (int row = 0; row < rows.Length; row++)
            {
                rows[row] = new Datum[columns.Length + 1];
                ReadRow(reader.ReadRaw(), columns, rows[row]);
                rows[row][^1] = Datum.Int(row);
            }

            brought[i] = new BroughtRows(columns, rows);
        }

        return new Fragment(sql, types, values) { Brought = brought, Exchange = reader.AtEnd ? null : FragmentExchange.Read(ref reader, catalog) };
    }

    public static void WriteTypes(SqlType[] types, MsgPackWriter output) => output.WriteList(types, type => output.WriteUInt64(type.Oid));

    public static SqlType[] ReadTypes(ref MsgPackReader reader, CatalogSnapshot catalog) => Array.ConvertAll(
        reader.ReadList(static (ref from) => from.ReadUInt32()),
        oid => catalog.FindType(oid) ?? throw new DbException(SqlStates.InternalError, $"a fragment has a value of the unknown type {oid}"));

    /// <summary>Throws 54000 as soon as the row is too long for a message, so that it cannot exhaust the memory.</summary>
    public static void WriteRow(ReadOnlySpan<Datum> row, ReadOnlySpan<SqlType> types, MsgPackWriter output)
    {
        const int MostBytes = 256 << 20;
        int start = output.Length;
        output.WriteArrayHead(types.Length);
        for (int i = 0; i < types.Length; i++)
        {
            if (output.Length - start > MostBytes)
            {
                throw new DbException(
                    SqlStates.ProgramLimitExceeded, $"a row is too long for a message between replicasets (at most {MostBytes} bytes)",
                    hint: "use fewer large values in one row of the result, or in the statement's conditions");
            }

            if (!IsBinary(types[i]))
            {
                ColumnCodec.For(types[i]).WriteExact(row[i], output);
            }
            else if (row[i].IsNull)
            {
                output.WriteNil();
            }
            else
            {
                var binary = new ArrayBufferWriter<byte>();
                TypeCodec.For(NarrowIntegers.Wide(types[i])).WriteBinary(row[i], binary, TypeContext.Default);
                output.WriteBinary(binary.WrittenSpan);
            }
        }
    }

    public static void ReadRow(ReadOnlySpan<byte> bytes, ReadOnlySpan<SqlType> types, Span<Datum> row)
    {
        var reader = new MsgPackReader(bytes);
        ReadRow(ref reader, types, row);
    }

    public static void ReadRow(ref MsgPackReader reader, scoped ReadOnlySpan<SqlType> types, scoped Span<Datum> row)
    {
        reader.ReadArrayHead();
        for (int i = 0; i < types.Length; i++)
        {
            row[i] = ReadValue(ref reader, types[i]);
        }
    }

    /// <summary>A sum comes as bigint or as numeric, by the width that the other instance knows of the column.</summary>
    private static Datum ReadValue(ref MsgPackReader reader, SqlType type)
    {
        if ((!IsBinary(type) && type != SqlType.Int8) || reader.PeekKind() != MsgPackKind.Binary)
        {
            return reader.TryReadNil() ? Datum.Null : ColumnCodec.For(type).Read(ref reader);
        }

        return type == SqlType.Int8
            ? Datum.Int(TypeCodec.For(SqlType.Numeric).ParseBinary(reader.ReadBinary(), TypeContext.Default).AsNumeric.ToInt64())
            : TypeCodec.For(type).ParseBinary(reader.ReadBinary(), TypeContext.Default);
    }

    /// <summary>The binary form of an enum is its label, which may be another one at the other side.</summary>
    private static bool IsBinary(SqlType type) => type.Kind is DatumKind.Numeric or DatumKind.Array && !type.IsUserDefined;
}
