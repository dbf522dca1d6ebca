using System.Globalization;
using Picodata.Core;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Routines;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Planning and running of SELECT, INSERT, UPDATE, DELETE.</summary>
public sealed partial class SqlSession
{
    /// <summary>Bytes that may wait in the output before a flush.</summary>
    private const int FlushAt = 64 * 1024;

    private PlanCache Plans
    {
        get
        {
            SearchPath path = Catalog.Catalog.Path;
            if (plansOfSettings != settings.Version || !ReferenceEquals(plansOfPath, path))
            {
                // plans for a path with the session's own schema are of no use to others
                (plansOfSettings, plansOfPath) = (settings.Version, path);
                plans = path.Temporary is not null ? new PlanCache() : engine.Plans.For($"{settings.Types.TimeZone.Name}|{settings.Types.DateOrder}|{settings.Types.DateStyle}|{settings.Types.IntervalStyle}|{path.Key}");
            }

            return plans;
        }
    }

    // ---- planning

    /// <summary>The statement's plan for the present catalog.</summary>
    private CachedPlan PlanOf(PlannedStatement planned)
    {
        StackGuard.Check();
        CatalogState catalog = Catalog;
        if (planned.Plan is { } kept && ReferenceEquals(kept.Catalog, catalog) && kept.IsFor(Reader) && !kept.IsStale(RowsOf))
        {
            return kept;
        }

        if (planned is { Plan: { } old, IsOfKey: false, Variables: null } && !old.Literals.AreThoseOf(settings.Types) && old.HasSameRelationsIn(catalog))
        {
            return planned.Plan = MakePlanWithLiteralsOf(old, planned, catalog);
        }

        bool isShared = planned.CacheKey is not null && !transaction.HasDdl;
        if (isShared && Plans.Find(planned.CacheKey, catalog, Reader) is { } found && !ReferenceEquals(found, planned.Plan) && !found.HasOldStatistics)
        {
            counts.Count(SqlEvent.PlanFound);
            return planned.Plan = found;
        }

        CachedPlan plan = planned.IsOfKey || planned.Variables is not null
            ? MakePlan(planned.Statement, planned.Declared, catalog, planned.IsOfKey, planned.Variables)
            : MakePlanWithWideParameters(planned.Statement, planned.Declared, catalog);
        planned.Plan = plan;
        if (isShared)
        {
            Plans.Add(planned.CacheKey!, plan);
        }

        return plan;
    }

    /// <summary>As in PostgreSQL, a SET behind PREPARE reaches the literals only when the statement's own relations change. Such a plan is not shared.</summary>
    private CachedPlan MakePlanWithLiteralsOf(CachedPlan old, PlannedStatement planned, CatalogState catalog) =>
        old.Literals.Within(settings.Types, () => MakePlanWithWideParameters(planned.Statement, planned.Declared, catalog));

    private long RowsOf(uint space) => engine.Database.Statistics(space).Rows + (engine.Options.Shards?.EstimateRows(space) ?? 0);

