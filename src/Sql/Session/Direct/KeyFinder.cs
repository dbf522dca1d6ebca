using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// Finds the buckets of a round's statements, so that the client's instance can choose where it runs (docs/internals/direct.md).
/// It plans with this instance's definitions, which may be old. So all its results are guesses.
/// </summary>
public sealed class KeyFinder
{
    private readonly SessionCore core;
    private readonly SessionPlans plans;
    private readonly StatementRights rights;
    private readonly ClientStatements statements;
    private bool hasLimit, hasPlanned, changesPath;

    /// <summary>The memory that is counted for long texts and their plans.</summary>
    private long longBytes;

    /// <summary>True after a statement whose effects only the round's end can check.</summary>
    private bool mayBeRefusedLate;

    internal KeyFinder(SessionCore core, SessionPlans plans, StatementRights rights, ClientStatements statements) =>
        (this.core, this.plans, this.rights, this.statements) = (core, plans, rights, statements);

    /// <summary>The statements with a plan, in their order.</summary>
    public List<DirectStatement> Found { get; } = [];

    /// <summary>True when a plan was made for this round alone, because its text is unlikely to come again.</summary>
    public bool HasOwnPlan { get; private set; }

    /// <summary>True when there are other statements too.</summary>
    public bool HasCommands { get; private set; }

    /// <summary>True when one of these begins a block.</summary>
    public bool BeginsBlock { get; private set; }

    /// <summary>True when one of these is CALL or DO, or follows a change of the search path. Their keys show only when they run.</summary>
    public bool HasCalls { get; private set; }

    /// <summary>True when the first statement is a ROLLBACK TO.</summary>
    public bool Recovers { get; private set; }

    /// <summary>True when one of these is a SET that outlasts its transaction.</summary>
    public bool ChangesSession { get; private set; }

    /// <summary>True when one of these sets the role. It needs the holder of a lease.</summary>
    public bool SetsRole { get; private set; }

    /// <summary>True when the last statement is the only one with a plan, and may stream its rows.</summary>
    public bool MayStream { get; private set; }

    /// <summary>The name in a text that is a single DEALLOCATE; else null.</summary>
    public string? Deallocates { get; private set; }

    /// <summary>Where the session's database is placed; null when it is not.</summary>
    public string? DatabasePlace => core.Transaction.Catalog.Catalog.Database.Replicaset;

    /// <summary>This instance's own. It is open until the session is given back.</summary>
    public Storage.Database Database => core.Engine.Database;

    /// <summary>Adds the statements of a text. Returns why they need the home; null when no reason is known. It may throw.</summary>
    /// <param name="name">That of a named prepared statement; else null.</param>
    public ValueTask<HomeReason?> AddAsync(DirectText text, string? name) =>
        !changesPath && name is not null && statements.Find(text) is { } kept ? new(Add(kept.Planned)) : PlanAndAddAsync(text, name);

    /// <summary>Why the home has to run a round for which a call has thrown. Null for an internal error.</summary>
    public HomeReason? RefusalAfter(Exception error) =>
        HomeReasons.Of(error) is { } reason ? core.Refusal!.Reason ?? (core.Refusal.IsRefused ? HomeReason.Function : reason) : null;

    /// <summary>Draws the value that a statement's key needs. Null when the home has to do that, or would refuse the statement.</summary>
    public async ValueTask<DrawnValue?> DrawAsync(DirectStatement statement, IDirectRows rows)
    {
        SequenceDef sequence;
        try
        {
            // A statement that the home would refuse must not use up a value.
            core.Login.Recognize();
            rights.Check(statement.Plan);
            sequence = core.Sequences.FindToDraw(statement.Plan.Keyed!.SequenceOid);
        }
        catch (DbException)
        {
            return null;
        }

        // With CACHE 1, values must follow the order of the locks that a call or a trigger takes before the draw.
        return sequence.Cache > 1 || !(HasCalls || statement.Plan.CallsRoutines)
            ? await RoundDraws.DrawAsync(rows, sequence).ConfigureAwait(false)
            : null;
    }

    /// <summary>Null unless the parameters name exactly one bucket.</summary>
    public int? BucketOf(DirectStatement statement) =>
        statement.Plan.Keyed!.BucketOf(statement.Parameters!, core.Evaluation, statement.Drawn?.Value);

    /// <summary>All buckets that the parameters name. Empty for new rows whose keys are not known.</summary>
    public IReadOnlyList<ShardAccess> AccessesOf(DirectStatement statement) =>
        statement.Plan.Keyed!.AccessesOf(statement.Parameters!, core.Evaluation, statement.Drawn?.Value);

    /// <summary>By the statement's option, or else the session's setting. One that may write or draw needs the leader.</summary>
    public Reader ReaderOf(DirectStatement statement)
    {
        try
        {
            return statement.MayWrite || statement.Draws ? Reader.Leader : Enum.Parse<Reader>(
                ReadPreference.Of(statement.Plan.Statement, statement.Parameters!) ?? core.Settings.Get("read_preference"),
                ignoreCase: true);
        }
        catch (DbException)
        {
            return Reader.Leader; // The value is invalid.
        }
    }

    internal void Clear()
    {
        Found.Clear();
        if (longBytes > 0)
        {
            core.Share.GiveBack(longBytes);
        }

        (Deallocates, longBytes) = (null, 0);
        core.Work.Watch!.End();
        HasCommands = BeginsBlock = HasCalls = ChangesSession = SetsRole = hasLimit = hasPlanned = changesPath = false;
        MayStream = mayBeRefusedLate = HasOwnPlan = Recovers = false;
    }

