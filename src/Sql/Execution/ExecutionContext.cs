using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// One execution of a plan: transaction, parameters, limits and the state that shared, immutable plans must not hold.
/// May be used again for the next execution (<see cref="ExecutablePlan.Execute"/> starts it anew). One thread at a time.
/// </summary>
public sealed partial class ExecutionContext
{
    private readonly List<IDisposable> toDispose = [];
    private long steps;

    /// <param name="transaction">The transaction; its statement has begun.</param>
    /// <param name="evaluation">What functions may know; its token ends the execution with 57014.</param>
    /// <param name="memory">The statement's memory budget.</param>
    public ExecutionContext(Transaction transaction, EvaluationContext evaluation, StatementMemory memory)
    {
        Transaction = transaction;
        Evaluation = evaluation;
        Memory = memory;
        Changed = new ChangedKeys(memory);
    }

    public Transaction Transaction { get; set; }

    public EvaluationContext Evaluation { get; }

    public StatementMemory Memory { get; }

    /// <summary>Values of $1..$n, already of the types that the plan wants.</summary>
    public Datum[] Parameters { get; set; } = [];

    /// <summary>For scans of pg_catalog and information_schema.</summary>
    public VirtualScanContext? Virtual { get; set; }

    /// <summary>Set to count rows and time per node (EXPLAIN ANALYZE); null otherwise.</summary>
    public PlanStatistics? Statistics { get; set; }

    /// <summary>Most calls of <see cref="CheckCancelled"/> in one execution (<c>sql_vdbe_opcode_max</c>); 0 for any number.</summary>
    internal long StepLimit { get; set; }

    /// <summary>Cells that <see cref="BoundExecParameter"/> reads.</summary>
    internal Datum[] Cells { get; private set; } = [];

    /// <summary>Values of <see cref="BoundLocal"/>.</summary>
    internal Datum[] Locals { get; private set; } = [];

    /// <summary>State of subplans, common tables and cached sets, by number.</summary>
    internal object?[] States { get; private set; } = [];

    /// <summary>Buffer for keys of point reads and writes; valid until its next Begin.</summary>
    internal Types.TupleWriter Writer => field ??= new Types.TupleWriter();

    /// <summary>Buffer for the bounds of ranges, which are copied out of it at once.</summary>
    internal Types.TupleWriter RangeWriter => field ??= new Types.TupleWriter();

    /// <summary>Buffer for tuples of point writes.</summary>
    internal Types.TupleWriter TupleWriter => field ??= new Types.TupleWriter();

    internal void Start(int cells, int locals, int states)
    {
        End();
        Memory.Reset();
        outgrown = null;
        KeyChanges = null;
        PendingTriggers = null;
        Changed.ForgetInside();
        Changed.Successors.Reset();
        steps = 0;
        Cells = cells == 0 ? [] : new Datum[cells];
        Locals = locals == 0 ? [] : new Datum[locals];
        States = states == 0 ? [] : new object?[states];
    }

    internal void DisposeAtEnd(IDisposable source) => toDispose.Add(source);

    /// <summary>The execution's temporary file, which is made on first use.</summary>
    internal SpillFile SpillFile => toDispose.OfType<SpillFile>().FirstOrDefault() ?? SpillFile.Open(this);

    /// <summary>Gives back what subplans hold. Also done by the next execution.</summary>
    public void End()
    {
        if (toDispose.Count > 0)
        {
            toDispose.ForEach(source => source.Dispose());
            toDispose.Clear();
        }

        States = [];
    }

    /// <summary>To be called once per row by everything that loops, and before each function: either may take long.</summary>
    internal void CheckCancelled()
    {
        Evaluation.ThrowIfCancelled();
        if (++steps > StepLimit && StepLimit > 0)
        {
            throw TooManySteps();
        }

        if ((steps & 255) == 0)
        {
            RunningStatement.YieldIfLong();
        }
    }

    private DbException TooManySteps() => new(
        SqlStates.ProgramLimitExceeded, $"Reached a limit on max executed vdbe opcodes. Limit: {StepLimit}",
        hint: "each row that an operator handles and each function call counts as an opcode; OPTION (SQL_VDBE_OPCODE_MAX = n) raises the limit, and 0 removes it");
}