    private CachedPlan MakePlan(Statement statement, IReadOnlyList<SqlType?> declared, CatalogState catalog, bool isOfKey = false, VariableBindings? variables = null)
    {
        counts.Count(SqlEvent.PlanMade);
        ReadPreference.Of(statement, []);
        AccessGate.CommandsOf(statement);
        var binder = new Binder(isOfKey || variables?.IsKeptText == true ? catalog.Catalog.OfTexts : catalog.Catalog, FunctionTable.BuiltIn, evaluation, declared)
        {
            Policies = isOfKey ? null : Reader,
            Variables = variables,
            CatalogOfBodies = catalog.Catalog,
            MayInline = function => IsPublic(function, catalog.Users),
        };
        BoundStatement bound = binder.Bind(statement);
        foreach (RelationAccess access in bound.Accesses)
        {
            WaitingTables.RequireRows(access.Relation);
        }

        var planner = new Planner(RowsOf, engine.Options.Shards is null ? null : IsSpread) { Statistics = engine.StatisticsOf, IsForOwner = transaction.IsDirect };
        PlanNode whole = planner.Plan(bound);
        PlanNode root = engine.Options.Shards is null
            ? whole
            : new PushDown(catalog.Catalog, IsSpread, RowsOf, transaction.HasOlderMembers) { KnowTypes = catalog.Catalog.Types.IsSameAs(engine.State.Catalog.Types), LeastExchanged = engine.Options.LeastExchanged }
                .Rewrite(whole, bound);
        bool callsRoutines = binder.Called.Count > 0 || bound.Accesses.Any(access => access is { Writes: true, Relation: TableDef { Triggers.Count: > 0 } });
        return new CachedPlan
        {
            Bound = bound,
            Plan = ExecutablePlan.Compile(root, engine.Options.BatchCost),
            Catalog = catalog,
            Statement = statement,
            Literals = LiteralSettings.Of(settings.Types),
            Reader = binder.HasAskedPolicies ? binder.Policies : null,
            IsPersonal = binder.IsPersonal,
            Guarded = binder.Guarded,
            Columns = bound.ResultColumns,
            ClusterTable = bound.Accesses.Where(access => access.Writes).Select(access => access.Relation).OfType<TableDef>().FirstOrDefault(table => table.IsSystem && IsOpenToAdministrators(table)),
            IsBrief = !callsRoutines && BriefPlans.IsBrief(root),
            CallsRoutines = callsRoutines,
            WritesGlobalTable = bound.Accesses.Any(access => access is { Writes: true, Relation: TableDef { IsSystem: false, Distribution.Kind: DistributionKind.Global } }),
            SpreadAccesses = engine.Options.Shards is null ? null : SpreadAccesses.Of(bound, root, engine.Options.Shards),
            Keyed = isOfKey || (variables is not null && !transaction.IsDirect) ? null : KeyedPlan.Of(bound, whole, catalog.Catalog),
            LocksAtOwners = !callsRoutines && KeyedPlan.LocksAtOwners(bound, whole),
            Statistics = planner.UsedStatistics,
            WantsConstants = planner.WantsConstants,
            Sizes = [.. bound.Accesses.Select(access => access.Relation).OfType<TableDef>().Select(table => (table.SpaceId, RowsOf(table.SpaceId)))],
            Tag = bound switch
            {
                BoundInsert => "INSERT 0 ",
                BoundUpdate => "UPDATE ",
                BoundDelete => "DELETE ",
                BoundMerge => "MERGE ",
                _ => "SELECT ",
            },
        };
    }

    // ---- running

    /// <summary>
    /// Starts a statement: plans it, runs its writes, waits for locks and runs it again as often as needed. Leaves the storage's statement
    /// open: the caller pulls the rows and calls <see cref="EndStatement"/>.
    /// </summary>
    private async ValueTask<(CachedPlan Plan, StatementOutcome Outcome)> StartAsync(PlannedStatement planned, Datum[] parameters, ExecutionContext context)
    {
        StackGuard.Check();
        while (true)
        {
            Transaction current = BeginStatement();
            if (engine.Options.Shards is not null)
            {
                await FixMomentAsync().ConfigureAwait(false);
            }

            CachedPlan plan = PlanOf(planned);
            AdmitInsideDirect(planned, plan, parameters);
            if (!plan.IsBrief)
            {
                await Reach;
            }

            if (!planned.IsOfKey)
            {
                CheckAccess(plan);
            }

            if (LockTables(current, plan) is { } change)
            {
                transaction.RollbackStatement();
                await work.WaitLockAsync(change).ConfigureAwait(false);
                continue;
            }

            if (engine.Options.Shards is not null && await BeginSpreadAsync(context, plan, parameters, runsOnce: true).ConfigureAwait(false) is { } moved)
            {
                await work.WaitLockAsync(moved).ConfigureAwait(false);
                continue;
            }

            clock.Runs(plan.Plan.IsWrite || plan.Bound.HasWritingCtes, isLocal: context.Spread is null);
            PrepareCalls(plan, context);
            await ReachRows;
            int told = notices.Count;
            context.Transaction = current;
            context.Parameters = parameters;
            context.StepLimit = StepLimitOf(plan, parameters);
            context.Virtual = NeedsVirtual(plan) ? VirtualContext(plan.Catalog, current) : null;
            StatementOutcome outcome = plan.Plan.Execute(context);
            if (outcome.Wait is null)
            {
                KeepOwnersLocks(plan, context);
                await CheckWritesAsync(planned, context).ConfigureAwait(false);
                await FireAfterAsync(plan, context).ConfigureAwait(false);
                if (plan.ClusterTable is not { } table || engine.Options.ClusterRows is not { } cluster || await PassOnAsync(table, cluster, outcome).ConfigureAwait(false))
                {
                    if ((plan.Plan.IsWrite || plan.Bound.HasWritingCtes) && !planned.IsOfKey)
                    {
                        AuditWrite(plan.Catalog);
                    }

                    CountRun(plan);
                    return (plan, LimitRows(plan, parameters, outcome));
                }

                continue;
            }

            TakeBackRun(plan, told);
            await work.WaitLockAsync(outcome.Wait).ConfigureAwait(false);
        }
    }

