using System.Buffers;
using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Text: <c>(1,"a b",,"")</c>. Binary: the number of fields, then oid, length (-1 for NULL) and bytes of each.</summary>
internal sealed class CompositeCodec(CompositeType owner) : TypeCodec(owner.Type)
{
    public override Datum ParseText(string text, TypeContext context)
    {
        var reader = new FieldReader(text, "record");
        var row = new Datum[owner.Fields.Count];
        reader.Expect("(");
        for (int i = 0; i < row.Length; i++)
        {
            if (i > 0)
            {
                reader.Expect(",");
            }

            ColumnDef field = owner.Fields[i];
            row[i] = reader.ReadField(",)") is { } written ? Fit(field, For(field.Type).ParseText(written, field.TypeModifier, context)) : Datum.Null;
        }

        reader.Expect(")");
        reader.ExpectEnd();
        return owner.Make(row);
    }

    public override string ToText(in Datum value, TypeContext context) => For(SqlType.Record).ToText(value, context);

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        var row = new Datum[owner.Fields.Count];
        if (TakeInt(ref bytes) is var count && count != row.Length)
        {
            throw new DbException(SqlStates.DatatypeMismatch, $"wrong number of columns: {count}, expected {row.Length}");
        }

        for (int i = 0; i < row.Length; i++)
        {
            ColumnDef field = owner.Fields[i];
            if ((uint)TakeInt(ref bytes) is var oid && oid != field.Type.Oid && oid != field.DeclaredType.Oid)
            {
                throw new DbException(SqlStates.DatatypeMismatch, $"binary data has type {oid} instead of expected {field.DeclaredType.Oid} ({field.DeclaredType.DisplayName}) in record column {i + 1}");
            }

            int length = TakeInt(ref bytes);
            if (length < -1 || length > bytes.Length)
            {
                throw BadBinary("insufficient data");
            }

            row[i] = length < 0 ? Datum.Null : Fit(field, For(field.Type).ParseBinary(bytes[..length], context));
            bytes = bytes[Math.Max(length, 0)..];
        }

        return bytes.IsEmpty ? owner.Make(row) : throw BadBinary("improper size of data");
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        Datum[] row = value.AsRecord;
        var bytes = new ArrayBufferWriter<byte>();
        ArrayCodec.WriteInt(output, owner.Fields.Count);
        for (int i = 0; i < owner.Fields.Count; i++)
        {
            ColumnDef field = owner.Fields[i];
            ArrayCodec.WriteInt(output, (int)field.DeclaredType.Oid);
            if (i >= row.Length || row[i].IsNull)
            {
                ArrayCodec.WriteInt(output, -1);
                continue;
            }

            bytes.ResetWrittenCount();
            For(field.Type).WriteBinary(row[i], bytes, context);
            ArrayCodec.WriteInt(output, bytes.WrittenCount);
            output.Write(bytes.WrittenSpan);
        }
    }

    private static Datum Fit(ColumnDef field, in Datum value) => CastTable.ApplyModifier(field.Type, field.TypeModifier, value, isExplicit: false);

    private int TakeInt(ref ReadOnlySpan<byte> bytes)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(bytes, out int value))
        {
            throw BadBinary("insufficient data");
        }

        bytes = bytes[4..];
        return value;
    }
}
