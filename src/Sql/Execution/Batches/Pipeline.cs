using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Puts a stage behind a source, for one thread.</summary>
internal delegate BatchSource StageOpener(BatchSource input, BatchWorker worker);

/// <summary>A filter, or the probing side of a join.</summary>
/// <param name="Prepare">Does what all threads need, such as filling a hash table. Runs on the statement's thread.</param>
internal sealed record Stage(BatchTraits Traits, Func<BatchRun, StageOpener> Prepare)
{
    /// <summary>The planner's estimate of the rows that come in.</summary>
    public double Rows { get; init; }

    /// <summary>Those that the batches have when they come in.</summary>
    public BatchInput[] Inputs { get; init; } = [];

    /// <summary>Nodes of the plan whose rows are the ones that come in.</summary>
    public PlanNode[] Behind { get; init; } = [];
}

/// <summary>Nodes of a plan that hand batches to each other: a scan, or the rows of any other node, then filters and joins. Immutable.</summary>
/// <param name="Open">Begins the first batches, on the statement's thread.</param>
/// <param name="ReadsTable">False when it begins with the rows of a node. Those are known for one batch only.</param>
internal sealed record Pipeline(Func<BatchWorker, BatchSource> Open, bool ReadsTable, BatchInput[] Inputs, BatchExpression[] Columns)
{
    public Stage[] Stages { get; init; } = [];

    /// <summary>Computes what the first batches come from, on the statement's thread. Null unless those are the rows of a window.</summary>
    public Action<BatchRun>? Prepare { get; init; }

    /// <summary>True when <see cref="Prepare"/> can raise an error that the row form would raise after some rows.</summary>
    public bool CanFailToPrepare { get; init; }

    /// <summary>Nodes below the topmost whose rows are the pipeline's.</summary>
    public PlanNode[] Ends { get; init; } = [];

    /// <summary>The planner's estimate of the rows that come out.</summary>
    public double Rows { get; init; }

    /// <summary>Spaces in which it looks rows up, also for its hash tables.</summary>
    public uint[] LookedUp { get; init; } = [];

    /// <summary>Looks whether it begins with a few rows only. Null where the planner knew, or a hash table has to be filled anyway.</summary>
    public Func<ExecutionContext, bool>? IsShort { get; init; }

    /// <summary>Of the whole plan.</summary>
    public IReadOnlyList<ConstantExpression> Constants { get; init; } = [];

    /// <summary>Of the stages and the columns.</summary>
    public BatchTraits Traits =>
        Stages.Aggregate(new BatchTraits(CanFail: !ReadsTable || CanFailToPrepare).With(Columns), (sum, stage) => sum + stage.Traits);

    /// <summary>Other threads cannot count the statement's steps, reach other instances or read through its transaction.</summary>
    public bool CanRun(ExecutionContext context) =>
        context.Spread is null && context.StepLimit == 0 && Array.TrueForAll(LookedUp, context.Transaction.CanShareLookups);

    public Pipeline Then(BatchTraits traits, Func<BatchRun, StageOpener> prepare) =>
        this with { Stages = [.. Stages, new Stage(traits, prepare) { Rows = Rows, Inputs = Inputs, Behind = Ends }], Ends = [] };
}