    private void CountRun(CachedPlan plan)
    {
        if (plan.WritesGlobalTable || (engine.IsStandby && direct is null))
        {
            counts.Count(engine.IsStandby ? SqlEvent.ReplicaRead : SqlEvent.GlobalWrite);
        }
    }

    /// <summary>
    /// Takes the locks that keep DDL away from the plan's tables until the transaction ends, and then makes sure that the plan was
    /// made for the tables as they are: from here on they stay so. Null when all is well, else what to wait for before the
    /// statement is planned anew.
    /// </summary>
    private Task? LockTables(Transaction current, CachedPlan plan)
    {
        if ((LockRelations(current, plan) ?? KeepRowLocksHere(current, plan)) is { } wait)
        {
            return wait;
        }

        if (current.HasView && transaction.Isolation == IsolationLevel.ReadCommitted && !engine.IsStandby)
        {
            // opened to read the catalog, before the locks
            current.RenewView();
        }

        if (current.KeepsView && plan.Catalog.SchemaVersion != engine.Database.Schema.Version)
        {
            RequireKnownKeys(current, plan);
        }

        return ReferenceEquals(plan.Catalog, Catalog) ? null : Task.CompletedTask;
    }

    private static Task? LockRelations(Transaction current, CachedPlan plan)
    {
        IReadOnlyList<RelationAccess> accesses = plan.Bound.Accesses;
        for (int i = 0; i < accesses.Count; i++)
        {
            if (accesses[i].Relation is not TableDef table)
            {
                continue;
            }

            if (current.Schema.Space(table.SpaceId) is null)
            {
                return Task.CompletedTask;
            }

            WriteResult result = current.LockTable(table.SpaceId, accesses[i].Writes ? TableLockMode.Write : TableLockMode.Shared);
            if (result.Outcome == WriteOutcome.MustWait)
            {
                return result.Wait;
            }
        }

        return null;
    }

    private static bool NeedsVirtual(CachedPlan plan) => plan.Plan.Program.ReadsComputed;

    private VirtualScanContext VirtualContext(CatalogState catalog, Transaction current) => new()
    {
        Now = settings.Types.TransactionTimestamp,
        Catalog = catalog.Catalog,
        Transaction = current,
        Session = this,
        UserName = Actor.Name,
        DatabaseName = options.Database,
        Cancel = work.Token,
    };

    /// <summary>A context to run one statement with; given back by <see cref="Release"/>.</summary>
    private ExecutionContext TakeContext()
    {
        ExecutionContext context = reusedContext ?? new ExecutionContext(transaction.Ensure(), evaluation, memory);
        reusedContext = null;
        context.Statistics = null;
        return context;
    }

    private void Release(ExecutionContext context)
    {
        context.End();
        reusedContext = context;
    }

