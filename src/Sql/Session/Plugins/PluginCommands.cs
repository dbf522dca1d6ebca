using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Runs a statement about plugins for the whole cluster, and returns the warnings for the client.</summary>
public delegate Task<IReadOnlyList<string>> PluginStatementRunner(PluginStatement statement, PluginStore store, CancellationToken cancel);

/// <summary>A session's part in the statements about plugins: rights and limits, and the rows that they write.</summary>
internal sealed class PluginCommands(
    SqlEngine engine, SessionTransaction transaction, PendingNotices notices, IStatementRights rights, IStatementRunner runner,
    DdlRunner ddl)
{
    private const string Subject = "Plugin system";

    public async ValueTask<string> RunAsync(PluginStatement statement)
    {
        rights.Gate.RequireAdmin(AccessCommand.ManagePlugins, Subject);
        engine.RequirePrimary(statement.Tag);
        if (transaction.IsInAnyBlock)
        {
            throw new DbException(
                SqlStates.ActiveSqlTransaction, $"{statement.Tag} cannot run inside a transaction block",
                hint: "send it alone, not in a function or in one string with other statements");
        }

        RequireMembers();
        PluginStatementRunner run = engine.Options.RunPluginStatement
            ?? throw Refusals.Unsupported($"{statement.Tag} in this program", null);
        using var limit = new CancellationTokenSource(TimeoutOf(statement), engine.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(runner.Token, limit.Token);
        try
        {
            foreach (string warning in await run(statement, new PluginStore(engine), either.Token).ConfigureAwait(false))
            {
                notices.Add(NoticeSeverity.Warning, SqlStates.Warning, warning);
            }

            return statement.Tag;
        }
        catch (Exception ended) when (ended is OperationCanceledException or DbException { SqlState: SqlStates.QueryCanceled }
            && either.IsCancellationRequested)
        {
            runner.Token.ThrowIfCancellationRequested();
            throw new DbException(SqlStates.QueryCanceled, $"{statement.Tag} did not finish within its TIMEOUT, and has changed nothing");
        }
    }

    /// <summary>Writes a change in the open transaction.</summary>
    public async ValueTask WriteAsync(PluginChange change)
    {
        await ddl.RunAsync(change.Statement, change.Statement.Tag, context =>
        {
            context.Gate.RequireAdmin(AccessCommand.ManagePlugins, Subject);
            PluginState old = PluginRows.ReadForChange(context.Transaction);
            PluginRows.Write(context.Transaction, old, change.Apply(old) with { Generation = old.Generation + 1 });
            if (change.Package is { } package)
            {
                PluginRows.PackageOf(new PluginId(change.Statement.Name, change.Statement.Version)).Write(context.Transaction, package);
            }

            context.AuditedChanges.Add(change.Event);
        }).ConfigureAwait(false);
        new SealedDefinitions(engine).Check(transaction);
    }

    private void RequireMembers()
    {
        using Transaction newest = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        newest.BeginStatement();
        MemberVersions.Require(newest, ClusterFeature.Plugins);
    }

    private TimeSpan TimeoutOf(PluginStatement statement)
    {
        TimeSpan timeout = Timeout.InfiniteTimeSpan;
        foreach (StatementOption option in statement.OptionClause)
        {
            switch (option.Name, StatementOptions.DurationOf(option))
            {
                case ("timeout", { } given):
                    timeout = given;
                    break;
                case ("rollback_timeout", not null) when statement.Verb == PluginVerb.Migrate:
                    notices.Tell("ROLLBACK_TIMEOUT has no effect here: a failed migration is rolled back as one transaction");
                    break;
                default:
                    throw new DbException(
                        SqlStates.InvalidParameterValue,
                        $"{statement.Tag} accepts only the option TIMEOUT = seconds (up to {StatementOptions.MostSeconds})",
                        position: option.Position);
            }
        }

        return timeout;
    }
}
