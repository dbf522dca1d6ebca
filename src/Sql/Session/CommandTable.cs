using System.Collections.Frozen;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// Says what runs each statement that has no plan. A new kind of statement is one line of <see cref="Routes"/>.
/// The protocol itself runs the transaction commands, and COPY and RESTORE, which read from the client's connection.
/// </summary>
internal static class CommandTable
{
    /// <summary>Among the lines for one type of statement, the first that matches wins.</summary>
    private static readonly FrozenDictionary<Type, Route[]> Routes = ByType(
    [
        // Tables, views, indexes, sequences and policies
        Tag<CreateTableStatement>((on, create) => on.Ddl.Views.CreateAsync(create), create => create.ViewText is not null),
        Tag<RefreshStatement>((on, refresh) => on.Ddl.Views.RefreshAsync(refresh)),
        Tag<CreateTableStatement>(
            (on, create) => on.Ddl.Tables.CreateAsAsync(create, create.AsQuery!), create => create.AsQuery is not null),
        Tag<CreateTableStatement>(CreateAsExecuteAsync, create => create.AsExecute is not null),
        Tag<CreateTableStatement>((on, create) => on.Ddl.Tables.CreateAsync(create)),
        Tag<QueryStatement>(SelectIntoAsync, select => select.Query.Body is SelectBody { Into: not null }),
        Ddl<AlterTableStatement>(AlterTable.Run),
        Tag<TruncateStatement>((on, truncate) => on.Ddl.Tables.TruncateAsync(truncate)),
        Tag<CreateIndexStatement>((on, create) => on.Ddl.Tables.CreateConcurrentlyAsync(create), create => create.IsConcurrent),
        Ddl<CreateIndexStatement>("CREATE INDEX", IndexDdl.Create),
        Tag<ReindexStatement>((on, reindex) => on.Ddl.Tables.ReindexAsync(reindex)),
        Ddl<CreateViewStatement>("CREATE VIEW", ViewDdl.Create),
        Ddl<CreateSequenceStatement>("CREATE SEQUENCE", SequenceDdl.Create),
        Ddl<AlterSequenceStatement>("ALTER SEQUENCE", SequenceDdl.Alter),
        Ddl<CreatePolicyStatement>("CREATE POLICY", PolicyDdl.Create),
        Ddl<AlterPolicyStatement>("ALTER POLICY", PolicyDdl.Alter),
        Ddl<DropPolicyStatement>("DROP POLICY", PolicyDdl.Drop),

        // Types, routines and triggers
        Ddl<CreateTypeStatement>(TypeDdl.Create),
        Ddl<AlterTypeStatement>(TypeDdl.Alter),
        Ddl<CreateFunctionStatement>(FunctionDdl.Create),
        Ddl<AlterFunctionStatement>("ALTER OPERATOR", NotationDdl.Alter, alter => alter.Kind.IsNotation()),
        Ddl<AlterFunctionStatement>(FunctionChanges.Alter),
        Ddl<CreateOperatorStatement>("CREATE OPERATOR", NotationDdl.CreateOperator),
        Ddl<CreateCastStatement>("CREATE CAST", NotationDdl.CreateCast),
        Ddl<CreateProcedureStatement>("CREATE PROCEDURE", RoutineDdl.Create),
        Ddl<CreateTriggerStatement>("CREATE TRIGGER", CreateTrigger),
        Ddl<RenameTriggerStatement>("ALTER TRIGGER", TriggerDdl.Rename),
        Ddl<DropTriggerStatement>("DROP TRIGGER", TriggerDdl.Drop),

        // Schemas and databases
        Tag<CreateSchemaStatement>((on, create) => on.Ddl.Namespaces.CreateSchemaAsync(create, element => Dispatch(on, element, "", []))),
        Ddl<CreateExtensionStatement>("CREATE EXTENSION", ExtensionDdl.Create),
        Ddl<AlterSchemaStatement>("ALTER SCHEMA", SchemaDdl.Alter),
        Tag<CreateDatabaseStatement>((on, create) => on.Ddl.Namespaces.CreateDatabaseAsync(create)),
        Tag<AlterDatabaseStatement>((on, alter) => on.Ddl.Namespaces.AlterDatabaseAsync(alter)),
        Tag<DropDatabaseStatement>((on, drop) => on.Ddl.Namespaces.DropDatabaseAsync(drop)),

        // Users and privileges
        Tag<CreateUserStatement>((on, create) => on.Ddl.Users.RunAsync(create)),
        Tag<AlterUserStatement>((on, alter) => on.Ddl.Users.RunAsync(alter)),
        Tag<GrantStatement>((on, grant) => on.Ddl.Users.RunAsync(grant)),
        Tag<DefaultPrivilegesStatement>((on, alter) => on.Ddl.Users.RunAsync(alter)),
        Tag<ReassignOwnedStatement>((on, reassign) => on.Ddl.Users.RunAsync(reassign)),
        Tag<DropOwnedStatement>((on, drop) => on.Ddl.Users.RunAsync(drop)),
        Ddl<AuditPolicyStatement>(UserCommands.SetAuditPolicy),

        // DROP and COMMENT, by kind of object
        Ddl<DropStatement>(FunctionChanges.Drop, drop => drop.Kind.IsRoutine()),
        Ddl<DropStatement>(NotationDdl.Drop, drop => drop.Kind.IsNotation()),
        Ddl<DropStatement>("DROP SCHEMA", SchemaDdl.Drop, drop => drop.Kind is ObjectKind.Schema),
        Ddl<DropStatement>("DROP EXTENSION", ExtensionDdl.Drop, drop => drop.Kind is ObjectKind.Extension),
        Ddl<DropStatement>(TypeDdl.Drop, drop => drop.Kind is ObjectKind.Type or ObjectKind.Domain),
        Tag<DropStatement>((on, drop) => on.Ddl.Users.RunAsync(drop), drop => drop.Kind is ObjectKind.User or ObjectKind.Role),
        Tag<DropStatement>(
            (on, drop) => on.Ddl.Tables.DropConcurrentlyAsync(drop), drop => drop is { Kind: ObjectKind.Index, IsConcurrent: true }),
        Ddl<DropStatement>(DropDdl.Run),
        Now<DropAbsentStatement>(SkipDrop),
        Ddl<CommentStatement>("COMMENT", TriggerDdl.Comment, comment => comment.Kind is "trigger"),
        Ddl<CommentStatement>("COMMENT", FunctionChanges.Comment, comment => ObjectKinds.Routine(comment.Kind) is not null),
        Ddl<CommentStatement>("COMMENT", NotationDdl.Comment, comment => comment.Kind is "operator" or "cast"),
        Ddl<CommentStatement>("COMMENT", ExtensionDdl.Comment, comment => comment.Kind is "extension"),
        Ddl<CommentStatement>("COMMENT", CommentDdl.Run),

        // Administration
        Tag<AlterSystemStatement>((on, alter) => on.Ddl.System.AlterAsync(alter)),
        Tag<PluginStatement>((on, statement) => on.Plugins.RunAsync(statement)),
        Tag<CheckpointStatement>((on, _) => on.Ddl.System.CheckpointAsync()),
        Tag<VacuumStatement>((on, vacuum) => on.Ddl.System.VacuumAsync(vacuum)),
        Rows<BackupStatement>((on, backup, _, _) => on.Backups.OfCluster.BackupAsync(backup)),
        Rows<BackupDatabaseStatement>((on, backup, _, _) => on.Backups.OfOwner.BackupAsync(backup)),
        Tag<RestoreDatabaseStatement>((on, restore) => on.Backups.OfOwner.RestoreAsync(restore)),
        Now<RestoreStatement>((on, _) => on.Backups.Restore.Refuse()),

        // Statements that run other statements
        Rows<DoStatement>((on, block, _, _) => on.Blocks.RunAsync(block)),
        Rows<PlpgsqlBlockStatement>((on, block, _, _) => on.Calls.RunPlpgsqlAsync(block)),
        Tag<LargeObjectStatement>((on, change) => on.Calls.RunAsync(change)),
        Rows<CallStatement>((on, call, _, parameters) => on.Calls.RunAsync(call, parameters)),
        Rows<ExplainStatement>((on, explain, _, _) => on.Blocks.RunAsync(explain), explain => explain.Target is DoStatement),
        Rows<ExplainStatement>((on, explain, sql, parameters) => on.Explain.RunAsync(explain, sql, parameters)),
        Now<PrepareStatement>((on, prepare) => on.Prepared.PrepareSql(prepare)),
        Rows<ExecuteStatement>((on, execute, _, _) => on.Prepared.ExecuteAsync(execute)),
        Now<DeallocateStatement>((on, drop) => drop.Name is { } name ? on.Prepared.Deallocate(name) : on.Discard.DeallocateAll()),
        Rows<DeclareCursorStatement>((on, declare, sql, _) => AsResultAsync(on.Cursors.DeclareAsync(declare, sql, [], []))),
        Rows<FetchStatement>((on, fetch, _, _) => on.Cursors.FetchAsync(fetch)),
        Now<CloseCursorStatement>((on, close) => close.Cursor is { } name ? on.Cursors.Close(name) : on.Discard.CloseAll()),

        // The state of the session and of its transaction
        Now<SetStatement>((on, set) => on.Settings.Set(set)),
        Now<SetTransactionStatement>((on, set) => on.Settings.SetTransaction(set)),
        Tag<SetSnapshotStatement>((on, set) => on.Snapshots.ImportAsync(set.Name)),
        Rows<ShowStatement>((on, show, _, _) => new(on.Settings.Show(show))),
        Now<ResetStatement>((on, reset) => reset.Name == "all" ? on.Discard.ResetAll() : on.Settings.Reset(reset.Name)),
        Tag<DiscardStatement>((on, discard) => on.Discard.RunAsync(discard)),
        Tag<SetConstraintsStatement>((on, set) => on.Constraints.SetConstraintsAsync(set)),
        Tag<LockTableStatement>((on, statement) => on.Locks.RunAsync(statement)),
        Tag<TransactionStatement>((on, statement) => on.TwoPhase.RunAsync(statement), TwoPhaseCommands.Runs),
        Now<ListenStatement>((on, listen) => on.Channels.Run(listen)),
        Now<UnlistenStatement>((on, unlisten) => unlisten.Channel is null ? on.Discard.UnlistenAll() : on.Channels.Run(unlisten)),
        Now<NotifyStatement>((on, notify) => on.Notifier.Run(notify)),
        Now<UnsupportedStatement>((_, other) => throw Refusals.Unsupported(other.What, null)),
    ]);

