using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// Tells the first of equal rows. When the statement's memory is short, it stops remembering rows. Unknown ones are then put off, and
/// <see cref="Postponed"/> gives each of them once.
/// </summary>
/// <param name="account">Is charged for the rows in memory.</param>
internal sealed class DistinctRows(MemoryAccount account, ExecutionContext context) : IDisposable
{
    private const int BytesOfEntry = 32;

    private HashSet<Datum[]>? rows;

    /// <summary>For rows of one integer, which need no array.</summary>
    private HashSet<long>? integers;
    private RowOrdering? postponed;
    private long held;

    /// <summary>Returns true for a row that is new and is not put off.</summary>
    /// <param name="row">It is copied if it has to be kept.</param>
    /// <param name="rider">Values that come back with a row that is put off.</param>
    public bool IsFirst(Datum[] row, Datum[] rider)
    {
        bool isInteger = row is [{ Kind: DatumKind.Int }];
        if (isInteger ? integers?.Contains(row[0].AsInt) == true : rows?.Contains(row) == true)
        {
            return false;
        }

        if (postponed is not null)
        {
            postponed.Add([.. row, .. rider], [.. row]);
            return false;
        }

        _ = isInteger ? (integers ??= []).Add(row[0].AsInt) : (rows ??= new(RowEquality.Instance)).Add([.. row]);
        long bytes = BytesOfEntry + (isInteger ? 0 : StatementMemory.SizeOf(row));
        held += bytes;
        account.Charge(bytes);
        postponed = SpillFile.IsNeeded(context, held) ? new RowOrdering(SortOrder.OfSlots(row.Length), account, context) : null;
        return true;
    }

    /// <summary>After the last row: the different rows that were put off, each with the rider of its first occurrence.</summary>
    public IEnumerable<(Datum[] Row, Datum[] Rider)> Postponed()
    {
        ForgetRows();
        Datum[]? last = null;
        foreach ((Datum[] both, Datum[] row, _) in postponed?.Sorted() ?? [])
        {
            if (last is null || !RowEquality.Instance.Equals(last, row))
            {
                yield return (last = row, both[row.Length..]);
            }
        }
    }

    public void Dispose()
    {
        ForgetRows();
        postponed?.Dispose();
        postponed = null;
    }

    private void ForgetRows()
    {
        account.Charge(-held);
        (held, rows, integers) = (0, null, null);
    }
}

/// <summary>Every different row once.</summary>
internal sealed class DistinctSource(RowSource input, ExecutionContext context) : RowSource(input.Width)
{
    private readonly DistinctRows seen = new(new MemoryAccount(context.Memory), context);
    private IEnumerator<(Datum[] Row, Datum[] Rider)>? postponed;

    internal override bool RowsStay => input.RowsStay;

    public override bool MoveNext()
    {
        while (postponed is null && input.MoveNext())
        {
            context.CheckCancelled();
            Row = input.Row.Length == Width ? input.Row : input.Current.ToArray();
            if (seen.IsFirst(Row, []))
            {
                return true;
            }
        }

        bool isThere = (postponed ??= seen.Postponed().GetEnumerator()).MoveNext();
        Row = isThere ? postponed.Current.Row : Row;
        return isThere;
    }

    public override void Dispose()
    {
        seen.Dispose();
        input.Dispose();
    }

    internal override void Rescan()
    {
        seen.Dispose();
        postponed = null;
        input.Rescan();
    }
}
