using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>The compiled expressions of an INSERT.</summary>
/// <param name="Source">Null for one row whose values read no other.</param>
/// <param name="Values">One for each column of the table, over the source's row.</param>
internal sealed record InsertedRows(CompiledNode? Source, Evaluator[] Values)
{
    public ConflictAction Action { get; init; }

    public TableIndex? Arbiter { get; init; }

    /// <summary>Of DO UPDATE, sorted by ordinal.</summary>
    public AssignmentShape[] Assignments { get; init; } = [];

    public Evaluator? Where { get; init; }

    public Evaluator[] Returning { get; init; } = [];

    /// <summary>A row's conflict may be resolved after later rows were computed, because nothing can notice that.</summary>
    public bool MayDefer { get; init; }
}

/// <summary>
/// Feeds the rows of an INSERT's source to a table. The source may read that table: a statement's reads do not see its own writes.
/// </summary>
internal abstract class InsertingRun : WriteRun
{
    private readonly CompiledNode? source;

    /// <summary>A row's error, while earlier rows wait for a lock. COPY gives that row again, and it must not be inserted twice.</summary>
    private DbException? failure;

    /// <summary>Fires the triggers that come before the statement.</summary>
    protected InsertingRun(InsertedRows rows, TableDef table, TableTriggers? triggers, ExecutionContext context)
        : base(context, rows.Returning, rows.Returning.Length)
    {
        source = rows.Source;
        if (triggers is not null)
        {
            Begin(triggers, rows, table);
        }
    }

    /// <summary>Place of the row that an error was about, over all calls of <see cref="Add"/>. Skipped rows do not count.</summary>
    public abstract int FailedAt { get; }

    public sealed override Task? Run() => Add() ?? Complete();

    /// <summary>Takes in all rows of the source; some may be left for <see cref="Complete"/>.</summary>
    public Task? Add() => failure is not null
        ? Fail(failure) ?? throw failure
        : InOrder(this, run => run.source is null ? run.Insert([]) : run.AddAll(run.source), (run, error) => run.Fail(error));

    /// <summary>Inserts one row of the source.</summary>
    public abstract Task? Insert(Datum[] from);

    /// <summary>Everything that was taken in is written when this gives null.</summary>
    public abstract Task? Complete();

    private Task? Fail(DbException error)
    {
        failure = error;
        return Complete();
    }

    private Task? AddAll(CompiledNode from)
    {
        using RowSource opened = from.Open(Context);
        using CountedRows? counted =
            Context is { CallsRoutines: false, Evaluation.Sequences.WantsRowCount: true } ? new CountedRows(opened, Context) : null;
        RowSource rows = counted ?? opened;
        while (rows.MoveNext())
        {
            Context.CheckCancelled();
            if (Insert(rows.Row) is { } wait)
            {
                return wait;
            }
        }

        return null;
    }

    private void Begin(TableTriggers triggers, InsertedRows rows, TableDef table)
    {
        if (rows.Action == ConflictAction.Replace && triggers.Has(TriggerKind.Update | TriggerKind.Delete))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported,
                $"ON CONFLICT DO REPLACE is not supported for table \"{table.Name}\", which has triggers for UPDATE or DELETE",
                hint: "use ON CONFLICT DO UPDATE");
        }

        triggers.Begin(TriggerKind.Insert, [], Context.Triggers);
        if (rows.Action == ConflictAction.Update)
        {
            // After the rows, the statement triggers of UPDATE fire first.
            triggers.Begin(TriggerKind.Update, rows.Assignments, Context.Triggers);
            List<TriggerEvent> ofInsert = Context.Triggers.OfStatement.FindAll(cause => cause.Event == TriggerKind.Insert);
            Context.Triggers.OfStatement.RemoveAll(ofInsert.Contains);
            Context.Triggers.OfStatement.AddRange(ofInsert);
        }
    }
}