    private delegate ValueTask<UtilityResult> Command<T>(SessionCommands on, T statement, string sql, Datum[] parameters);

    /// <summary>Runs a statement; 0A000 when the table has no line for it.</summary>
    /// <param name="sql">The text that the statement's positions refer to.</param>
    public static ValueTask<UtilityResult> RunAsync(SessionCommands on, Statement statement, string sql, Datum[] parameters)
    {
        AccessGate.CommandsOf(statement);
        on.Notices.TellUnused(statement);
        return Dispatch(on, statement, sql, parameters);
    }

    /// <summary>Sets the parameter types and the result columns of a prepared statement that has no plan.</summary>
    public static void Describe(SessionCommands on, PreparedStatement prepared)
    {
        PlannedStatement planned = prepared.Planned;
        if (planned.Statement is CallStatement procedure && !on.Calls.IsOfPicodata(procedure))
        {
            on.Calls.Analyze(prepared);
            return;
        }

        if (BlockPlan.BlockOf(planned.Statement) is not null)
        {
            on.Blocks.Analyze(prepared);
            return;
        }

        prepared.ParameterTypes =
            [.. Enumerable.Range(0, planned.Statement.ParameterCount).Select(i => planned.Declared.ElementAtOrDefault(i) ?? SqlType.Text)];
        prepared.Columns = planned.Statement switch
        {
            ShowStatement show => SettingCommands.ColumnsOf(show),
            ExplainStatement explain => ExplainCommand.ColumnsOf(explain),
            ExecuteStatement execute => on.Prepared.TryFind(execute.Name)?.Columns,
            FetchStatement fetch => on.Cursors.ColumnsOf(fetch),
            BackupStatement or BackupDatabaseStatement => BackupCommands.BackupColumns,
            _ => null,
        };
    }

