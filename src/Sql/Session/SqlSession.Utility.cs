using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Result of a statement that is not planned: its tag, and rows when it has any.</summary>
internal sealed record UtilityResult(string Tag, IReadOnlyList<ResultColumn>? Columns, List<Datum[]> Rows)
{
    public static UtilityResult Of(string tag) => new(tag, null, []);

    /// <inheritdoc cref="Routines.CalledFunction.OutputArguments"/>
    public IReadOnlyList<int>? OutputArguments { get; init; }
}

/// <summary>All statements that are not planned.</summary>
public sealed partial class SqlSession
{
    private async ValueTask<UtilityResult> RunUtilityAsync(Statement statement, string sql, Datum[] parameters)
    {
        AccessGate.CommandsOf(statement);
        TellUnused(statement);
        if (statement is TransactionStatement command)
        {
            return UtilityResult.Of(await RunTransactionAsync(command).ConfigureAwait(false));
        }

        if ((TryRunRoutineDdl(statement) ?? TryRunDdl(statement)) is { } ddl)
        {
            return UtilityResult.Of(await ddl.ConfigureAwait(false));
        }

        switch (statement)
        {
            case DoStatement or ExplainStatement { Target: DoStatement }:
                return await RunBlockAsync(statement).ConfigureAwait(false);
            case ExplainStatement explain:
                return await ExplainAsync(explain, sql, parameters).ConfigureAwait(false);
            case ExecuteStatement execute:
                return await ExecutePreparedAsync(execute).ConfigureAwait(false);
            case DeclareCursorStatement declare:
                return UtilityResult.Of(await DeclareAsync(declare, sql, [], []).ConfigureAwait(false));
            case FetchStatement fetch:
                return Fetch(fetch);
            case LockTableStatement locks:
                return UtilityResult.Of(await LockTablesAsync(locks).ConfigureAwait(false));
            case PlpgsqlBlockStatement block:
                return await RunPlpgsqlAsync(block).ConfigureAwait(false);
            case CallStatement stored when !IsOfPicodata(stored):
                CheckNoParameters(stored);
                return await CallStoredAsync(new PlannedStatement(stored, [], null), []).ConfigureAwait(false);
            case CallStatement call:
                return UtilityResult.Of(await CallAsync(call, parameters).ConfigureAwait(false));
            case CreateTableStatement { AsQuery: { } query } create:
                return UtilityResult.Of(await CreateTableAsAsync(create, query).ConfigureAwait(false));
            case QueryStatement { Query.Body: SelectBody { Into: { } into } body } select:
                return UtilityResult.Of(await CreateTableAsAsync(into, select.Query with { Body = body with { Into = null } }).ConfigureAwait(false));
            case CheckpointStatement:
                Gate.RequireAdmin(AccessCommand.Checkpoint, "Checkpoint");
                await engine.Database.CheckpointAsync(work.Token).ConfigureAwait(false);
                return UtilityResult.Of("CHECKPOINT");
            case VacuumStatement vacuum:
                return UtilityResult.Of(await VacuumAsync(vacuum).ConfigureAwait(false));
            case BackupStatement backup:
                return await BackupAsync(backup).ConfigureAwait(false);
            default:
                return RunSetting(statement);
        }
    }

    /// <summary>Columns of a utility statement's result, null when it has none.</summary>
    private IReadOnlyList<ResultColumn>? UtilityColumns(Statement statement) => statement switch
    {
        ShowStatement { Name: "all" } => ShowAllColumns,
        ShowStatement show => [new ResultColumn(SettingDef.TryFind(show.Name)?.Name ?? show.Name, SqlType.Text)],
        ExplainStatement explain => ColumnsOf(explain),
        ExecuteStatement execute => statements.Find(execute.Name)?.Columns,
        FetchStatement { IsMove: false } fetch => portals.GetValueOrDefault(fetch.Cursor)?.Columns,
        BackupStatement => BackupColumns,
        _ => null,
    };

