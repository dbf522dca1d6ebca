using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Routines;
using Picodata.Sql.SystemViews;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>Checks the constraints after the writes of a statement.</summary>
internal interface IAfterWrites
{
    ValueTask CheckWritesAsync(PlannedStatement planned, ExecutionContext context);
}

/// <summary>
/// Runs the statements of a session: takes their locks, executes their plans, and repeats them after a wait.
///
/// The runner owns the change of thread. Each method that opens a statement or waits inside of one returns a
/// <see cref="Resumed{T}"/>, so a caller cannot reach the rows without moving to the thread that may pull them.
/// </summary>
internal sealed class StatementRunner(
    SqlEngine engine, SessionTransaction transaction, EvaluationContext evaluation,
    SessionWork work, StatementClock clock, SqlStripe counts, PendingNotices notices, StatementFrame frame, StatementThreads threads,
    StatementRights rights, StatementLimits limits, SpreadStatements spread, SessionPlans plans, TriggerQueue triggers,
    ClusterRowUpdates clusterRows, SessionSequences sequences, RunEffects effects, DirectAdmission? direct) : IStatementRunner
{
    private readonly PlanLocks locks = new(engine, transaction);

    /// <summary>Set once, after construction: the checks run their own statements through this runner.</summary>
    public IAfterWrites Checks { private get; set; } = null!;

    public CancellationToken Token => work.Token;

    public StatementMemory Memory => frame.Memory;

    /// <inheritdoc cref="StatementThreads.Routines"/>
    public OnThread<RoutineCalls> Routines => threads.Routines;

    /// <summary>Begins a Query message.</summary>
    public StatementThread EnterAsync(string sql) => threads.For(sql);

    /// <summary>Begins an Execute message.</summary>
    public StatementThread EnterAsync(Portal portal) => threads.For(portal);

    public StatementThread EnterCommitAsync() => threads.ForCommit;

    /// <summary>Gives the commands on the thread that a statement without a plan needs.</summary>
    public OnThread<SessionCommands> EnterAsync(Statement command, SessionCommands commands)
    {
        // These commands free memory, so a full heap must not refuse them.
        if (command is not (CloseCursorStatement or DeallocateStatement or DiscardStatement or UnlistenStatement or ResetStatement))
        {
            RunningStatement.CheckHeap();
        }

        return new(threads.For(command), commands);
    }

    public Transaction BeginStatement() => frame.BeginStatement();

    public void EncloseCalls(ExecutionContext context) => frame.Calling = (null, context);

    /// <summary>Plans a statement, runs its writes, and leaves it open for the caller to pull its rows.</summary>
    public Resumed<OpenStatement> StartAsync(PlannedStatement planned, Datum[] parameters)
    {
        Transaction current = transaction.Ensure();
        OpenStatement open = frame.Spare ?? new OpenStatement(transaction, new ExecutionContext(current, evaluation, frame.Memory), frame);
        frame.Spare = null;
        return new(RunWritesAsync(planned, parameters, open), threads);
    }

    /// <summary>As the other overload, for a statement that runs beside the client's in a context of its own.</summary>
    public Resumed<OpenStatement> StartAsync(PlannedStatement planned, Datum[] parameters, ExecutionContext context) =>
        new(RunWritesAsync(planned, parameters, new OpenStatement(transaction, context)), threads);

    public Resumed<IOpenStatement> OpenAsync(PlannedStatement planned, Datum[] parameters, PlanStatistics? statistics = null)
    {
        return new(StartedAsync(), threads);

        async ValueTask<IOpenStatement> StartedAsync() => await (statistics is null
            ? StartAsync(planned, parameters)
            : StartAsync(planned, parameters, new(transaction.Ensure(), evaluation, frame.Memory) { Statistics = statistics }));
    }

    /// <summary>Runs a statement of a simple query and writes its rows. Returns the command tag.</summary>
    public async ValueTask<string> RunAsync(PlannedStatement planned, Datum[] parameters, ISessionOutput output)
    {
        using OpenStatement open = await StartAsync(planned, parameters);
        CachedPlan plan = open.Plan;
        long count = open.AffectedRows;
        if (plan.Columns is not null)
        {
            notices.SendTo(output);
            output.RowDescription(plan.Columns);
        }

        if (open.Rows is { } rows)
        {
            long sent = 0;
            while (rows.MoveNext())
            {
                output.Row(rows.Current);
                sent++;
                if (output.PendingBytes > ICommandOutput.FlushAt)
                {
                    await FlushAsync(output);
                }
            }

            count = plan.Plan.IsWrite ? count : sent;
        }

        open.Complete();
        return Tag(plan.Tag, count);
    }

    /// <summary>Writes the next rows of a started portal, and then its suspension or its command tag.</summary>
    /// <param name="wasDone">True when an earlier Execute has completed the portal.</param>
    public async ValueTask SendRowsAsync(Portal portal, int maxRows, ISessionOutput output, bool wasDone)
    {
        await threads.ReachRows;
        int sent = 0;
        if (portal.Kept is { } kept)
        {
            while (sent < maxRows && portal.At < kept.Count)
            {
                Datum[] row = kept[portal.At++];
                output.Row(portal.Parts?.Fetched is { } late ? (await late.ComputeAsync([row], keeps: true, this, transaction))[0] : row);
                sent++;
                if (output.PendingBytes > ICommandOutput.FlushAt)
                {
                    evaluation.ThrowIfCancelled();
                    await FlushAsync(output);
                }
            }
        }
        else if (portal.Open?.Rows is { } source)
        {
            while (sent < maxRows && source.MoveNext())
            {
                output.Row(source.Current);
                sent++;
                if (output.PendingBytes > ICommandOutput.FlushAt)
                {
                    await FlushAsync(output);
                }
            }
        }

        if (sent < maxRows && portal.Parts?.Failure is { } failure)
        {
            throw failure;
        }

        // PostgreSQL also suspends when the limit equals the number of remaining rows.
        if (sent == maxRows && portal.State == PortalState.Running && portal.Columns is not null)
        {
            RunningStatement.CheckHeap();
            portal.Affected += portal.Tag == "SELECT " ? sent : 0;
            output.PortalSuspended();
            return;
        }

        bool isWrite = portal.Tag is "INSERT 0 " or "UPDATE " or "DELETE " or "MERGE ";
        string tag = portal.Tag.EndsWith(' ') ? Tag(portal.Tag, isWrite ? portal.Affected : sent) : portal.Tag;
        if (!wasDone && portal is { IsCursor: false, IsCarried: false })
        {
            clock.Complete(portal.Statement.NameInStatistics(tag), tag, portal.Tag == "SELECT " ? portal.Affected : 0);
        }

        frame.Finish(portal);
        notices.SendTo(output);
        output.CommandComplete(tag);
    }

    /// <summary>Writes the rows of a statement without a plan, in a simple query. Those of FETCH may exceed the memory.</summary>
    public async ValueTask SendRowsAsync(UtilityResult result, ISessionOutput output)
    {
        output.RowDescription(result.Columns!);
        foreach (Datum[] row in result.Rows)
        {
            output.Row(row);
            if (output.PendingBytes > ICommandOutput.FlushAt)
            {
                evaluation.ThrowIfCancelled();
                await FlushAsync(output);
            }
        }
    }

    public async ValueTask<UtilityResult> CollectAsync(PlannedStatement planned, Datum[] parameters, long mostRows = long.MaxValue)
    {
        using OpenStatement open = await StartAsync(planned, parameters);
        RowSource? rows = open.Rows;
        var kept = new List<Datum[]>();
        (StatementMemory memory, long count, long abandoned) = (frame.Memory, 0, 0);
        try
        {
            for (; (count < mostRows || mostRows == 0) && rows?.MoveNext() == true; count++)
            {
                if (mostRows > 0)
                {
                    Datum[] row = rows.Current.ToArray();
                    long bytes = StatementMemory.SizeOf(row);
                    abandoned += bytes;
                    memory.Charge(bytes);
                    kept.Add(row);
                }
            }

            open.Complete();
            abandoned = 0;
        }
        finally
        {
            memory.Release(abandoned);
        }

        return new UtilityResult(Tag(open.Plan.Tag, open.Plan.Plan.IsWrite ? open.AffectedRows : count), open.Plan.Columns, kept);
    }

    /// <summary>Evaluates an argument of EXECUTE or CALL, as a statement of its own.</summary>
    public Datum Evaluate(BoundExpression expression, Datum[]? parameters = null)
    {
        if (expression is BoundConstant constant)
        {
            return constant.Value;
        }

        if (Conditions.HasSubquery(expression))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot use subquery in an argument of EXECUTE or CALL");
        }

        Transaction current = BeginStatement();
        ExecutablePlan plan = ExecutablePlan.Compile(new ProjectNode(new OneRowNode(), [new PlanOutput("value", expression)]));
        var context = new ExecutionContext(current, evaluation, frame.Memory) { Parameters = parameters ?? [] };
        using RowSource rows = plan.Execute(context).Rows!;
        rows.MoveNext();
        Datum value = rows.Current[0];
        transaction.EndStatement();
        return value;
    }

    public async ValueTask<bool> TryLockForBatchesAsync(CachedPlan plan)
    {
        Transaction current = BeginStatement();
        await spread.FixMomentAsync().ConfigureAwait(false);
        direct?.Admit(plan, isNested: false);
        Task? change = locks.LockTables(current, plan);
        transaction.EndStatement();
        if (change is not null)
        {
            await WaitLockAsync(change);
        }

        return change is null;
    }

    public Resumed<ExecutionContext> BeginBatchAsync(CachedPlan plan) => new(OpenBatchAsync(plan), threads);

    /// <summary>Begins a statement that reads no table, and evaluates expressions of a plan that has run.</summary>
    public Resumed<ExecutionContext> BeginBesideAsync(CachedPlan plan) => ComputeAsync(() =>
    {
        var context = new ExecutionContext(BeginStatement(), evaluation, frame.Memory);
        PrepareCalls(plan, context);
        return context;
    });

    public Resumed<ExecutionContext> BeginOnTableAsync(Func<TableDef> find, TableLockMode mode, bool reads) =>
        new(OpenOnTableAsync(find, mode, reads), threads);

    /// <summary>Begins a statement that reads the newest versions of single rows. The caller has locked the table against DDL.</summary>
    /// <param name="bucket">That of all these rows of a spread table, if it is known and the caller holds the table's Write lock.</param>
    public Resumed<ExecutionContext> BeginByKeyAsync(IReadOnlyList<TableDef> holders, bool areMany = false, int? bucket = null) =>
        new(OpenByKeyAsync(holders, areMany, bucket), threads);

    public Resumed<bool> WaitAsync(ValueTask wait) => new(AsLongAsync(wait), threads);

    public Resumed<bool> WaitLockAsync(Task wait) => WaitAsync(work.WaitLockAsync(wait));

    /// <summary>Only for the thread of a statement that calls routines, which may block.</summary>
    public void BlockForLock(Task wait) => work.WaitLockAsync(wait).AsTask().GetAwaiter().GetResult();

    public Resumed<bool> FlushAsync(ICommandOutput output) => WaitAsync(SendAsync(output));

    /// <summary>Runs a step that may take long. The call counts as long from then on.</summary>
    public Resumed<T> ComputeAsync<T>(Func<T> step)
    {
        return new(MovedAsync(), threads);

        async ValueTask<T> MovedAsync()
        {
            await threads.Reach;
            return step();
        }
    }

    public async ValueTask RepeatAsync(Func<Task?> attempt)
    {
        await threads.Reach;
        while (attempt() is { } wait)
        {
            await WaitLockAsync(wait);
        }
    }

    public IAttempts OpenAttempts() => effects.Open();

    public Resumed<ReadOnlyMemory<byte>> ReadAsync(ICommandOutput output) => new(ReceiveAsync(output), threads);

    /// <summary>A context with its own memory account, for a statement that runs beside the client's.</summary>
    public ExecutionContext SideContext(Transaction current) => new(current, evaluation, new StatementMemory(frame.Memory.Limit));

    public VirtualScanContext VirtualContext(CatalogState catalog, Transaction current) => new()
    {
        Now = evaluation.Types.TransactionTimestamp,
        Catalog = catalog.Catalog,
        Transaction = current,
        Session = evaluation.Feature<ISessionCatalog>(),
        UserName = rights.Actor.Name,
        DatabaseName = evaluation.Session!.Database,
        Cancel = work.Token,
    };

    /// <summary>Plans a statement and runs its writes. After a wait for a lock it rolls the statement back and starts again.</summary>
    private async ValueTask<OpenStatement> RunWritesAsync(PlannedStatement planned, Datum[] parameters, OpenStatement open)
    {
        StackGuard.Check();
        RunningStatement.CheckHeap();
        if (planned.Plan is null)
        {
            await threads.Reach;
        }

        using var start = new OpenStatement.Start(open);
        using IAttempts runs = effects.Open();
        ExecutionContext context = open.Context;
        int? unusedSince = null;
        while (true)
        {
            Transaction current = BeginStatement();
            if (current.KeepsView)
            {
                await spread.FixMomentAsync().ConfigureAwait(false);
            }

            CachedPlan plan = plans.PlanOf(planned);
            direct?.Admit(plan, isNested: frame.Call is not null || planned.IsOfKey);
            if (!plan.IsBrief)
            {
                await threads.Reach;
            }

            rights.Admit(planned, plan);
            if (locks.LockForRun(current, plan, ref unusedSince) is { } change)
            {
                transaction.RollbackStatement();
                await work.WaitLockAsync(change).ConfigureAwait(false);
                continue;
            }

            if (spread.Access is not null
                && await spread.BeginSpreadAsync(context, plan, parameters).ConfigureAwait(false) is { } moved)
            {
                await work.WaitLockAsync(moved).ConfigureAwait(false);
                continue;
            }

            clock.Runs(plan.Plan.IsWrite || plan.Bound.HasWritingCtes, isLocal: context.Spread is null);
            PrepareCalls(plan, context);
            await (direct is null ? default : BeginDirectAsync(plan.Keyed!, current)).ConfigureAwait(false);
            await threads.ReachRows;
            int told = notices.Count;
            effects.Mark(plan.CallsRoutines);
            (context.Transaction, context.Parameters) = (current, parameters);
            context.StepLimit = limits.Of(plan, parameters).Steps;
            context.Virtual = plan.Plan.Program.ReadsComputed ? VirtualContext(plan.Catalog, current) : null;
            StatementOutcome outcome = context.IsKeyAction && plan.CallsRoutines ? Act(plan, context) : plan.Plan.Execute(context);
            if (outcome.Wait is null)
            {
                RunningStatement.CheckHeap();
                await Checks.CheckWritesAsync(planned, context).ConfigureAwait(false);
                await triggers.FireAfterAsync(plan, context).ConfigureAwait(false);
                if (plan.ClusterTable is not { } table || await clusterRows.PassOnAsync(table, outcome).ConfigureAwait(false))
                {
                    ReportRun(planned, plan);
                    return open.Opened(plan, StatementLimits.LimitRows(plan, parameters, outcome));
                }

                continue;
            }

            TakeBackRun(plan, told);
            await work.WaitLockAsync(outcome.Wait).ConfigureAwait(false);
            effects.TakeBack();
        }
    }

    private StatementOutcome Act(CachedPlan plan, ExecutionContext context) =>
        evaluation.Feature<RoutineCalls>().InKeyAction(() => plan.Plan.Execute(context));

    /// <summary>
    /// Seals a query's ticket, or prepares a statement's draws. These may wait for the home, so they need a thread that may block, unless
    /// they can be made now.
    /// </summary>
    private ValueTask BeginDirectAsync(KeyedPlan keyed, Transaction current)
    {
        if (!keyed.Draws)
        {
            direct!.NoteBegun(current);
            return default;
        }

        transaction.WaitsForOwners |= keyed.LeadingDraw == 0 || frame.Call is not null;
        return transaction.WaitsForOwners ? default : direct!.Draws.DrawAheadAsync(sequences.FindToDraw(keyed.LeadingDraw));
    }

    /// <summary>Reports a successful run to the audit log and to monitoring.</summary>
    private void ReportRun(PlannedStatement planned, CachedPlan plan)
    {
        if ((plan.Plan.IsWrite || plan.Bound.HasWritingCtes) && !planned.IsOfKey)
        {
            rights.AuditWrite();
        }

        if (plan.WritesGlobalTable || (engine.IsStandby && direct is null))
        {
            counts.Count(engine.IsStandby ? SqlEvent.ReplicaRead : SqlEvent.GlobalWrite);
        }
    }

    /// <summary>Prepares the context for functions and triggers. A plan that has any needs a thread that may block.</summary>
    private void PrepareCalls(CachedPlan plan, ExecutionContext context)
    {
        (context.Outer, context.Accesses) = (frame.Call?.Writer, plan.Bound.Accesses);
        (context.CallsRoutines, context.WatchedSpaces) = (plan.CallsRoutines, null);
        if (plan.CallsRoutines)
        {
            frame.Calling = (plan.Spaces, context);
            transaction.WaitsForOwners = true;
            context.WatchedSpaces = plan.LockedSpaces;
        }
    }

    /// <summary>Rolls back the open statement, which will run again.</summary>
    /// <param name="told">The number of notices from before the statement.</param>
    private void TakeBackRun(CachedPlan plan, int told)
    {
        transaction.RollbackStatement();
        if (plan.CallsRoutines)
        {
            notices.Truncate(told);
            transaction.ForgetCatalog();
        }
    }

    private async ValueTask<ExecutionContext> OpenBatchAsync(CachedPlan plan)
    {
        Transaction current = BeginStatement();
        var context = new ExecutionContext(current, evaluation, frame.Memory) { Virtual = VirtualContext(plan.Catalog, current) };
        if (spread.Access is not null)
        {
            // The rows may have any keys. They count as being here only in a placed table, or by a key with a constant default.
            Datum[] unknown = new Datum[plan.ParameterTypes.Count];
            await spread.FixMomentAsync().ConfigureAwait(false);
            while ((locks.LockRelations(current, plan)
                ?? await spread.BeginSpreadAsync(context, plan, unknown).ConfigureAwait(false)) is { } wait)
            {
                transaction.RollbackStatement();
                await work.WaitLockAsync(wait).ConfigureAwait(false);
                BeginStatement();
            }
        }

        // A draw may wait for the home.
        transaction.WaitsForOwners |= direct is not null && plan.Keyed is { Draws: true } or { SequenceOid: not 0 };
        PrepareCalls(plan, context);
        return context;
    }

    private async ValueTask<ExecutionContext> OpenOnTableAsync(Func<TableDef> find, TableLockMode mode, bool reads)
    {
        while (true)
        {
            await threads.Reach;
            Transaction current = BeginStatement();
            await spread.FixMomentAsync().ConfigureAwait(false);
            TableDef table = find();
            ExecutionContext context = SideContext(current);
            TableDef root = transaction.Catalog.Catalog.RootOf(table);
            Task? wait = current.LockTable(root.SpaceId, mode).Wait ?? current.LockTable(table.SpaceId, mode).Wait;
            if (wait is null && current is { HasView: true, KeepsView: false })
            {
                current.RenewView();
            }

            wait ??= ReferenceEquals(find().Space, table.Space) ? null : Task.CompletedTask;
            if (wait is not null)
            {
                transaction.RollbackStatement();
            }
            else if (spread.IsSpread(table))
            {
                wait = await spread.BeginSpreadAsync(context, [table], needsView: reads).ConfigureAwait(false);
            }

            if (wait is null)
            {
                return context;
            }

            await work.WaitLockAsync(wait).ConfigureAwait(false);
        }
    }

    private async ValueTask<ExecutionContext> OpenByKeyAsync(IReadOnlyList<TableDef> holders, bool areMany, int? bucket)
    {
        if (areMany)
        {
            await threads.Reach;
        }

        while (true)
        {
            ExecutionContext context = SideContext(BeginStatement());
            bool isHere = bucket is { } only ? spread.CanLockHere(holders[0].Spread!, only) : !spread.IsAnySpread(holders);
            if (isHere
                || await spread.BeginSpreadAsync(context, holders, needsView: false, onlyLocks: true).ConfigureAwait(false) is not { } wait)
            {
                return context;
            }

            await work.WaitLockAsync(wait).ConfigureAwait(false);
        }
    }

    /// <summary>A call that has waited counts as long from then on.</summary>
    private async ValueTask<bool> AsLongAsync(ValueTask wait)
    {
        await wait.ConfigureAwait(false);
        await threads.Reach;
        return true;
    }

    private async ValueTask SendAsync(ICommandOutput output)
    {
        RunningStatement.CheckHeap();
        await transaction.WaitShownAsync(work.Token).ConfigureAwait(false);
        await output.FlushAsync(work.Token).ConfigureAwait(false);
        work.Thread.Flushed();
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync(ICommandOutput output)
    {
        RunningStatement.CheckHeap();
        ReadOnlyMemory<byte> piece = await output.ReadCopyDataAsync(work.Token).ConfigureAwait(false);
        await threads.Reach;
        return piece;
    }

    private static string Tag(string prefix, long count) => (prefix, count) switch
    {
        ("SELECT ", 1) => "SELECT 1",
        ("UPDATE ", 1) => "UPDATE 1",
        ("INSERT 0 ", 1) => "INSERT 0 1",
        ("DELETE ", 1) => "DELETE 1",
        _ => prefix + count.ToString(CultureInfo.InvariantCulture),
    };
}
