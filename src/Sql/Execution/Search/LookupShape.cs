using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>A compiled <see cref="Plans.RowLookup"/>.</summary>
internal abstract class LookupShape
{
    /// <summary>
    /// Adds its rows. Returns false when the run would then have more than a limit; the caller takes the added ones back.
    /// </summary>
    public abstract bool TryCollect(LookupRun run, long most);
}

internal sealed class TermLookupShape(SearchKey key, string sign, Evaluator operand) : LookupShape
{
    public override bool TryCollect(LookupRun run, long most)
    {
        if (!run.Matches.TryGetValue(this, out TermMatch? match))
        {
            // All searched operators are strict, so NULL finds nothing.
            Datum value = operand.Evaluate([], run.Context);
            TermQuery? query = value.IsNull ? TermQuery.Any([]) : key.Class.QueryOf(sign, value, run.Context.Evaluation.Types);
            run.Matches[this] = match = query is null ? null : run.Rows.Match(key.Identity, query, run.Most);
        }

        return match is not null && run.Rows.TryAdd(match, most);
    }
}

internal sealed class RangeLookupShape(uint indexId, RangeShape range) : LookupShape
{
    public override bool TryCollect(LookupRun run, long most)
    {
        using IEnumerator<KeyRange> ranges = range.Ranges(false, run.Context);
        bool fits = true;
        while (fits && ranges.MoveNext())
        {
            run.Context.CheckCancelled();
            fits = run.Rows.TryAdd(indexId, ranges.Current, most);
        }

        return fits;
    }
}

internal sealed class LookupGroupShape(bool isUnion, LookupShape[] parts) : LookupShape
{
    public override bool TryCollect(LookupRun run, long most)
    {
        StackGuard.Check();
        return isUnion ? Array.TrueForAll(parts, part => part.TryCollect(run, most)) : Array.Exists(parts, part => run.TryAll(part, most));
    }
}

/// <summary>The state of the lookups of one scan. A search runs once, although its rows may be asked for with rising limits.</summary>
/// <param name="most">The highest of these limits.</param>
internal sealed class LookupRun(CandidateRows rows, long most, ExecutionContext context) : IDisposable
{
    public CandidateRows Rows => rows;

    public long Most => most;

    public ExecutionContext Context => context;

    /// <summary>Null for a search that cannot narrow the scan.</summary>
    public Dictionary<TermLookupShape, TermMatch?> Matches { get; } = [];

    /// <summary>Adds all rows of a lookup, or none.</summary>
    public bool TryAll(LookupShape lookup, long limit)
    {
        int before = rows.Count;
        bool fits = lookup.TryCollect(this, limit);
        rows.Truncate(fits ? rows.Count : before);
        return fits;
    }

    public void Dispose()
    {
        foreach (TermMatch? match in Matches.Values)
        {
            match?.Dispose();
        }
    }
}
