using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Finds or makes the plans of a session's statements. A plan is used only with the catalog that it was made with.</summary>
internal sealed class SessionPlans(
    SqlEngine engine, SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation, SessionWork work,
    SqlStripe counts, StatementRights rights, SpreadStatements spread, PendingNotices notices) : IStatementPlans
{
    private readonly StatementNormalizer normalizer = new();
    private PlanCache cache = null!;
    private PlanSettings plansOfSettings;
    private SearchPath? plansOfPath;

    /// <summary>The shared cache for the session's current settings and search path.</summary>
    public PlanCache Cache
    {
        get
        {
            SearchPath path = transaction.Catalog.Catalog.Path;
            TypeContext types = settings.Types;
            if (!ReferenceEquals(plansOfPath, path) || !plansOfSettings.AreThoseOf(types))
            {
                // Other sessions cannot use plans for a path with this session's temporary schema.
                (plansOfSettings, plansOfPath) = (PlanSettings.Of(types), path);
                cache = path.Temporary is not null
                    ? engine.Plans.NewPrivate()
                    : engine.Plans.For(
                        $"{types.TimeZone.Name}|{types.DateOrder}|{types.DateStyle}|{types.IntervalStyle}|"
                            + $"{types.Rules}|{transaction.IsDirect}|{path.Key}");
            }

            return cache;
        }
    }

    /// <summary>The key under which Parse keeps its plans.</summary>
    public static string PlanKeyOf(string sql, IReadOnlyList<uint> oids) => oids.Count == 0 ? sql : $"{sql}\u0002{string.Join(',', oids)}";

    /// <summary>The shared plan with this key; null when there is none.</summary>
    public CachedPlan? Find(string key) => Cache.Find(key, transaction.Catalog, rights.Reader);

    /// <summary>The statement's plan for the present catalog.</summary>
    public CachedPlan PlanOf(PlannedStatement planned)
    {
        CatalogState catalog = transaction.Catalog;
        return planned.Plan is { } kept && ReferenceEquals(kept.Catalog, catalog) && (kept.Reader is null || kept.IsFor(rights.Reader))
            && !kept.IsStale() && kept.Settings.Rules == settings.Types.Rules
                ? kept
                : FindOrMake(planned, catalog);
    }

    public CachedPlan MakePlan(Statement statement, IReadOnlyList<SqlType?> declared, CatalogState catalog) =>
        MakePlan(statement, declared, catalog, isOfKey: false, variables: null);

    /// <summary>The types that a client has declared for parameters; null for those that it has left open.</summary>
    public SqlType?[] Declared(IReadOnlyList<uint> oids, Statement statement)
    {
        var types = new SqlType?[Math.Max(oids.Count, 0)];
        for (int i = 0; i < types.Length; i++)
        {
            types[i] = oids[i] is 0 or 705 ? null : transaction.Catalog.Catalog.FindType(oids[i])
                ?? throw new DbException(
                    SqlStates.UndefinedObject, $"type with OID {oids[i].ToString(CultureInfo.InvariantCulture)} does not exist",
                    position: statement.Position);
        }

        return types;
    }

    /// <summary>Rewrites what the session's settings give another meaning. Returns the same object if there is nothing.</summary>
    public string InStandardForm(string sql)
    {
        work.IsParsing = true;
        string standard = InStandardForm(sql, evaluation, TellCut);
        work.IsParsing = false;
        return standard;
    }

    /// <param name="cut">Is told of each name that is truncated.</param>
    public static string InStandardForm(string sql, EvaluationContext evaluation, Action<string, string>? cut = null)
    {
        string standard = BackslashStrings.AreIn(sql, evaluation.Settings) ? BackslashStrings.ToStandard(sql) : sql;
        return evaluation.Types.Rules.ArePostgres ? PostgresText.ToStandard(standard, cut) : standard;
    }

    /// <summary>Takes the literals out of a text. The next three methods work on the result.</summary>
    public bool TryNormalize(string sql) => normalizer.TryNormalize(sql);

    /// <summary>The cached plan of the normalized text; null when there is none.</summary>
    public PlannedStatement? KeptPlan() =>
        Cache.Find(normalizer.Key, transaction.Catalog, rights.Reader) is { } found && !found.IsStale()
        ? new PlannedStatement(found.Statement, [.. found.ParameterTypes], null) { Plan = found }
        : null;

    /// <summary>Plans the normalized text and caches the plan. Null when the text has an error.</summary>
    public PlannedStatement? NormalizedPlan()
    {
        CatalogState catalog = transaction.Catalog;
        var types = new SqlType?[normalizer.Literals.Count];
        for (int i = 0; i < types.Length; i++)
        {
            SqlType type = normalizer.Literals[i].Type;
            types[i] = type == SqlType.Unknown ? null : type;
        }

        string key = normalizer.Key.ToString();
        try
        {
            Statement statement = SqlParser.ParseStatement(normalizer.Text.ToString());
            CachedPlan plan = MakePlan(statement, types, catalog);
            if (!plan.IsOfMoment)
            {
                Cache.Add(key, plan);
            }

            return new PlannedStatement(statement, [.. plan.ParameterTypes], null) { Plan = plan };
        }
        catch (DbException)
        {
            return null; // The original text will raise the error, with the right position.
        }
    }

    /// <summary>
    /// Converts the literals to the plan's types. False when one does not fit; the original text will then raise the error.
    /// </summary>
    public bool TryTakeLiterals(CachedPlan plan, out Datum[] parameters)
    {
        IReadOnlyList<ExtractedLiteral> literals = normalizer.Literals;
        parameters = new Datum[literals.Count];
        for (int i = 0; i < parameters.Length; i++)
        {
            ExtractedLiteral literal = literals[i];
            SqlType wanted = plan.ParameterTypes[i];
            if (literal.Type != SqlType.Unknown || wanted == SqlType.Text || wanted == SqlType.Varchar)
            {
                parameters[i] = literal.Value;
                continue;
            }

            try
            {
                parameters[i] = TypeCodec.For(wanted).ParseText(literal.Value.AsText, settings.Types);
            }
            catch (DbException)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Counts a use of a cached plan, for monitoring.</summary>
    public void CountFound() => counts.Count(SqlEvent.PlanFound);

    private CachedPlan FindOrMake(PlannedStatement planned, CatalogState catalog)
    {
        StackGuard.Check();
        if (planned is { Plan: { } old, IsOfKey: false, Variables: null } && !old.Settings.Literals.AreThoseOf(settings.Types)
            && old.HasSameRelationsIn(catalog))
        {
            return planned.Plan = MakePlanWithLiteralsOf(old, planned, catalog);
        }

        string? key = transaction.HasDdl ? null : planned.CacheKey;
        if (key is not null && Cache.Find(key, catalog, rights.Reader) is { } found && !ReferenceEquals(found, planned.Plan)
            && !found.HasOldStatistics)
        {
            counts.Count(SqlEvent.PlanFound);
            return planned.Plan = found;
        }

        CachedPlan plan = planned.IsOfKey || planned.Variables is not null
            ? MakePlan(planned.Statement, planned.Declared, catalog, planned.IsOfKey, planned.Variables)
            : MakePlanWithWideParameters(planned.Statement, planned.Declared, catalog);
        planned.Plan = plan;
        if (key is not null && !plan.IsOfMoment)
        {
            Cache.Add(key, plan);
        }

        return plan;
    }

    /// <summary>
    /// As in PostgreSQL, a SET after PREPARE affects the literals only when the statement's own relations change. Such a plan is not
    /// shared.
    /// </summary>
    private CachedPlan MakePlanWithLiteralsOf(CachedPlan old, PlannedStatement planned, CatalogState catalog) =>
        old.Settings.Literals.Within(settings.Types, () => MakePlanWithWideParameters(planned.Statement, planned.Declared, catalog));

    /// <summary>A plan whose open parameters take 64 bits wherever an integer is wanted, under Picodata's rules.</summary>
    private CachedPlan MakePlanWithWideParameters(Statement statement, IReadOnlyList<SqlType?> declared, CatalogState catalog)
    {
        CachedPlan plan = MakePlan(statement, declared, catalog);
        try
        {
            return !plan.Settings.Rules.ArePostgres && plan.Bound.WideParameterTypes is { } wide
                ? MakePlan(statement, wide, catalog)
                : plan;
        }
        catch (DbException error) when (error.SqlState == SqlStates.UndefinedFunction)
        {
            // The parameter belongs to a function that takes no bigint.
            return plan;
        }
    }

    private void TellCut(string name, string left) =>
        notices.Add(NoticeSeverity.Notice, SqlStates.NameTooLong, $"identifier \"{name}\" will be truncated to \"{left}\"");

    /// <summary>Columns of the catalogs keep their types, because drivers rely on them.</summary>
    private static ResultColumn[]? AsInt8(IReadOnlyList<ResultColumn>? columns) => columns?.Select(column =>
        column.TableOid is 0 or >= CatalogOids.FirstUser ? column with { Type = NarrowIntegers.Wide(column.Type) } : column).ToArray();

    private static bool OnlyInserts(RelationAccess access) =>
        access.Changes.Count > 0 && access.Changes.TrueForAll(change => change.Command == AccessCommand.Insert);

    private static uint[] LockedParentsOf(BoundStatement bound, CatalogSnapshot catalog) =>
    [
        .. bound.AllAccesses
            .Where(access => access.Locks || (access.Writes && !OnlyInserts(access)))
            .Select(access => access.Relation).Where(KeyedPlan.IsCopied).Select(table => ((TableDef)table).SpaceId).Distinct()
            .Where(space => catalog.FindTableBySpace(space) is { } table && catalog.Reached(table).ReferringKeys.Count > 0),
    ];

    /// <summary>An inlined body has the plan's rights, so it stays a call where <see cref="OwnerRights"/> would give it others.</summary>
    /// <param name="isLent">The plan is a foreign key action, a trigger's condition or a refresh.</param>
    private bool MayInline(StoredFunction function, Statement statement, CatalogState catalog, bool isLent)
    {
        bool isOfRunner = function.Owner == UserCatalog.Admin || (statement.NewTable != 0 && function.Owner == rights.Actor.Id);
        bool keepsRights = !isLent || (isOfRunner && function.Volatility != Volatility.Volatile);
        return keepsRights && StatementRights.IsPublic(function, catalog.Users);
    }

    private Binder BinderFor(
        Statement statement, IReadOnlyList<SqlType?> declared, CatalogState catalog, bool isOfKey, VariableBindings? variables)
    {
        bool isStoredText = isOfKey || variables?.IsKeptText == true;
        var options = new BindOptions
        {
            Policies = isOfKey ? null : rights.Reader,
            Variables = variables,
            CatalogOfBodies = catalog.Catalog,
            IsForExecution = true,
            MayInline = function => MayInline(function, statement, catalog, isLent: isStoredText),
        };
        return new Binder(isStoredText ? catalog.Catalog.OfTexts : catalog.Catalog, FunctionTable.BuiltIn, evaluation, declared, options);
    }

    private static IEnumerable<TableDef> TablesOf(BoundStatement bound) =>
        bound.AllAccesses.Select(access => access.Relation).OfType<TableDef>();

    /// <param name="isWide">The plan may read at other replicasets.</param>
    private StatisticsCache StatisticsOf(bool isWide) => isWide ? engine.Statistics.Whole : engine.Statistics;

    private (Planner Planner, PlanNode Root, PlannedSizes Sizes) Plan(BoundStatement bound, bool isWide, long? mostRows = null)
    {
        StatisticsCache statistics = StatisticsOf(isWide);

        // An owner's count may arrive while the planner works. Noted afterwards, it would keep a plan that was made for a guess.
        var sizes = new PlannedSizes(statistics, TablesOf(bound));
        bool hasSpread = isWide && TablesOf(bound).Any(table => table.Holders.Append(table).Any(spread.IsSpread));
        if (hasSpread && mostRows is { } most && bound is BoundQuery { Limit: null, LockedTables.Count: 0, HasWritingCtes: false } query)
        {
            // Each place would otherwise compute a page of rows, and could fail at one that is never read.
            query.Limit = new BoundConstant(Datum.Int(most), SqlType.Int8);
        }

        var planner = new Planner(statistics.RowsOf, hasSpread ? spread : null)
        {
            Statistics = statistics.Of,
            IsForOwner = transaction.IsDirect,
        };
        return (planner, planner.Plan(bound), sizes);
    }

    private CachedPlan MakePlan(
        Statement statement, IReadOnlyList<SqlType?> declared, CatalogState catalog, bool isOfKey, VariableBindings? variables)
    {
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        counts.Count(SqlEvent.PlanMade);
        work.Watch?.Start();
        ReadPreference.Of(statement, []);
        AccessGate.CommandsOf(statement);
        Binder binder = BinderFor(statement, declared, catalog, isOfKey, variables);
        settings.Types.WasTimeRead = false;
        BoundStatement bound = binder.Bind(statement);
        long? moment = settings.Types.WasTimeRead ? settings.Types.TransactionTimestamp : null;
        foreach (RelationAccess access in bound.Accesses)
        {
            WaitingTables.RequireRows(access.Relation);
            MaterializedViewAccess.Check(access, statement.NewTable);
        }

        // Most direct statements read one replicaset's rows, so they are first planned as if there were no others.
        bool findsKeys = engine.IsStandby || transaction.IsDirect || (!isOfKey && variables is null);
        bool isWide = !transaction.IsDirect && engine.Options.Shards is not null;
        bool callsRoutines = binder.Uses.Called.Count > 0
            || bound.Accesses.Any(access => access is { Writes: true, Relation: TableDef { Triggers.Count: > 0 } });
        HomeObstacle? obstacle = null;
        (Planner planner, PlanNode whole, PlannedSizes sizes) = Plan(bound, isWide, variables?.MostRows);
        KeyedPlan? keyed = findsKeys ? KeyedPlan.Of(bound, whole, callsRoutines, catalog.Catalog, out obstacle) : null;
        if (transaction.IsDirect && keyed is { IsWide: true })
        {
            (planner, whole, sizes) = Plan(bound, isWide = true, variables?.MostRows);
            keyed = KeyedPlan.Of(bound, whole, callsRoutines, catalog.Catalog, out obstacle);
        }

        PlanNode root = isWide ? spread.Distribute(whole, bound, catalog.Catalog) : whole;
        ExecutablePlan compiled = ExecutablePlan.Compile(root, engine.Options.BatchCost);
        return new CachedPlan
        {
            Bound = bound,
            Plan = compiled,
            Catalog = catalog,
            Statement = statement,
            Settings = PlanSettings.Of(settings.Types),
            Reader = binder.Uses.HasAskedPolicies && !isOfKey ? rights.Reader : null,
            Moment = moment,
            IsPersonal = binder.Uses.IsPersonal,
            Guarded = binder.Uses.Guarded,
            Columns = settings.Types.Rules.HasInt8Results && variables is null ? AsInt8(bound.ResultColumns) : bound.ResultColumns,
            ClusterTable = bound.Accesses.Where(access => access.Writes).Select(access => access.Relation).OfType<TableDef>()
                .FirstOrDefault(table => table.IsSystem && StatementRights.IsOpenToAdministrators(table)),
            IsBrief = !callsRoutines && BriefPlans.IsBrief(root),
            CallsRoutines = callsRoutines,
            WritesGlobalTable = bound.AllAccesses.Any(
                access => access is { Writes: true, Relation: TableDef { IsSystem: false, Distribution.Kind: DistributionKind.Global } }),
            SpreadAccesses = engine.Options.Shards is null ? null : SpreadAccesses.Of(bound, root, engine.Options.Shards, engine.Database),
            CallsWriters = binder.Uses.Called.Exists(function => function.Volatility == Volatility.Volatile),
            LockedParents = engine.Options.Shards is null ? [] : LockedParentsOf(bound, catalog.Catalog),
            Keyed = keyed,
            Obstacle = obstacle,
            Statistics = planner.UsedStatistics,
            WantsConstants = planner.WantsConstants,
            Sizes = sizes,
            Memory = new PlanMemory(binder.Size.Bytes + compiled.Program.Bytes, GC.GetAllocatedBytesForCurrentThread() - allocated),
        };
    }
}