    private UtilityResult RunSetting(Statement statement)
    {
        switch (statement)
        {
            case SetStatement set:
                return UtilityResult.Of(Set(set));
            case SetTransactionStatement { IsSession: false } modes:
                SetModes(modes.Modes, true);
                return UtilityResult.Of("SET");
            case SetTransactionStatement modes:
                SetDefaultModes(modes.Modes);
                return UtilityResult.Of("SET");
            case ShowStatement show:
                return Show(show);
            case ResetStatement reset:
                Reset(reset.Name);
                return UtilityResult.Of("RESET");
            case DiscardStatement discard:
                return UtilityResult.Of(Discard(discard));
            case PrepareStatement prepare:
                PrepareSql(prepare);
                return UtilityResult.Of("PREPARE");
            case DeallocateStatement deallocate:
                return UtilityResult.Of(Deallocate(deallocate));
            case CloseCursorStatement close:
                return UtilityResult.Of(CloseCursor(close));
            case ListenStatement or UnlistenStatement or NotifyStatement:
                return UtilityResult.Of(RunChannelStatement(statement));
            case BuiltInExtensionStatement:
                return UtilityResult.Of("CREATE EXTENSION");
            case RestoreStatement:
                Gate.RequireAdmin(AccessCommand.Restore, "Restore");
                throw Unsupported("RESTORE outside of a simple query", "run `picodata restore`");
            case UnsupportedStatement other:
                throw Unsupported(other.What, null);
            default:
                throw Unsupported(statement.GetType().Name, null);
        }
    }

    private static DbException Unsupported(string what, string? hint) => new(SqlStates.FeatureNotSupported, $"{what} is not supported", hint: hint);

    // ---- settings

    private string Set(SetStatement set)
    {
        bool isLocal = set.Scope == SetScope.Local;
        if (isLocal && !IsInAnyBlock)
        {
            AddNotice(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "SET LOCAL can only be used in transaction blocks");
        }

        string? value = set.Values.Count == 0 ? null : SessionPath.Join(set.Name, set.Values);
        ChangeSetting(set.Name, value, isLocal);
        return "SET";
    }