    /// <summary>Runs a statement of a simple query and writes its rows. Gives the completion tag.</summary>
    private async ValueTask<string> RunPlannedAsync(PlannedStatement planned, Datum[] parameters, ISessionOutput output)
    {
        transaction.Ensure();
        ExecutionContext context = TakeContext();
        (CachedPlan plan, StatementOutcome outcome) = await StartAsync(planned, parameters, context).ConfigureAwait(false);
        await ReachRows;
        long count = outcome.AffectedRows;
        if (plan.Columns is not null)
        {
            TellClientNotices(output);
            output.RowDescription(plan.Columns);
        }

        if (outcome.Rows is { } rows)
        {
            using (rows)
            {
                long sent = 0;
                while (rows.MoveNext())
                {
                    output.Row(rows.Current);
                    sent++;
                    if (output.PendingBytes > FlushAt)
                    {
                        await FlushAsync(output).ConfigureAwait(false);
                        await ReachRows;
                    }
                }

                if (!plan.Plan.IsWrite)
                {
                    count = sent;
                }
            }
        }

        transaction.EndStatement();
        Release(context);
        return Tag(plan.Tag, count);
    }

    private async ValueTask FlushAsync(ISessionOutput output)
    {
        await transaction.WaitShownAsync(work.Token).ConfigureAwait(false);
        await output.FlushAsync(work.Token).ConfigureAwait(false);
        work.Flushed();
        await Reach;
    }

    private void TellClientNotices(ISessionOutput output)
    {
        if (notices.Count > 0)
        {
            foreach (Notice notice in notices)
            {
                output.Notice(notice);
            }

            notices.Clear();
        }
    }

    private static string Tag(string prefix, long count) => (prefix, count) switch
    {
        ("SELECT ", 1) => "SELECT 1",
        ("UPDATE ", 1) => "UPDATE 1",
        ("INSERT 0 ", 1) => "INSERT 0 1",
        ("DELETE ", 1) => "DELETE 1",
        _ => prefix + count.ToString(CultureInfo.InvariantCulture),
    };

    // ---- rights

    private void CheckAccess(CachedPlan plan)
    {
        IReadOnlyList<RelationAccess> accesses = plan.Bound.Accesses;
        UserEntry actor = Actor;
        if (plan.Guarded is { } guarded && !settings.GetBool("row_security"))
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"query would be affected by row-level security policy for table \"{guarded.Name}\"");
        }

        for (int i = 0; i < accesses.Count; i++)
        {
            RelationAccess access = accesses[i];
            if (engine.IsStandby && direct is null)
            {
                StandbySession.RequireHere(access.Relation, !engine.Options.HoldsGlobalRowsOnly, id => transaction.Storage!.TryGet(SystemSpaces.Schema, 0, MapKey(id).Span, out _));
            }

            if (access.Locks && transaction.IsReadOnly)
            {
                throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot execute SELECT FOR UPDATE in a read-only transaction");
            }

            if (access.Writes)
            {
                CheckWritable(access.Relation, plan.Tag);
                if (plan.ClusterTable is { } table && engine.Options.ClusterRows is not null)
                {
                    CheckAlone(table, transaction.Storage!);
                }
            }

            // the two who may do all this are not worth a look at the rules
            uint by = access.ViewOwner ?? actor.Id;
            if (by != UserCatalog.Admin && by != access.Relation.Owner && access.Relation is not VirtualTableDef)
            {
                StatementRights.Require(GateOf(access), access, plan.Bound);
            }
        }
    }

    private void CheckWritable(Relation relation, string tag)
    {
        if (transaction.IsReadOnly)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, $"cannot execute {tag.Split(' ')[0]} in a read-only transaction");
        }

        if (relation is TableDef { IsSystem: true } && !IsOpenToAdministrators(relation))
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"Write access to table '{relation.Name}' is denied for all users");
        }
    }

    private static bool IsOpenToAdministrators(Relation relation) => relation.Name is "_pico_replicaset" or "_pico_tier";

    /// <summary>A view reads with the rights that its owner has now.</summary>
    private AccessGate GateOf(RelationAccess access)
    {
        UserCatalog users = transaction.Users;
        return new AccessGate(users, access.ViewOwner is not { } owner ? Actor : users.Find(owner) ?? throw new DbException(SqlStates.InsufficientPrivilege, $"the owner of the view that reads \"{access.Relation.Name}\" was dropped"));
    }
}
