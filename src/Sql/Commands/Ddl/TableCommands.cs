using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>The commands on tables that do more than change the catalog: CREATE TABLE [AS], TRUNCATE and index builds.</summary>
internal sealed class TableCommands(
    ICommandTransaction transaction, EvaluationContext evaluation, PendingNotices notices, ISpreadStatements spread,
    IStatementRunner runner, IWriteChecks checks, DdlRunner ddl, ITransactionEnd end, Database database)
{
    public ValueTask<string> CreateAsync(CreateTableStatement create) =>
        ddl.RunAsync(create, "CREATE TABLE", context => Create(context, create));

    public async ValueTask<string> CreateAsAsync(
        CreateTableStatement create, Query query, VariableBindings? variables = null, Datum[]? values = null, SqlType?[]? types = null)
    {
        IReadOnlyList<ResultColumn> columns = new Binder(transaction.Catalog.Catalog, FunctionTable.BuiltIn, evaluation, types,
            new BindOptions { Variables = variables }).Bind(new QueryStatement(query)).ResultColumns!;
        CreateTableStatement typed = CreateTable.WithColumnsOf(create, columns);
        TableDef? made = null;
        await ddl.RunAsync(create, "", context => made = Create(context, typed, isFilled: true)).ConfigureAwait(false);
        if (made is null || create.WithNoData)
        {
            return "CREATE TABLE AS";
        }

        var fill = new InsertStatement(new ObjectName([made.Schema, made.Name]), null, [], query) { NewTable = made.Oid };
        var planned = new PlannedStatement(fill, types ?? [], null) { Variables = variables };
        UtilityResult inserted = await runner.CollectAsync(planned, values ?? []).ConfigureAwait(false);
        return "SELECT " + inserted.Tag["INSERT 0 ".Length..];
    }

    /// <summary>If there are triggers, a separate statement finds and locks the tables first.</summary>
    public async ValueTask<string> TruncateAsync(TruncateStatement truncate)
    {
        var pending = new PendingTriggers(evaluation, runner.Memory);
        await spread.FixMomentAsync().ConfigureAwait(false);
        if (transaction.Catalog.Catalog.StoredRoutines.Triggers.Any(trigger => trigger.Kind.HasFlag(TriggerKind.Truncate)))
        {
            List<TableDef> tables = [];
            int told = notices.Count;
            await ddl.RunAsync(truncate, "", context => tables = KeyDependents.ToTruncate(context, truncate)).ConfigureAwait(false);
            notices.Truncate(told);
            await checks.FireBeforeTruncateAsync(tables, pending).ConfigureAwait(false);
        }

        await ddl.RunAsync(truncate, "", context => DropDdl.Truncate(context, truncate)).ConfigureAwait(false);
        if (pending.OfStatement.Count > 0)
        {
            await checks.FireAfterAsync(pending).ConfigureAwait(false);
        }

        return "TRUNCATE TABLE";
    }

    public async ValueTask<string> CreateConcurrentlyAsync(CreateIndexStatement create)
    {
        bool isOwnTransaction = !transaction.IsInAnyBlock && transaction.Isolation == IsolationLevel.ReadCommitted;
        using var build = new ConcurrentIndex(create, isOwnTransaction, database);
        string tag = await ddl.RunAsync(create, "CREATE INDEX", build.Create).ConfigureAwait(false);
        if (build.Invalid is { } invalid)
        {
            await runner.WaitAsync(end.CommitAsync());
            await new KeyBackfill(invalid, transaction, runner, end, evaluation).RunAsync().ConfigureAwait(false);
            await ddl.RunAsync(create, tag, build.Validate).ConfigureAwait(false);
        }

        return tag;
    }

    /// <summary>Lets the table's users go on while the statement waits for a long transaction.</summary>
    public ValueTask<string> DropConcurrentlyAsync(DropStatement drop)
    {
        var patient = new PatientLock();
        return ddl.RunAsync(drop, context =>
        {
            if (drop.Names is [var name] && context.Catalog.FindIndex(name.Schema, name.Name) is var (table, _))
            {
                context.Gate.Require(AccessCommand.DropIndex, table);
                patient.Take(context, table, TableLockMode.Exclusive);
            }

            return DropDdl.Run(context, drop);
        });
    }

    public ValueTask<string> ReindexAsync(ReindexStatement reindex)
    {
        if (IndexDdl.ToReindex(transaction.Catalog.Catalog, reindex).Length > 0)
        {
            return ddl.RunAsync(reindex, "REINDEX", context => IndexDdl.Reindex(context, reindex));
        }

        notices.Tell(UnusedClauses.Notices[UnusedClause.Reindex]);
        return new ValueTask<string>("REINDEX");
    }

    /// <summary>Returns the new table if the rest of the statement or of the transaction needs it; otherwise null.</summary>
    private TableDef? Create(DdlContext context, CreateTableStatement create, bool isFilled = false)
    {
        if (!CreateTable.Run(context, create) || !(isFilled || create.OnCommit == "drop"))
        {
            return null;
        }

        context.Reload();
        var made = (TableDef)context.Catalog.RelationIn(context.Schema.Oid, create.Name.Name)!;
        if (create.OnCommit == "drop")
        {
            transaction.DropAtCommit.Add(made.SpaceId);
        }

        return made;
    }
}
