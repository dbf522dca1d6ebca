using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Decides at the start of a scan whether its own range or its lookup has fewer rows (docs/internals/search-indexes.md).</summary>
/// <param name="own">The scan's range; null for a whole index.</param>
/// <param name="mayStopEarly">True when few of the scan's rows may be read, as under LIMIT.</param>
internal sealed class NarrowedScan(uint spaceId, uint indexId, bool descending, LookupShape? own, LookupShape lookup, bool mayStopEarly)
{
    private const long FirstLimit = 64, LimitGrowth = 8;

    /// <summary>Each candidate takes about 64 bytes while they are sorted.</summary>
    private const long MostCandidates = 1 << 20;

    /// <summary>Returns the lookup's candidates in the scan's order; null when the scan should read its own range.</summary>
    public IndexCursor? TryOpen(ExecutionContext context)
    {
        if (context.Spread?.Find(spaceId) is not null)
        {
            return null;
        }

        // A scan that may stop early finds frequent rows sooner than they could all be collected.
        long rows = context.Transaction.EstimateRows(spaceId);
        long most = Math.Clamp(mayStopEarly ? Math.Min(rows / 2, 16 * (long)Math.Sqrt(rows)) : rows / 2, FirstLimit, MostCandidates);
        using var run = new LookupRun(new CandidateRows(context.Transaction, spaceId), most, context);
        try
        {
            return Collect(run) ? run.Rows.InOrderOf(indexId, descending) : null;
        }
        catch (DbException error) when (Functions.DataErrors.Include(error))
        {
            // The filter raises the error of an operand if a row reaches it.
            return null;
        }
    }

    private bool Collect(LookupRun run)
    {
        for (long limit = FirstLimit; ; limit = Math.Min(limit * LimitGrowth, run.Most))
        {
            if (own is not null && run.TryAll(own, limit))
            {
                return false;
            }

            bool fits = run.TryAll(lookup, limit);
            if (fits || limit == run.Most)
            {
                return fits;
            }
        }
    }
}
