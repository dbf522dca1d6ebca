using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Compiled MERGE.</summary>
internal sealed record MergeShape(CompiledNode Source, RowLocator Locator, MergeClauseShape[] Clauses)
{
    /// <summary>The table, if it has one space and the clauses of later rows may be chosen before a row is written. Else null.</summary>
    public uint? BatchedSpace { get; init; }
}

/// <summary>One compiled WHEN.</summary>
/// <param name="Begin">Gives an <see cref="InsertingRun"/>, a <see cref="ChangingRun"/>, or null for DO NOTHING.</param>
internal sealed record MergeClauseShape(bool IsMatched, Evaluator? Condition, MergeAction Action, Func<ExecutionContext, WriteRun?> Begin)
{
    /// <summary>The action may remove a unique key with which an earlier insert conflicts.</summary>
    public bool FreesKeys { get; init; }
}

/// <summary>MERGE: hands each joined row to the first clause that applies. 21000 when a row of the table would be changed twice.</summary>
internal sealed class MergeRun(MergeShape shape, ExecutionContext context) : WriteRun(context, [], 0)
{
    private readonly TupleWriter key = new();
    private readonly Dictionary<uint, FoundKeys> changed = [];
    private MergeBatch? batch;

    /// <summary>One for each clause.</summary>
    private WriteRun?[] actions = [];

    public override bool HasPending => batch is { IsEmpty: false } || Array.Exists(actions, action => action?.HasPending == true);

    public override Task? Run()
    {
        actions = BeginActions();
        if (!Context.CallsRoutines && shape.BatchedSpace is { } space && Context.Spread?.Find(space) is { } table)
        {
            batch = new MergeBatch(table, Context, Apply);
        }

        Task? wait = InOrder(this, run => run.TakeAll() ?? run.Complete(), (run, _) => run.Complete());
        AffectedRows = actions.Sum(action => action?.AffectedRows ?? 0);
        return wait;
    }

    private Task? Complete() => batch?.Apply() ?? SendInserts();

    private Task? SendInserts() =>
        actions.OfType<InsertingRun>().Select(insert => insert.Complete()).FirstOrDefault(wait => wait is not null);

    /// <param name="latest">The matched row if it is locked already; else empty.</param>
    private Task? Apply(Datum[] row, int clause, ReadOnlySpan<byte> latest)
    {
        if (actions[clause] is not ChangingRun change)
        {
            return ((InsertingRun)actions[clause]!).Insert(row);
        }

        // A routine would send the rows too, but that overwrites the buffer which holds the matched row.
        bool mustSend = Context.Spread is not null && (Context.CallsRoutines || (shape.Clauses[clause].FreesKeys && MayInsertKeyOf(latest)));
        return (mustSend ? SendInserts() : null) ?? change.ChangeMatched(row, latest);
    }

    /// <summary>True when a row that waits to be inserted may conflict with the matched row, which is unknown if empty.</summary>
    private bool MayInsertKeyOf(ReadOnlySpan<byte> latest)
    {
        bool may = latest.IsEmpty;
        for (int i = 0; i < actions.Length && !may; i++)
        {
            may = actions[i] is InsertRun insert && insert.HasPendingKeyOf(latest);
        }

        return may;
    }

    /// <summary>Statement triggers fire for INSERT, UPDATE and DELETE in this order before the rows, and in reverse after them.</summary>
    private WriteRun?[] BeginActions()
    {
        var begun = new WriteRun?[shape.Clauses.Length];
        int start = Context.PendingTriggers?.OfStatement.Count ?? 0;
        foreach (int i in Enumerable.Range(0, begun.Length).OrderBy(
            i => shape.Clauses[i].Action switch { MergeAction.Insert => 0, MergeAction.Update => 1, _ => 2 }))
        {
            begun[i] = shape.Clauses[i].Begin(Context);
        }

        if (Context.PendingTriggers?.OfStatement is { } after)
        {
            TriggerEvent[] own = [.. after[start..].GroupBy(cause => cause.Event).Reverse().SelectMany(ofKind => ofKind)];
            after.RemoveRange(start, own.Length);
            after.AddRange(own);
        }

        return begun;
    }

    private Task? TakeAll()
    {
        using RowSource source = shape.Source.Open(Context);
        Task? wait = null;
        while (wait is null && source.MoveNext())
        {
            Context.CheckCancelled();
            wait = Take(source);
        }

        return wait;
    }

    private Task? Take(RowSource source)
    {
        Datum[] row = source.Row;
        TableDef? holder = shape.Locator.WriteKey(row, key);
        bool isMatched = holder is not null;
        int first = Array.FindIndex(shape.Clauses, clause => clause.IsMatched == isMatched && clause.Condition?.Holds(row, Context) != false);
        if (first < 0 || actions[first] is not { } action)
        {
            return null;
        }

        if (action is ChangingRun && !IsFirstChange(holder!.SpaceId))
        {
            throw new DbException(
                SqlStates.CardinalityViolation, "MERGE command cannot affect row a second time",
                hint: "Ensure that not more than one source row matches any one target row.");
        }

        if (batch is null)
        {
            return Apply(row, first, latest: default);
        }

        batch.Add(KeptRows.Take(source), first, shape.Clauses[first].Action, key.Written);
        return batch.IsFull ? batch.Apply() : null;
    }

    private bool IsFirstChange(uint space) =>
        (changed.GetValueOrDefault(space) ?? (changed[space] = new FoundKeys(unique: true))).Add(key.Written.ToArray())
        && !Context.Changed.HasOwn(space, key.Written);
}