    private static ValueTask<UtilityResult> Dispatch(SessionCommands on, Statement statement, string sql, Datum[] parameters)
    {
        StackGuard.Check();
        foreach (Route route in Routes.GetValueOrDefault(statement.GetType()) ?? [])
        {
            if (route.Matches(statement))
            {
                return route.Run(on, statement, sql, parameters);
            }
        }

        throw Refusals.Unsupported(statement.GetType().Name, null);
    }

    /// <summary>A command that may return rows.</summary>
    private static Route Rows<T>(Command<T> run, Func<T, bool>? when = null)
        where T : Statement => new(
            typeof(T), statement => when is null || when((T)statement), (on, statement, sql, values) => run(on, (T)statement, sql, values));

    /// <summary>A command that returns only its tag.</summary>
    private static Route Tag<T>(Func<SessionCommands, T, ValueTask<string>> run, Func<T, bool>? when = null)
        where T : Statement => Rows((on, statement, _, _) => AsResultAsync(run(on, statement)), when);

    /// <summary>A command that returns its tag without waiting for anything.</summary>
    private static Route Now<T>(Func<SessionCommands, T, string> run)
        where T : Statement => Rows<T>((on, statement, _, _) => new(UtilityResult.Of(run(on, statement))));

    /// <summary>A change of the catalog that returns its tag.</summary>
    private static Route Ddl<T>(Func<DdlContext, T, string> run, Func<T, bool>? when = null)
        where T : Statement => Tag((on, statement) => on.Ddl.Runner.RunAsync(statement, context => run(context, statement)), when);

