using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>The compiled expressions of an UPDATE or DELETE whose rows a source finds.</summary>
/// <param name="Assignments">Over the source's row, sorted by ordinal. Empty for DELETE.</param>
internal sealed record ChangedRowsShape(CompiledNode Source, RowLocator Locator, bool IsDelete, AssignmentShape[] Assignments)
{
    /// <summary>A join may find a row several times. Only the first counts.</summary>
    public bool MayRepeat { get; init; }

    /// <summary>Over the table's row, followed by the source's.</summary>
    public Evaluator[] Returning { get; init; } = [];

    /// <summary>The state in which the subqueries of the assignments look for <see cref="ComingRows"/>; null if they do not.</summary>
    public int? Window { get; init; }
}

/// <summary>
/// Feeds found rows to an UPDATE or DELETE. They are changed while they are found: a statement's reads do not see its own writes.
/// </summary>
internal abstract class ChangingRun : WriteRun
{
    private readonly CompiledNode source;

    /// <summary>Fires the triggers that come before the statement.</summary>
    protected ChangingRun(ChangedRowsShape rows, TableTriggers? triggers, ExecutionContext context)
        : base(context, rows.Returning, rows.Returning.Length)
    {
        source = rows.Source;
        triggers?.Begin(rows.IsDelete ? TriggerKind.Delete : TriggerKind.Update, rows.Assignments, context.Triggers);
    }

    public sealed override Task? Run()
    {
        using RowSource found = source.Open(Context);
        while (found.MoveNext())
        {
            Context.CheckCancelled();
            if (Take(found) is { } wait)
            {
                return wait;
            }
        }

        return Complete();
    }

    /// <summary>Changes one row that MERGE has found, and that policies have not been asked about yet.</summary>
    /// <param name="latest">Its newest version if it is locked already; else empty.</param>
    public abstract Task? ChangeMatched(Datum[] row, ReadOnlySpan<byte> latest);

    /// <summary>Changes the row that a source has found, or keeps it for <see cref="Complete"/>.</summary>
    public abstract Task? Take(RowSource source);

    /// <summary>Changes the rows that were kept.</summary>
    public abstract Task? Complete();
}
