using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>One aggregate over all groups.</summary>
internal abstract class BatchAggregate
{
    /// <summary>An estimate of the memory that it holds.</summary>
    public abstract long Bytes { get; }

    /// <summary>Makes room for so many groups.</summary>
    public abstract void Reserve(int groups);

    /// <summary>Takes in the rows of a batch. For a strict function, none of their arguments is NULL.</summary>
    /// <param name="groups">The group of each row.</param>
    public abstract void Add(Batch batch, ReadOnlySpan<int> groups);

    /// <summary>Takes in some rows of a batch.</summary>
    /// <param name="groups">The group of each row of the whole batch.</param>
    [SkipLocalsInit]
    public void AddSome(Batch batch, RowMask rows, ReadOnlySpan<int> groups)
    {
        if (rows.IsEmpty)
        {
            return;
        }

        if (rows.Count == batch.Count)
        {
            Add(batch, groups[..batch.Count]);
            return;
        }

        Span<int> picked = stackalloc int[Batch.Size];
        Batch some = batch.Pick(rows, groups, picked);
        Add(some, picked[..some.Count]);
    }

    /// <summary>Takes in groups of another state of the same aggregate, which follow each other there.</summary>
    public abstract void Merge(BatchAggregate other, int first, ReadOnlySpan<int> groups);

    public abstract Datum Finish(int group);

    /// <summary>Gives back the memory that it has charged on its own, beside <see cref="Bytes"/>.</summary>
    public virtual void Release()
    {
    }

    protected static void Reserve<T>(ref T[] states, int groups)
    {
        if (states.Length < groups)
        {
            Array.Resize(ref states, Math.Max(groups, 2 * states.Length));
        }
    }
}

internal sealed class CountAggregate : BatchAggregate
{
    private long[] counts = [];

    public override long Bytes => 8L * counts.Length;

    public override void Reserve(int groups) => Reserve(ref counts, groups);

    public override void Add(Batch batch, ReadOnlySpan<int> groups)
    {
        foreach (int group in groups)
        {
            counts[group]++;
        }
    }

    public override void Merge(BatchAggregate other, int first, ReadOnlySpan<int> groups)
    {
        for (int i = 0; i < groups.Length; i++)
        {
            counts[groups[i]] += ((CountAggregate)other).counts[first + i];
        }
    }

    public override Datum Finish(int group) => Datum.Int(counts[group]);
}

/// <summary>Sum or average of integers or numerics. 128 bits hold any number of 64-bit values that have one scale; other values are added apart.</summary>
internal sealed class SumAggregate(BatchExpression argument, bool isAverage, DatumKind result) : BatchAggregate
{
    private State[] states = [];
    private Numeric?[] apart = [];
    private int scale;

    public override long Bytes => (32L * states.Length) + (72L * apart.Length);

    public override void Reserve(int groups) => Reserve(ref states, groups);

    public override void Add(Batch batch, ReadOnlySpan<int> groups)
    {
        BatchColumn values = batch.Column(argument);
        BatchColumn? digits = Decimals.From(batch, values);
        RaiseScale(digits?.Scale ?? 0);
        digits = digits is null ? null : Decimals.Rescale(batch, digits, scale);
        if (digits is null)
        {
            for (int i = 0; i < groups.Length; i++)
            {
                states[groups[i]].Count++;
                AddApart(groups[i], values[i].AsNumeric);
            }

            return;
        }

        (State[] all, long[] bits, int[] shown) = (states, digits.Bits, digits.Sizes);
        for (int i = 0; i < groups.Length; i++)
        {
            ref State state = ref all[groups[i]];
            state.Sum += bits[i];
            state.Count++;
            if (shown[i] > state.Shown)
            {
                state.Shown = shown[i];
            }
        }
    }

    public override void Merge(BatchAggregate other, int first, ReadOnlySpan<int> groups)
    {
        var from = (SumAggregate)other;
        RaiseScale(from.scale);
        from.RaiseScale(scale);
        for (int i = 0; i < groups.Length; i++)
        {
            ref State state = ref states[groups[i]];
            State added = from.states[first + i];
            state = new State { Sum = state.Sum + added.Sum, Count = state.Count + added.Count, Shown = Math.Max(state.Shown, added.Shown) };
            if (from.Apart(first + i) is { } rest)
            {
                AddApart(groups[i], rest);
            }
        }
    }

    public override Datum Finish(int group)
    {
        State state = states[group];
        if (state.Count == 0)
        {
            return Datum.Null;
        }

        if (result == DatumKind.Int)
        {
            return state.Sum == (long)state.Sum ? Datum.Int((long)state.Sum) : throw NumberOperators.OutOfRange();
        }

        Numeric sum = Decimals.ToNumeric(state.Sum, scale, state.Shown);
        sum = Apart(group) is { } rest ? sum + rest : sum;
        return Datum.Numeric(isAverage ? sum / Numeric.FromInt64(state.Count) : sum);
    }

    private Numeric? Apart(int group) => group < apart.Length ? apart[group] : null;

    private void AddApart(int group, Numeric value)
    {
        Reserve(ref apart, group + 1);
        apart[group] = apart[group] is { } before ? before + value : value;
    }

    private void RaiseScale(int wanted)
    {
        for (int group = 0; wanted > scale && group < states.Length; group++)
        {
            ref State state = ref states[group];
            if (state.Sum != 0)
            {
                AddApart(group, Decimals.ToNumeric(state.Sum, scale, state.Shown));
                state.Sum = 0;
            }
        }

        scale = Math.Max(scale, wanted);
    }

    private struct State
    {
        public Int128 Sum;
        public long Count;

        /// <summary>Digits behind the point: the most that any of the values had.</summary>
        public int Shown;
    }
}

/// <param name="sign">-1 for the least value, 1 for the greatest.</param>
internal sealed class ExtremeAggregate(BatchExpression argument, int sign) : BatchAggregate
{
    private Datum[] best = [];

    public override long Bytes => 88L * best.Length;

    public override void Reserve(int groups) => Reserve(ref best, groups);

    public override void Add(Batch batch, ReadOnlySpan<int> groups)
    {
        BatchColumn values = batch.Column(argument);
        (bool isBits, long[] bits) = (values.Form == ColumnForm.Bits, values.Bits);
        for (int i = 0; i < groups.Length; i++)
        {
            // Of adjacent rows in one group, only the best decimal is converted to a numeric.
            int found = i;
            for (; values.Form == ColumnForm.Decimal && i + 1 < groups.Length && groups[i + 1] == groups[i]; i++)
            {
                found = bits[i + 1].CompareTo(bits[found]) == sign ? i + 1 : found;
            }

            ref Datum kept = ref best[groups[i]];
            if (!isBits || kept.IsNull || bits[found].CompareTo(kept.AsInt) == sign)
            {
                Take(ref kept, values[found]);
            }
        }
    }

    public override void Merge(BatchAggregate other, int first, ReadOnlySpan<int> groups)
    {
        for (int i = 0; i < groups.Length; i++)
        {
            Take(ref best[groups[i]], ((ExtremeAggregate)other).best[first + i]);
        }
    }

    public override Datum Finish(int group) => best[group];

    private void Take(ref Datum kept, in Datum value)
    {
        if (!value.IsNull && (kept.IsNull || DatumComparer.Compare(value, kept) * sign > 0))
        {
            kept = value;
        }
    }
}
