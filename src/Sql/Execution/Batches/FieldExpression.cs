using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>A column of a table. A batch with an unusual value is decoded by the column's codec.</summary>
internal sealed class FieldExpression(BatchInput table, ColumnDef column) : BatchExpression(column.Type.Kind, new BatchTraits(CanFail: column.IsForeign))
{
    private const long UnixMicros = Calendar.UnixDays * Calendar.MicrosPerDay;

    private readonly ColumnCodec codec = TableCodecs.Of(column);
    private readonly int field = column.Ordinal;
    private readonly MissingValue? missing = column.Missing;

    public override ColumnForm KeyForm => codec is TextColumn ? ColumnForm.Utf8 : base.KeyForm;

    public bool IsJsonb => codec is JsonbColumn;

    /// <summary>The address of the stored value of each row.</summary>
    public ReadOnlySpan<long> Addresses(Batch batch) => batch.Field(table, field, missing);

    public override BatchColumn Evaluate(Batch batch)
    {
        ReadOnlySpan<long> fields = Addresses(batch);
        BatchColumn values = batch.NewColumn(Kind, codec is NumericColumn ? ColumnForm.Decimal : KeyForm);
        bool isDone = codec switch
        {
            IntColumn or TimeColumn => RowFields.TryIntegers(fields, values.Bits, values.Nulls.Words),
            TextColumn => RowFields.TryStrings(fields, values.Bits, values.Sizes, values.Nulls.Words),
            NumericColumn => RowFields.TryDecimals(fields, values.Bits, values.Sizes, values.Nulls.Words) && Decimals.TryAlign(values, fields.Length),
            MomentColumn => RowFields.TryMoments(fields, values.Bits, values.Nulls.Words) && TryShift(values.Bits.AsSpan(0, fields.Length)),
            _ => false,
        };
        if (isDone)
        {
            return values;
        }

        values.Begin(Kind, BatchColumn.PlainForm(Kind));
        for (int i = 0; i < fields.Length; i++)
        {
            var reader = new MsgPackReader(RowFields.Bytes(fields[i]));
            values.Set(i, codec.Read(ref reader));
        }

        return values;
    }

    /// <summary>From microseconds since 1970 to what a datum holds. False for a moment before the first that SQL has.</summary>
    private bool TryShift(Span<long> moments)
    {
        long early = 0;
        bool isDate = Kind == DatumKind.Date;
        foreach (ref long moment in moments)
        {
            long sinceFirst = moment - UnixMicros - Calendar.MinTimestamp;
            early |= sinceFirst;
            moment = isDate ? (long)((ulong)sinceFirst / Calendar.MicrosPerDay) + (Calendar.MinTimestamp / Calendar.MicrosPerDay) : moment - UnixMicros;
        }

        return early >= 0;
    }
}