    private async ValueTask<HomeReason?> PlanAndAddAsync(DirectText text, string? name)
    {
        // The text of a named statement is in standard form already. The session that runs the round gives the notices.
        if (name is null && SessionPlans.InStandardForm(text.Sql, core.Evaluation) is var standard && !ReferenceEquals(standard, text.Sql))
        {
            // A parsed text outlasts its round, and the session would take it for one in standard form.
            if (text.ParameterOids is not null)
            {
                return HomeReason.Command;
            }

            text = new DirectText(standard, null);
        }

        if (!hasLimit)
        {
            hasLimit = true;
            // No cancel reaches the planning here.
            core.Work.Watch!.Begin(static age => age >= RoundWatch.LimitedTime ? HomeReason.TooLong : null);
        }

        if (changesPath)
        {
            return await AddParsedAsync(text, key: null).ConfigureAwait(false);
        }

        if (name is not null)
        {
            return Add((await statements.PrepareAsync(name, text).ConfigureAwait(false)).Planned);
        }

        if (text.ParameterOids is null && plans.TryNormalize(text.Sql)
            && (plans.KeptPlan()?.Plan ?? await PlanAsync(null).ConfigureAwait(false)) is { WantsConstants: false } plan
            && plans.TryTakeLiterals(plan, out Datum[] literals))
        {
            return Add(plan, literals);
        }

        string? head = InsertHead.Of(text.Sql);
        if (head is not null || text is { IsLong: true, ParameterOids: null })
        {
            // In the cache, the plans of such texts would displace many others.
            HasOwnPlan = true;
            return await AddParsedAsync(head is null ? text : new DirectText(head, null), key: null).ConfigureAwait(false);
        }

        string key = text.PlanKey;
        return plans.Find(key) is { HasOldStatistics: false } kept
            ? Add(kept, text.ParameterOids is null ? [] : null)
            : await AddParsedAsync(text, key).ConfigureAwait(false);
    }

    private HomeReason? Add(PlannedStatement prepared)
    {
        if (prepared.Statement is CopyStatement)
        {
            return HomeReason.Command; // It has no plan that would show its rows.
        }

        if (prepared.Plan is { } plan)
        {
            return Add(plan, null);
        }

        AddCommand(prepared.Statement);
        return null;
    }

    private HomeReason? Add(CachedPlan plan, Datum[]? parameters)
    {
        if (plan.Keyed is not { } keyed)
        {
            return plan.Obstacle?.Reason ?? HomeReason.Command;
        }

        Found.Add(new DirectStatement(plan, parameters));
        (MayStream, mayBeRefusedLate) = (keyed.MayStream && !mayBeRefusedLate, true);
        return parameters is not null && parameters.Length != plan.ParameterTypes.Count ? HomeReason.Error : keyed.LikelyRefusal;
    }

    private void AddCommand(Statement command)
    {
        Recovers |= !HasCommands && Found is [] && command is TransactionStatement { Verb: TransactionVerb.RollbackTo };
        (HasCommands, MayStream) = (true, false);
        mayBeRefusedLate |= command is not (TransactionStatement or SetStatement { Scope: SetScope.Local });
        HasCalls |= command is CallStatement or DoStatement or PlpgsqlBlockStatement || StatementKinds.IsData(command);
        ChangesSession |= command is SetStatement { Scope: SetScope.Session };
        SetsRole |= command is SetStatement set && SessionIdentity.Keeps(set.Name);
        BeginsBlock |= command is TransactionStatement { Verb: TransactionVerb.Begin or TransactionVerb.StartTransaction };

        // No command runs here, so later names would be looked up in the wrong schemas.
        changesPath |= command is SetStatement { Name: SessionPath.Setting };
    }

    private async ValueTask<HomeReason?> AddParsedAsync(DirectText text, string? key)
    {
        if (text.IsLong)
        {
            long bytes = (long)text.Sql.Length * ISqlSession.BytesOfText;
            core.Share.Take(bytes);
            longBytes += bytes;
        }

        IReadOnlyList<Statement> script = SqlParser.ParseScript(text.Sql);
        Deallocates = script is [DeallocateStatement only] ? only.Name : null;
        foreach (Statement statement in script)
        {
            if (changesPath && statement is CopyStatement)
            {
                return HomeReason.Command;
            }

            PlannedStatement? copied =
                statement is CopyStatement copy ? CopyCommand.StatementOf(copy, core.Transaction.Catalog.Catalog) : null;
            if (changesPath || !StatementKinds.IsData(copied?.Statement ?? statement))
            {
                AddCommand(statement);
                continue;
            }

            PlannedStatement planned = copied
                ?? new(statement, plans.Declared(text.ParameterOids ?? [], statement), script.Count == 1 ? key : null);
            Datum[]? parameters = text.ParameterOids is null || copied is not null ? new Datum[copied?.Declared.Length ?? 0] : null;
            if (Add((await PlanAsync(planned).ConfigureAwait(false))!, parameters) is { } reason)
            {
                return reason;
            }

            // Only a Query brings the data of a COPY along.
            Found[^1].ReadsClient = statement is CopyStatement { IsFrom: true };
            if (Found[^1].ReadsClient && text.ParameterOids is not null)
            {
                return HomeReason.Command;
            }
        }

        return script.Count > 1 && text.ParameterOids is not null ? HomeReason.Error : null;
    }

    /// <param name="planned">Null for the text that was normalized last. The result is null if that has an error.</param>
    private async ValueTask<CachedPlan?> PlanAsync(PlannedStatement? planned)
    {
        if (!hasPlanned)
        {
            hasPlanned = true;
            await PoolThread.Anew;
        }

        core.Work.Begin(null);
        try
        {
            return planned is null ? plans.NormalizedPlan()?.Plan : plans.PlanOf(planned);
        }
        finally
        {
            core.Work.End();
        }
    }
}
