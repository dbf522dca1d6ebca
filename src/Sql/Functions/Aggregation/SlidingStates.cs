using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>A state that can lose its oldest row again: a window frame that moves costs its rows once, not once for each row that it is for.</summary>
public abstract class SlidingState : AggregateState
{
    /// <summary>Takes the oldest row back that is still counted.</summary>
    public abstract void Retract(ReadOnlySpan<Datum> arguments);
}

internal sealed class SlidingCount : SlidingState
{
    private long count;

    public override void Accumulate(ReadOnlySpan<Datum> arguments) => count++;

    public override void Retract(ReadOnlySpan<Datum> arguments) => count--;

    public override Datum Finish() => Datum.Int(count);
}

/// <summary>Sum or average of integers.</summary>
/// <param name="finish">Makes the result of the sum and the number of rows, which is not 0.</param>
internal sealed class SlidingIntegers(Func<Int128, long, Datum> finish) : SlidingState
{
    private Int128 sum;
    private long count;

    public override void Accumulate(ReadOnlySpan<Datum> arguments)
    {
        sum += arguments[0].AsInt;
        count++;
    }

    public override void Retract(ReadOnlySpan<Datum> arguments)
    {
        sum -= arguments[0].AsInt;
        count--;
    }

    public override Datum Finish() => count == 0 ? Datum.Null : finish(sum, count);
}

/// <summary>Sum or average of numerics: exact, with as many digits behind the point as the rows that are counted have at most.</summary>
internal sealed class SlidingNumerics(bool isAverage) : SlidingState
{
    private readonly SortedDictionary<int, long> scales = [];
    private Numeric sum = Numeric.Zero;
    private long count;

    /// <summary>Rows with each of the infinities. NaN, which is their sum, counts as both.</summary>
    private long above, below;

    public override void Accumulate(ReadOnlySpan<Datum> arguments) => Count(arguments[0].AsNumeric, 1);

    public override void Retract(ReadOnlySpan<Datum> arguments) => Count(arguments[0].AsNumeric, -1);

    public override Datum Finish()
    {
        if (count == 0)
        {
            return Datum.Null;
        }

        Numeric shown = above > 0 ? (below > 0 ? Numeric.NaN : Numeric.Infinity) : below > 0 ? Numeric.NegativeInfinity : sum.Round(scales.Count == 0 ? 0 : scales.Last().Key);
        return Datum.Numeric(isAverage ? shown / Numeric.FromInt64(count) : shown);
    }

    private void Count(Numeric value, int by)
    {
        count += by;
        if (!value.IsFinite)
        {
            above += value.Sign > 0 ? by : 0;
            below += value.Sign < 0 || value.IsNaN ? by : 0;
            return;
        }

        sum = by > 0 ? sum + value : sum - value;
        long left = scales.GetValueOrDefault(value.Scale) + by;
        if (left == 0)
        {
            scales.Remove(value.Scale);
        }
        else
        {
            scales[value.Scale] = left;
        }
    }
}

/// <summary>min and max: of the rows that are counted those that can still become the result, in their order.</summary>
/// <param name="compare">Positive when the first is to be preferred.</param>
internal sealed class SlidingExtreme(Func<Datum, Datum, int> compare) : SlidingState
{
    private readonly LinkedList<(long Place, Datum Value)> candidates = [];
    private long next, oldest;

    public override void Accumulate(ReadOnlySpan<Datum> arguments)
    {
        Datum value = arguments[0];
        while (candidates.Last is { } last && compare(value, last.Value.Value) > 0)
        {
            candidates.RemoveLast();
        }

        candidates.AddLast((next++, value));
    }

    public override void Retract(ReadOnlySpan<Datum> arguments)
    {
        if (candidates.First is { } first && first.Value.Place == oldest)
        {
            candidates.RemoveFirst();
        }

        oldest++;
    }

    public override Datum Finish() => candidates.First?.Value.Value ?? Datum.Null;
}
