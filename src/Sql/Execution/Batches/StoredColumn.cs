using System.Numerics;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// The values of any number of rows, in chunks of one batch each. One thread appends all values, either as whole batches or one by one.
/// After that, any thread may read them.
/// </summary>
internal sealed class StoredColumn(DatumKind kind, MemoryAccount account)
{
    private const int BytesOfBits = (8 * Batch.Size) + 256, BytesOfSizes = 4 * Batch.Size, BytesOfValues = 24 * Batch.Size;

    private static readonly int[] AllRows = [.. Enumerable.Range(0, Batch.Size)];

    private readonly List<BatchColumn> chunks = [];

    /// <summary>The scale of the first numeric that was appended singly. Values with another scale need the plain form.</summary>
    private int? scale;

    /// <summary>True when all chunks have the same form and scale. Set by <see cref="Complete"/>.</summary>
    private bool isUniform;

    public DatumKind Kind => kind;

    public int Count { get; private set; }

    public Datum this[int row] => chunks[row / Batch.Size][row % Batch.Size];

    /// <summary>Appends a copy of a batch's column. Only the last batch may be incomplete.</summary>
    public void Add(BatchColumn values, int count)
    {
        Charge(values.Form);
        account.Charge(values.Form == ColumnForm.Values ? StatementMemory.ReferencedBytes(values.Values.AsSpan(0, count)) : 0);
        chunks.Add(new BatchColumn().Gather(values, AllRows.AsSpan(0, count)));
        Count += count;
    }

    public void Add(in Datum value)
    {
        if (value.Kind == DatumKind.Numeric && Decimals.TryDigits(value.AsNumeric, out long digits))
        {
            AddDecimal(digits, value.AsNumeric.Scale);
        }
        else if (value.IsNull)
        {
            OpenChunk().Nulls.Add(Count++ % Batch.Size);
        }
        else
        {
            AddPlain(value);
        }
    }

    /// <summary>Appends the numeric <c>digits / 10^shown</c>.</summary>
    public void AddDecimal(long digits, int shown)
    {
        BatchColumn chunk = OpenChunk();
        if (chunk.Form != ColumnForm.Decimal || (scale ??= shown) != shown)
        {
            AddPlain(Datum.Numeric(new Numeric((Int128)digits, shown)));
            return;
        }

        int at = Count++ % Batch.Size;
        (chunk.Bits[at], chunk.Sizes[at], chunk.Scale) = (digits, shown, shown);
    }

    /// <summary>Call this after the last value was appended.</summary>
    public StoredColumn Complete()
    {
        isUniform = chunks.TrueForAll(chunk => (chunk.Form, chunk.Scale) == (chunks[0].Form, chunks[0].Scale));
        return this;
    }

    /// <summary>The values of the rows with these numbers, as a column of a batch. They must have been appended one by one.</summary>
    public BatchColumn Gather(Batch batch, ReadOnlySpan<long> rows)
    {
        ColumnForm form = isUniform ? chunks[0].Form : ColumnForm.Values;
        BatchColumn result = batch.NewColumn(kind, form);
        result.Scale = form == ColumnForm.Decimal ? chunks[0].Scale : 0;
        int[]? sizes = form == ColumnForm.Decimal ? result.Sizes : null;
        for (int i = 0; i < rows.Length; i++)
        {
            (BatchColumn chunk, int at) = (chunks[(int)rows[i] / Batch.Size], (int)rows[i] % Batch.Size);
            if (form == ColumnForm.Values)
            {
                result.Set(i, chunk[at]);
                continue;
            }

            result.Nulls.Add(i, chunk.Nulls.Has(at));
            result.Bits[i] = chunk.Bits[at];
            sizes?[i] = chunk.Sizes[at];
        }

        return result;
    }

    /// <summary>
    /// True when all values are integers, or numerics with one display scale, and any sum of their digits fits in 64 bits.
    /// </summary>
    public bool HasSmallSums(out int shown)
    {
        shown = chunks[0].Scale;
        if (!isUniform || chunks[0].Form is not (ColumnForm.Bits or ColumnForm.Decimal))
        {
            return false;
        }

        int mostBits = 61 - BitOperations.Log2((uint)Count);
        for (int first = 0; first < Count; first += Batch.Size)
        {
            (BatchColumn chunk, int count) = (chunks[first / Batch.Size], Math.Min(Batch.Size, Count - first));
            if (Decimals.Width(chunk, count) > mostBits || (chunk.Form == ColumnForm.Decimal && !ShowsAllDigits(chunk, count)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>False for NULL. The column must pass <see cref="HasSmallSums"/>.</summary>
    public bool TryGetDigits(int row, out long digits)
    {
        BatchColumn chunk = chunks[row / Batch.Size];
        digits = chunk.Bits[row % Batch.Size];
        return !chunk.Nulls.Has(row % Batch.Size);
    }

    private static bool ShowsAllDigits(BatchColumn chunk, int count)
    {
        int[] shown = chunk.Sizes;
        for (int i = 0; i < count; i++)
        {
            if (shown[i] != chunk.Scale && !chunk.Nulls.Has(i))
            {
                return false;
            }
        }

        return true;
    }

    private void Charge(ColumnForm form) =>
        account.Charge(BytesOfBits + (form == ColumnForm.Values ? BytesOfValues : form == ColumnForm.Bits ? 0 : BytesOfSizes));

    /// <summary>The chunk that takes the next value.</summary>
    private BatchColumn OpenChunk()
    {
        if (Count == chunks.Count * Batch.Size)
        {
            ColumnForm form = kind == DatumKind.Numeric ? ColumnForm.Decimal : BatchColumn.PlainForm(kind);
            Charge(form);
            chunks.Add(new BatchColumn().Begin(kind, form));
            chunks[^1].Scale = scale ?? 0;
        }

        return chunks[^1];
    }

    private void AddPlain(in Datum value)
    {
        BatchColumn chunk = OpenChunk();
        int at = Count++ % Batch.Size;
        if (chunk.Form == ColumnForm.Decimal)
        {
            BatchColumn decimals = chunk;
            chunks[^1] = chunk = new BatchColumn().Begin(kind, ColumnForm.Values);
            for (int i = 0; i < at; i++)
            {
                chunk.Set(i, decimals[i]);
            }

            account.Charge(BytesOfValues - BytesOfSizes + StatementMemory.ReferencedBytes(chunk.Values.AsSpan(0, at)));
        }

        chunk.Set(at, value);
        if (chunk.Form == ColumnForm.Values)
        {
            account.Charge(StatementMemory.ReferencedBytes([value]));
        }
    }
}
