using System.Text;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>How a <see cref="BatchColumn"/> holds its values.</summary>
internal enum ColumnForm : byte
{
    /// <summary>In <c>Bits</c>, as a datum does. Integers, booleans, dates, times and timestamps never have another form.</summary>
    Bits,

    /// <summary>Numerics: <c>Bits</c> / 10^<c>Scale</c>, shown with <c>Sizes</c> digits behind the point.</summary>
    Decimal,

    /// <summary>Texts, where they are stored: <c>Sizes</c> bytes at the address <c>Bits</c>.</summary>
    Utf8,

    /// <summary>Anything, in <c>Values</c>.</summary>
    Values,
}

/// <summary>The values of one expression for the rows of a batch. Whoever is given one does not change it.</summary>
internal sealed class BatchColumn
{
    /// <summary>Bits behind the batch's last row mean nothing.</summary>
    public RowMask Nulls;

    private Datum[]? values;
    private bool hasValues;

    public ColumnForm Form { get; private set; }

    public DatumKind Kind { get; private set; }

    public int Scale { get; set; }

    /// <summary>The bytes of a text that is the same in all rows; else null.</summary>
    public byte[]? ConstantText { get; set; }

    public long[] Bits { get; } = new long[Batch.Size];

    public int[] Sizes => field ??= new int[Batch.Size];

    public Datum[] Values => values ??= new Datum[Batch.Size];

    public Datum this[int row] => Nulls.Has(row) ? default : Form switch
    {
        ColumnForm.Bits => OfBits(Kind, Bits[row]),
        ColumnForm.Decimal => Datum.Numeric(Decimals.ToNumeric(Bits[row], Scale, Sizes[row])),
        ColumnForm.Utf8 => Datum.Text(Encoding.UTF8.GetString(Text(row))),
        _ => values![row],
    };

    /// <summary>The form that can hold every value of a kind.</summary>
    public static ColumnForm PlainForm(DatumKind kind) =>
        kind is DatumKind.Int or DatumKind.Bool or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp ? ColumnForm.Bits : ColumnForm.Values;

    public ReadOnlySpan<byte> Text(int row) => RowFields.Text(Bits[row], Sizes[row]);

    /// <summary>Begins anew, without NULLs.</summary>
    public BatchColumn Begin(DatumKind kind, ColumnForm form)
    {
        (Kind, Form, Scale, Nulls, ConstantText) = (kind, form, 0, default, null);
        hasValues |= form == ColumnForm.Values;
        return this;
    }

    /// <summary>In the plain form; once for each row.</summary>
    public void Set(int row, in Datum value)
    {
        Nulls.Add(row, value.IsNull);
        if (Form == ColumnForm.Bits)
        {
            Bits[row] = value.AsInt;
        }
        else
        {
            Values[row] = value;
        }
    }

    /// <summary>Becomes some rows of another column.</summary>
    public BatchColumn Gather(BatchColumn from, ReadOnlySpan<int> rows)
    {
        Begin(from.Kind, from.Form).Scale = from.Scale;
        if (Form == ColumnForm.Values)
        {
            Batch.Gather<Datum>(from.Values, rows, Values);
        }
        else
        {
            Batch.Gather<long>(from.Bits, rows, Bits);
        }

        if (Form is ColumnForm.Decimal or ColumnForm.Utf8)
        {
            Batch.Gather<int>(from.Sizes, rows, Sizes);
        }

        for (int i = from.Nulls.IsEmpty ? rows.Length : 0; i < rows.Length; i++)
        {
            Nulls.Add(i, from.Nulls.Has(rows[i]));
        }

        return this;
    }

    /// <summary>Lets go of the values, before it waits for another statement.</summary>
    public void Forget()
    {
        if (hasValues)
        {
            values?.AsSpan().Clear();
        }

        (hasValues, ConstantText) = (false, null);
    }

    private static Datum OfBits(DatumKind kind, long bits) => kind switch
    {
        DatumKind.Int => Datum.Int(bits),
        DatumKind.Date => Datum.Date((int)bits),
        DatumKind.Timestamp => Datum.Timestamp(bits),
        DatumKind.Time => Datum.Time(bits),
        _ => Datum.Bool(bits != 0),
    };
}
