using System.Collections;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// Finishes a hash join whose table does not fit in memory. It sorts both sides by their keys and merges them. Plans rely on the order of
/// the left side, so the result is sorted back into that order.
/// </summary>
internal sealed class SpilledJoin : IDisposable
{
    private readonly HashJoinShape shape;
    private readonly ExecutionContext context;
    private readonly MemoryAccount account;
    private readonly SortOrder byKey;
    private readonly RowOrdering lefts, rights, result;

    /// <summary>The right rows with the key that is being joined.</summary>
    private readonly PagedRows partners;
    private readonly BitArray matched = new(0);
    private Datum[]? partnersKey;
    private bool hasNullKey;

    public SpilledJoin(HashJoinShape shape, ExecutionContext context)
    {
        (this.shape, this.context, account) = (shape, context, new MemoryAccount(context.Memory));
        byKey = SortOrder.OfSlots(shape.RightKeys.Length);
        (lefts, rights) = (new RowOrdering(byKey, account, context), new RowOrdering(byKey, account, context));
        result = new RowOrdering(SortOrder.OfSlots(1), account, context);
        partners = new PagedRows(shape.RightWidth, context);
    }

    /// <param name="table">Has the first rows of the right side. It is emptied.</param>
    public IEnumerator<SortEntry> Run(JoinTable table, RowSource left, RowSource right)
    {
        hasNullKey = table.HasNullKey;
        Datum[][] first = [.. table.Rows];
        table.Clear();
        Array.ForEach(first, AddRight);
        while (right.MoveNext())
        {
            AddRight(KeptRows.Take(right));
        }

        using IEnumerator<SortEntry> others = rights.Sorted().GetEnumerator();
        for (long place = 0; left.MoveNext(); place++)
        {
            lefts.Add([.. left.Current, Datum.Int(place)], KeysOf(shape.LeftKeys, left.Row));
        }

        bool hasOther = others.MoveNext();
        foreach ((Datum[] row, Datum[] key, _) in lefts.Sorted())
        {
            bool isNull = RowEquality.HasNull(key);
            if (!isNull && (partnersKey is null || byKey.Compare(partnersKey, key) != 0))
            {
                hasOther = hasOther ? ReadPartners(others, key) : EndPartners(key);
            }

            Join(row, isNull);
        }

        EndPartners(null);
        for (; hasOther && shape.KeepsRight; hasOther = others.MoveNext())
        {
            AddUnmatched(others.Current.Row);
        }

        lefts.Dispose();
        rights.Dispose();
        return result.Sorted().GetEnumerator();
    }

    public void Dispose()
    {
        lefts.Dispose();
        rights.Dispose();
        result.Dispose();
        partners.Dispose();
    }

    private Datum[] KeysOf(Evaluator[] keys, Datum[] row)
    {
        context.CheckCancelled();
        return Array.ConvertAll(keys, key => key.Evaluate(row, context));
    }

    private void AddRight(Datum[] row)
    {
        Datum[] key = KeysOf(shape.RightKeys, row);
        if (RowEquality.HasNull(key))
        {
            hasNullKey = true;
            AddUnmatched(row);
        }
        else
        {
            rights.Add(row, key);
        }
    }

    /// <summary>Goes on to the right rows with a key. Returns false when no rows follow these.</summary>
    private bool ReadPartners(IEnumerator<SortEntry> others, Datum[] key)
    {
        EndPartners(key);
        bool hasOther = true;
        for (; hasOther && byKey.Compare(others.Current.Keys, key) is <= 0 and var order; hasOther = others.MoveNext())
        {
            context.CheckCancelled();
            if (order == 0)
            {
                partners.Add(others.Current.Row.AsSpan(0, shape.RightWidth));
            }
            else
            {
                AddUnmatched(others.Current.Row);
            }
        }

        matched.Length = shape.KeepsRight ? partners.Count : 0;
        return hasOther;
    }

    /// <summary>Leaves the partners of one key for those of the next, which are none so far. Always returns false.</summary>
    private bool EndPartners(Datum[]? next)
    {
        for (int i = 0; i < matched.Length; i++)
        {
            if (!matched[i])
            {
                AddUnmatched(partners[i]);
            }
        }

        partners.Clear();
        (matched.Length, partnersKey) = (0, next);
        return false;
    }

    private void AddUnmatched(ReadOnlySpan<Datum> right)
    {
        if (shape.KeepsRight)
        {
            result.Add([.. new Datum[shape.LeftWidth], .. right[..shape.RightWidth]], [Datum.Int(long.MaxValue)]);
        }
    }

    /// <param name="left">A left row, and then its place in the input.</param>
    private void Join(Datum[] left, bool isNull)
    {
        bool hasMatch = false;
        for (int i = 0; !isNull && i < partners.Count && !(hasMatch && shape.GivesLeftOnly); i++)
        {
            context.CheckCancelled();
            Datum[] pair = [.. left.AsSpan(0, shape.LeftWidth), .. partners[i]];
            if (shape.Residual?.Holds(pair, context) != false)
            {
                hasMatch = true;
                AddPair(pair, left[^1], i);
            }
        }

        bool isKept = shape.Kind == JoinKind.Semi ? hasMatch
            : shape.Kind == JoinKind.Anti ? !hasMatch && !(shape.IsNullAware && (isNull || hasNullKey))
            : shape.KeepsLeft && !hasMatch;
        if (isKept)
        {
            result.Add([.. left.AsSpan(0, shape.LeftWidth), .. new Datum[shape.GivesLeftOnly ? 0 : shape.RightWidth]], [left[^1]]);
        }
    }

    private void AddPair(Datum[] pair, Datum place, int partner)
    {
        if (shape.KeepsRight)
        {
            matched[partner] = true;
        }

        if (!shape.GivesLeftOnly)
        {
            result.Add(pair, [place]);
        }
    }
}
