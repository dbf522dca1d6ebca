using System.Runtime.InteropServices;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>A table, or rows of another node, that a pipeline reads or joins.</summary>
/// <param name="fields">Of a table: those that the plan reads, in order. Null for rows of a node.</param>
internal sealed class BatchInput(int[]? fields)
{
    /// <summary>The reference that an outer join gives to a row without a partner.</summary>
    public long Missing => fields is null ? -1 : RowFields.NoRow;

    /// <summary>The first field behind one that the plan reads; there is such.</summary>
    public int NextRead(int field)
    {
        int at = fields.AsSpan().BinarySearch(field + 1);
        return fields![at < 0 ? ~at : at];
    }
}

/// <summary>
/// Up to <see cref="Size"/> rows. A row is a reference into each input: the address of a stored row, or the number of a kept one.
///
/// Nothing is decoded or copied before it is asked for. A filter or a join only says which rows of its input batch go on, and
/// what is known of those is taken over when somebody wants it. All that a batch gives is valid until it begins anew.
/// </summary>
internal sealed class Batch
{
    public const int Size = 512;

    /// <summary>Stand in the place of a field's number.</summary>
    private const int References = -1, Values = -2;

    private readonly List<Known> known = [];
    private readonly List<object> rented = [];
    private Batch? parent;

    public BatchWorker Worker { get; private set; } = null!;

    public int Count { get; set; }

    /// <summary>For each row its number in the parent.</summary>
    public int[] Picks { get; } = new int[Size];

    public RowMask All => RowMask.First(Count);

    public static void Gather<T>(ReadOnlySpan<T> from, ReadOnlySpan<int> rows, Span<T> to)
    {
        to = to[..rows.Length];
        for (int i = 0; i < rows.Length; i++)
        {
            to[i] = from[rows[i]];
        }
    }

    /// <summary>Begins anew, without rows, and gives back what it has rented.</summary>
    public Batch Begin(BatchWorker worker, Batch? parent = null)
    {
        foreach (object buffer in rented)
        {
            (buffer as Batch)?.Begin(worker);
            worker.Buffers.Return(buffer);
        }

        Forget();
        (Worker, this.parent) = (worker, parent);
        return this;
    }

    /// <summary>Lets go of everything, and gives nothing back.</summary>
    public void Forget()
    {
        known.Clear();
        rented.Clear();
        (Worker, parent, Count) = (null!, null, 0);
    }

    /// <summary>Room for the references into an input that this batch brings in.</summary>
    public long[] Add(BatchInput input) => Note(input, References, NewNumbers(), 0);

    /// <summary>The references into an input.</summary>
    public long[] RowsOf(BatchInput input) => (long[])Inherit(input, References)!.Value.Buffer;

    /// <summary>Some of the rows, as a batch of their own.</summary>
    public Batch Pick(RowMask rows)
    {
        if (rows.Count == Count)
        {
            return this;
        }

        Batch picked = Keep(Worker.Buffers.RentBatch()).Begin(Worker, this);
        picked.Count = rows.ListRows(picked.Picks);
        return picked;
    }

    /// <summary>Some of the rows, together with the numbers that belong to them.</summary>
    /// <param name="picked">Gets the numbers of those rows. It may be the same memory as <paramref name="numbers"/>.</param>
    public Batch Pick(RowMask rows, ReadOnlySpan<int> numbers, Span<int> picked)
    {
        Batch some = Pick(rows);
        if (some == this)
        {
            numbers[..Count].CopyTo(picked);
        }
        else
        {
            Gather(numbers, some.Picks.AsSpan(0, some.Count), picked);
        }

        return some;
    }

    /// <summary>The values of an expression; computed once.</summary>
    public BatchColumn Column(BatchExpression expression) => expression is ConstantExpression
        ? expression.Evaluate(this)
        : (BatchColumn?)Inherit(expression, Values)?.Buffer ?? Note(expression, Values, expression.Evaluate(this), 0);

    public BatchColumn NewColumn(DatumKind kind, ColumnForm form) => Keep(Worker.Buffers.RentColumn()).Begin(kind, form);

    public BatchColumn NewColumn(DatumKind kind) => NewColumn(kind, BatchColumn.PlainForm(kind));

    public long[] NewNumbers() => Keep(Worker.Buffers.RentNumbers());

    /// <summary>The addresses of one field of a table's rows.</summary>
    public ReadOnlySpan<long> Field(BatchInput table, int field, MissingValue? missing)
    {
        int nearest = Nearest(table, field);
        if (nearest < 0)
        {
            long[] first = NewNumbers();
            Note(table, nearest = 0, first, RowFields.Begin(RowsOf(table).AsSpan(0, Count), first, field));
        }

        Known from = Inherit(table, nearest)!.Value;
        long[] at = (long[])from.Buffer;
        if (field >= from.FewestFields)
        {
            RowFields.Find(RowsOf(table).AsSpan(0, Count), field, missing, at = NewNumbers());
            return at.AsSpan(0, Count);
        }

        // the way leads over fields that will be asked for too
        while (nearest < field)
        {
            int next = table.NextRead(nearest);
            long[] further = NewNumbers();
            RowFields.Step(at.AsSpan(0, Count), next - nearest, further);
            at = Note(table, nearest = next, further, from.FewestFields);
        }

        return at.AsSpan(0, Count);
    }

    /// <summary>The last field up to this one whose addresses are known; -1 for none.</summary>
    private int Nearest(BatchInput table, int field)
    {
        int nearest = parent?.Nearest(table, field) ?? -1;
        foreach (ref readonly Known one in CollectionsMarshal.AsSpan(known))
        {
            nearest = one.Of == table && one.Field <= field ? Math.Max(nearest, one.Field) : nearest;
        }

        return nearest;
    }

    private Known? Inherit(object of, int field)
    {
        foreach (ref readonly Known one in CollectionsMarshal.AsSpan(known))
        {
            if (one.Of == of && one.Field == field)
            {
                return one;
            }
        }

        if (parent?.Inherit(of, field) is not { } above)
        {
            return null;
        }

        ReadOnlySpan<int> picks = Picks.AsSpan(0, Count);
        if (above.Buffer is BatchColumn column)
        {
            Note(of, field, Keep(Worker.Buffers.RentColumn()).Gather(column, picks), 0);
        }
        else
        {
            Gather<long>((long[])above.Buffer, picks, Note(of, field, NewNumbers(), above.FewestFields));
        }

        return known[^1];
    }

    private T Note<T>(object of, int field, T buffer, int fewestFields)
        where T : class
    {
        known.Add(new Known(of, field, buffer, fewestFields));
        return buffer;
    }

    private T Keep<T>(T buffer)
        where T : class
    {
        rented.Add(buffer);
        return buffer;
    }

    /// <param name="Of">An input, or an expression.</param>
    /// <param name="FewestFields">With addresses of a field: no row has fewer.</param>
    private readonly record struct Known(object Of, int Field, object Buffer, int FewestFields);
}
