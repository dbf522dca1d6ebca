using Picodata.Core;

namespace Picodata.Sql;

/// <summary>What a sample says of a column. The sorted values are its histogram. Shares are of all rows, from 0 to 1. Immutable.</summary>
internal sealed class ColumnStatistics
{
    private readonly Datum[] values;
    private readonly double sampled;

    /// <param name="sample">Values of different rows, NULLs too; not empty.</param>
    /// <param name="rows">Rows of the table.</param>
    public ColumnStatistics(List<Datum> sample, long rows)
    {
        sampled = sample.Count;
        values = [.. sample.Where(value => !value.IsNull)];
        Array.Sort(values, DatumComparer.Instance);
        int different = 0, once = 0, most = 0;
        for (int start = 0, end = 1; start < values.Length; end++)
        {
            if (end == values.Length || !DatumComparer.Equal(values[start], values[end]))
            {
                different++;
                once += end - start == 1 ? 1 : 0;
                most = Math.Max(most, end - start);
                start = end;
            }
        }

        // the estimator of Haas and Stokes: values that were seen once stand for those that were not seen
        double unseen = 1 - Math.Min(1, sampled / rows);
        Distinct = different == 0 ? 1 : different / (1 - (unseen * once / values.Length));
        UsualValue = Math.Min(1 / Distinct, Math.Max(0.5, values.Length - most) / sampled / Math.Max(1, Distinct - 1));
    }

    /// <summary>Different values in the table, at least 1.</summary>
    public double Distinct { get; }

    public double NotNull => values.Length / sampled;

    /// <summary>Share of a value that is not known yet. Who asks a column with one dominant value mostly wants another one.</summary>
    public double UsualValue { get; }

    /// <summary>The least share that the sample can tell.</summary>
    public double Resolution => 0.5 / sampled;

    /// <summary>Share of the rows for which <c>column op value</c> holds. The value is of the column's kind and not NULL.</summary>
    public double ShareOf(ComparisonOperator op, Datum value)
    {
        int below = CountBelow(value, orEqual: false), upTo = CountBelow(value, orEqual: true);
        int count = op switch
        {
            ComparisonOperator.Equal => upTo - below,
            ComparisonOperator.NotEqual => values.Length - (upTo - below),
            ComparisonOperator.Less => below,
            ComparisonOperator.LessOrEqual => upTo,
            ComparisonOperator.Greater => values.Length - upTo,
            _ => values.Length - below,
        };
        return op == ComparisonOperator.Equal && count < 3 ? Math.Min(UsualValue, 2 / sampled) : Math.Max(Resolution, count / sampled);
    }

    /// <summary>Share of the rows that pass a test, which is put to some hundred values.</summary>
    public double ShareOf(Func<Datum, bool> test)
    {
        int step = 1 + (values.Length / 256);
        return Math.Min(1, Math.Max(0.5, values.Where((value, i) => i % step == 0 && test(value)).Count()) * step / sampled);
    }

    private int CountBelow(Datum value, bool orEqual)
    {
        int low = 0, high = values.Length;
        while (low < high)
        {
            int middle = (low + high) / 2, order = DatumComparer.Compare(values[middle], value);
            (low, high) = order < 0 || (orEqual && order == 0) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