    /// <summary>A change of the catalog with a fixed tag.</summary>
    private static Route Ddl<T>(string tag, Action<DdlContext, T> run, Func<T, bool>? when = null)
        where T : Statement => Tag((on, statement) => on.Ddl.Runner.RunAsync(statement, tag, context => run(context, statement)), when);

    private static FrozenDictionary<Type, Route[]> ByType(Route[] routes) =>
        routes.GroupBy(route => route.Type).ToFrozenDictionary(group => group.Key, group => group.ToArray());

    private static async ValueTask<UtilityResult> AsResultAsync(ValueTask<string> tag) => UtilityResult.Of(await tag.ConfigureAwait(false));

    private static ValueTask<string> SelectIntoAsync(SessionCommands on, QueryStatement select)
    {
        var body = (SelectBody)select.Query.Body;
        return on.Ddl.Tables.CreateAsAsync(body.Into!, select.Query with { Body = body with { Into = null } });
    }

    private static async ValueTask<string> CreateAsExecuteAsync(SessionCommands on, CreateTableStatement create)
    {
        (QueryStatement select, SqlType?[] types, Datum[] values) = await on.Prepared.QueryOfAsync(create.AsExecute!).ConfigureAwait(false);
        return await on.Ddl.Tables.CreateAsAsync(create, select.Query, null, values, types).ConfigureAwait(false);
    }

    private static void CreateTrigger(DdlContext context, CreateTriggerStatement create)
    {
        TriggerDdl.Create(context, create);
        PartitionFit.CheckTriggers(context, create.Table);
    }

    private static string SkipDrop(SessionCommands on, DropAbsentStatement drop)
    {
        on.Notices.Tell($"no {drop.Kind.ToLowerInvariant()} can exist here, skipping");
        return "DROP " + drop.Kind;
    }

    private sealed record Route(Type Type, Func<Statement, bool> Matches, Command<Statement> Run);
}
