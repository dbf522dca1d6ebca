using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>Rows kept in memory and counted against the statement's limit.</summary>
internal sealed class KeptRows(ExecutionContext context)
{
    private readonly MemoryAccount account = new(context.Memory);

    public List<Datum[]> Rows { get; } = [];

    /// <summary>Reads a source to its end and keeps its rows.</summary>
    public void ReadAll(RowSource source)
    {
        while (source.MoveNext())
        {
            context.CheckCancelled();
            Add(Take(source));
        }
    }

    /// <summary>The source's current row as an array that nobody changes.</summary>
    public static Datum[] Take(RowSource source) =>
        source.RowsStay && source.Row.Length == source.Width ? source.Row : source.Current.ToArray();

    public void Add(Datum[] row)
    {
        Charge(StatementMemory.SizeOf(row) + 8);
        Rows.Add(row);
    }

    public long Bytes => account.Charged;

    public void Charge(long bytes) => account.Charge(bytes);

    public void Clear()
    {
        Rows.Clear();
        account.ReleaseAll();
    }
}

/// <summary>A compiled sort key.</summary>
internal sealed record SortKeyShape(Evaluator Value, bool Descending, bool NullsFirst);

/// <summary>A row with the values of its sort keys and its place in the input, which makes sorting stable.</summary>
internal readonly record struct SortEntry(Datum[] Row, Datum[] Keys, long Place);

/// <summary>Order of rows by sort keys.</summary>
internal sealed class SortOrder(SortKeyShape[] keys) : IComparer<SortEntry>
{
    public SortKeyShape[] Keys => keys;

    /// <summary>The ascending order of a row's first slots, in which equal rows become neighbours.</summary>
    public static SortOrder OfSlots(int count) =>
        new([.. Enumerable.Range(0, count).Select(slot => new SortKeyShape(new SlotEvaluator(slot), false, false))]);

    public Datum[] KeysOf(Datum[] row, ExecutionContext context)
    {
        var values = new Datum[keys.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = keys[i].Value.Evaluate(row, context);
        }

        return values;
    }

    /// <summary>Order of key values, without the place.</summary>
    public int Compare(Datum[] x, Datum[] y)
    {
        for (int i = 0; i < keys.Length; i++)
        {
            int order = Compare(x[i], y[i], keys[i]);
            if (order != 0)
            {
                return order;
            }
        }

        return 0;
    }

    public static int Compare(in Datum x, in Datum y, SortKeyShape key)
    {
        if (x.IsNull || y.IsNull)
        {
            return x.IsNull && y.IsNull ? 0 : x.IsNull == key.NullsFirst ? -1 : 1;
        }

        int order = x.Kind == DatumKind.Int && y.Kind == DatumKind.Int ? x.AsInt.CompareTo(y.AsInt) : DatumComparer.Compare(x, y);
        return key.Descending ? -order : order;
    }

    public int Compare(SortEntry x, SortEntry y)
    {
        int order = Compare(x.Keys, y.Keys);
        return order != 0 ? order : x.Place.CompareTo(y.Place);
    }
}

/// <summary>Of neighbours with equal keys the first.</summary>
internal sealed class DistinctOnSource(RowSource input, Evaluator[] keys, ExecutionContext context) : RowSource(input.Width)
{
    private Datum[]? last;

    internal override bool RowsStay => input.RowsStay;

    public override bool MoveNext()
    {
        while (input.MoveNext())
        {
            context.CheckCancelled();
            Datum[] values = Array.ConvertAll(keys, key => key.Evaluate(input.Row, context));
            if (last is null || !RowEquality.Instance.Equals(last, values))
            {
                last = values;
                Row = input.Row;
                return true;
            }
        }

        return false;
    }

    internal override void Rescan()
    {
        last = null;
        input.Rescan();
    }

    public override void Dispose() => input.Dispose();
}

/// <summary>Keeps rows as they come, so that running again reads memory. Runs the input anew only when it is not fixed.</summary>
internal sealed class MaterialiseSource(RowSource input, bool isFixed, ExecutionContext context) : RowSource(input.Width)
{
    private readonly KeptRows kept = new(context);
    private int next;
    private bool complete;

    internal override bool RowsStay => true;

    public override bool MoveNext()
    {
        if (next == kept.Rows.Count)
        {
            if (complete || !input.MoveNext())
            {
                complete = true;
                return false;
            }

            context.CheckCancelled();
            kept.Add(KeptRows.Take(input));
        }

        Row = kept.Rows[next++];
        return true;
    }

    internal override void Rescan()
    {
        next = 0;
        if (!isFixed)
        {
            kept.Clear();
            complete = false;
            input.Rescan();
        }
    }

    public override void Dispose()
    {
        kept.Clear();
        input.Dispose();
    }
}