    /// <summary>SET and set_config: says so when nothing follows.</summary>
    private void ChangeSetting(string name, string? value, bool isLocal)
    {
        if (ModeOf(name, value) is { } mode)
        {
            SetModes(mode, false);
            return;
        }

        if (value is not null && name == SessionPath.Setting && SessionPath.Split(value) is null)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"invalid value for parameter \"{name}\": \"{value}\"", "List syntax is invalid.");
        }

        settings.Set(name, value, isLocal);
        if (value is null || SettingDef.TryFind(name) is not { } setting)
        {
            return;
        }

        string now = settings.Get(setting.Name);
        if (setting.WithoutEffect is { } reason && now != setting.Default)
        {
            AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, $"parameter \"{setting.Name}\" has no effect here: {reason}");
        }
        else if (setting.IsOfAdmin && now != setting.Normalize(value))
        {
            AddNotice(NoticeSeverity.Warning, SqlStates.Warning, $"parameter \"{setting.Name}\" stays \"{now}\": only admin can change it");
        }
        else if (setting.Name == "seed")
        {
            evaluation.Random = Functions.MathFunctions.Seeded(double.Parse(now, System.Globalization.CultureInfo.InvariantCulture));
        }
    }

    /// <summary>What a setting of the running transaction stands for; null for other settings.</summary>
    private static TransactionModes? ModeOf(string name, string? value) => SettingDef.TryFind(name) switch
    {
        { Name: "transaction_isolation" } setting => new(setting.Normalize(value ?? setting.Default), null, null),
        { Name: "transaction_read_only" } setting => new(null, setting.Normalize(value ?? setting.Default) == "on", null),
        { Name: "transaction_deferrable" } setting => new(null, null, setting.Normalize(value ?? setting.Default) == "on"),
        _ => null,
    };

    private void TellUnused(Statement statement)
    {
        foreach (UnusedClause clause in statement.Unused)
        {
            AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, UnusedClauses.Notices[clause]);
        }
    }

    private void SetDefaultModes(TransactionModes modes)
    {
        if (modes.Isolation is { } level)
        {
            settings.Set("default_transaction_isolation", level, false);
        }

        if (modes.IsReadOnly is { } isOnly)
        {
            settings.Set("default_transaction_read_only", isOnly ? "on" : "off", false);
        }

        if (modes.IsDeferrable is { } isDeferrable)
        {
            settings.Set("default_transaction_deferrable", isDeferrable ? "on" : "off", false);
        }
    }

    private static readonly ResultColumn[] ShowAllColumns = [new("name", SqlType.Text), new("setting", SqlType.Text), new("description", SqlType.Text)];

    private UtilityResult Show(ShowStatement show)
    {
        if (show.Name == "all")
        {
            return new UtilityResult("SHOW", ShowAllColumns, [.. SettingDef.Listed.Select(setting => new[] { Datum.Text(setting.Name), Datum.Text(ShowValue(setting.Name)), Datum.Text(setting.Description) })]);
        }

        string value = ShowValue(show.Name);
        return new UtilityResult("SHOW", [new ResultColumn(SettingDef.TryFind(show.Name)?.Name ?? show.Name, SqlType.Text)], [[Datum.Text(value)]]);
    }

    /// <summary>A setting as SHOW prints it; those of the transaction come from the transaction.</summary>
    private string ShowValue(string name) => name.ToLowerInvariant() switch
    {
        "transaction_isolation" => transaction.Modes.IsolationName,
        "transaction_read_only" => transaction.IsReadOnly ? "on" : "off",
        "transaction_deferrable" => transaction.Modes.IsDeferrable ? "on" : "off",
        NamedTransactions.LimitParameter => engine.Parameter(name).AsInt.ToString(System.Globalization.CultureInfo.InvariantCulture),
        _ => settings.Show(name),
    };

    private void Reset(string name)
    {
        if (name == "all")
        {
            settings.ResetAll();
            return;
        }

        ChangeSetting(name, null, false);
    }

    private string Discard(DiscardStatement discard)
    {
        switch (discard.Target)
        {
            case DiscardTarget.All:
                if (transaction.InBlock || !isAlone)
                {
                    throw new DbException(SqlStates.ActiveSqlTransaction, "DISCARD ALL cannot run inside a transaction block");
                }

                CloseAllPortals(true);
                statements.Clear();
                settings.Set(SessionIdentity.Authorization, null, false);
                settings.ResetAll();
                sequences.Forget();
                engine.AdvisoryLocks.ReleaseSession(ProcessId);
                RunChannelStatement(new UnlistenStatement(null));
                return "DISCARD ALL";
            case DiscardTarget.Plans:
                return "DISCARD PLANS";
            case DiscardTarget.Sequences:
                sequences.Forget();
                return "DISCARD SEQUENCES";
            default:
                return "DISCARD TEMP";
        }
    }

    private async ValueTask<string> VacuumAsync(VacuumStatement vacuum)
    {
        if (vacuum.IsVacuum && (transaction.InBlock || !isAlone))
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, "VACUUM cannot run inside a transaction block");
        }

        foreach (ObjectName? table in vacuum.Tables.DefaultIfEmpty())
        {
            Relation? relation = table is null ? null : Catalog.Catalog.GetRelation(table.Schema, table.Name, table.Position);
            if (engine.Options.Shards is { } shards)
            {
                foreach (TableDef sampled in (relation is null ? Catalog.Catalog.AllRelations : [relation]).OfType<TableDef>())
                {
                    await shards.SampleAsync(sampled.SpaceId, work.Token).ConfigureAwait(false);
                }
            }

            engine.Statistics.Discard(relation);
        }

        return vacuum.IsVacuum ? "VACUUM" : "ANALYZE";
    }
}
