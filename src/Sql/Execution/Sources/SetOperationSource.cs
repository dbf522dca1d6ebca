using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>
/// INTERSECT and EXCEPT. It counts the right rows, and then gives the left rows that have a match, or those that have none.
/// When the statement's memory is short, it adds no more rows to the counts. The other rows of both sides are sorted and matched last.
/// </summary>
internal sealed class SetOperationSource : RowSource
{
    private const int BytesOfEntry = 40;

    private readonly RowSource left, right;
    private readonly bool wantsMatch, all, rightIsFixed;
    private readonly ExecutionContext context;
    private readonly MemoryAccount account;
    private Dictionary<Datum[], long>? counts;

    /// <summary>Each row is followed by a flag that is true for the left side. Of equal rows, the right ones come first.</summary>
    private RowOrdering? postponed;
    private IEnumerator<Datum[]>? rest;

    private SetOperationSource(SetOperationNode node, RowSource left, RowSource right, bool rightIsFixed, ExecutionContext context)
        : base(left.Width)
    {
        (this.left, this.right, this.rightIsFixed, this.context) = (left, right, rightIsFixed, context);
        (wantsMatch, all, account) = (node.Kind == SetOperationKind.Intersect, node.All, new MemoryAccount(context.Memory));
    }

    internal override bool RowsStay => left.RowsStay;

    /// <summary>With ALL, a right row matches one left row. Without it, it matches any number, and duplicates are removed.</summary>
    public static RowSource Open(SetOperationNode node, CompiledNode left, CompiledNode right, ExecutionContext context)
    {
        var matched = new SetOperationSource(node, left.Open(context), right.Open(context), right.IsFixed, context);
        return node.All ? matched : new DistinctSource(matched, context);
    }

    public override bool MoveNext()
    {
        if (rest is null)
        {
            counts ??= CountRight();
            while (left.MoveNext())
            {
                context.CheckCancelled();
                if (IsWanted(Row = ExactRow(left), counts))
                {
                    return true;
                }
            }

            rest = MatchPostponed().GetEnumerator();
        }

        bool isThere = rest.MoveNext();
        Row = isThere ? rest.Current : Row;
        return isThere;
    }

    public override void Dispose()
    {
        Forget();
        left.Dispose();
        right.Dispose();
    }

    internal override void Rescan()
    {
        rest = null;
        left.Rescan();
        if (all || !rightIsFixed || postponed is not null)
        {
            Forget();
            right.Rescan();
        }
    }

    private static Datum[] ExactRow(RowSource source) => source.Row.Length == source.Width ? source.Row : source.Current.ToArray();

    private Dictionary<Datum[], long> CountRight()
    {
        var found = new Dictionary<Datum[], long>(RowEquality.Instance);
        while (right.MoveNext())
        {
            context.CheckCancelled();
            ref long count = ref CollectionsMarshal.GetValueRefOrNullRef(found, ExactRow(right));
            if (!Unsafe.IsNullRef(ref count))
            {
                count++;
            }
            else if (postponed is not null)
            {
                Postpone(right.Current, isLeft: false);
            }
            else
            {
                found.Add(KeptRows.Take(right), 1);
                account.Charge(StatementMemory.SizeOf(right.Current) + BytesOfEntry);
                postponed = SpillFile.IsNeeded(context, account.Charged)
                    ? new RowOrdering(SortOrder.OfSlots(Width), new MemoryAccount(context.Memory), context)
                    : null;
            }
        }

        return found;
    }

    /// <summary>False also for a row that is postponed.</summary>
    private bool IsWanted(Datum[] row, Dictionary<Datum[], long> known)
    {
        ref long count = ref CollectionsMarshal.GetValueRefOrNullRef(known, row);
        if (!Unsafe.IsNullRef(ref count))
        {
            return TryMatch(ref count) == wantsMatch;
        }

        if (postponed is not null)
        {
            Postpone(row, isLeft: true);
        }

        return postponed is null && !wantsMatch;
    }

    private bool TryMatch(ref long count)
    {
        bool isMatch = count > 0;
        count -= isMatch && all ? 1 : 0;
        return isMatch;
    }

    private void Postpone(ReadOnlySpan<Datum> row, bool isLeft) => postponed!.Add([.. row, Datum.Bool(isLeft)], [.. row]);

    private IEnumerable<Datum[]> MatchPostponed()
    {
        if (postponed is null)
        {
            yield break;
        }

        ForgetCounts();
        Datum[]? last = null;
        long count = 0;
        foreach ((Datum[] flagged, Datum[] row, _) in postponed.Sorted())
        {
            context.CheckCancelled();
            (count, last) = (last is not null && RowEquality.Instance.Equals(last, row) ? count : 0, row);
            if (!flagged[^1].AsBool)
            {
                count++;
            }
            else if (TryMatch(ref count) == wantsMatch)
            {
                yield return row;
            }
        }
    }

    private void ForgetCounts()
    {
        counts = null;
        account.ReleaseAll();
    }

    private void Forget()
    {
        ForgetCounts();
        postponed?.Dispose();
        postponed = null;
    }
}
