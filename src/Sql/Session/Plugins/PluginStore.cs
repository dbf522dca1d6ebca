using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>SQL of a migration file.</summary>
/// <param name="Direction">UP or DOWN, for messages.</param>
/// <param name="Sql">Its lines have the numbers that they have in the file.</param>
public sealed record MigrationScript(string File, string Direction, string Sql);

/// <summary>All that one statement about a plugin commits, in one transaction.</summary>
/// <param name="Apply">Gets the newest state, in which only routes can have changed since the statement began.</param>
public sealed record PluginChange(PluginStatement Statement, Func<PluginState, PluginState> Apply, AuditEvent Event)
{
    /// <summary>The packed files of a new version.</summary>
    public byte[]? Package { get; init; }

    public IReadOnlyList<MigrationScript> Scripts { get; init; } = [];
}

/// <summary>The stored plugins, as the plugin host reads and changes them. The engine knows nothing of their code. Thread-safe.</summary>
public sealed class PluginStore(SqlEngine engine)
{
    /// <summary>The start-up settings of sessions that act for plugins. They override those of the database and of admin.</summary>
    public static IReadOnlyList<(string Name, string Value)> SessionSettings { get; } =
    [
        ("search_path", "public"), ("default_transaction_isolation", "read committed"), ("default_transaction_read_only", "off"),
        ("idle_session_timeout", "0"), ("read_preference", "leader"), ("client_encoding", "UTF8"), ("DateStyle", "ISO"),
        ("bytea_output", "hex"), ("extra_float_digits", "1"),
    ];

    /// <summary>The name that always leads to the cluster's first database.</summary>
    public static string Database => DatabaseDef.First.Name;

    /// <summary>False on replicas, outside the home, and in a standby cluster.</summary>
    public bool IsWritable => !engine.IsStandby;

    public bool IsOfStandbyCluster => engine.Options.FollowsArchive;

    public bool ChecksMigrationHashes => engine.Parameter("plugin_check_migration_hash").AsBool;

    /// <summary>The time that a service gets for one callback.</summary>
    public TimeSpan CallbackLimit =>
        TimeSpan.FromSeconds(Math.Clamp(engine.Parameter("governor_plugin_rpc_timeout").AsDouble, 0.1, TimeSpan.SecondsPerDay));

    public bool HasTier(string name) => engine.Tiers.Any(tier => tier.Name == name);

    public PluginState Read()
    {
        using Transaction transaction = Begin(readOnly: true);
        return PluginRows.Read(transaction);
    }

    /// <summary>Empty when the version is not installed.</summary>
    public byte[] ReadPackage(PluginId id)
    {
        using Transaction transaction = Begin(readOnly: true);
        return PluginRows.PackageOf(id).Read(transaction);
    }

    /// <summary>Throws if the seal forbids the change, scripts aside. Call it before any code of the plugin runs.</summary>
    public Task CheckAsync(PluginChange change, CancellationToken cancel) => RunAsync(change with { Scripts = [] }, "ROLLBACK", cancel);

    /// <summary>Runs the scripts and writes the rows, in a session of its own. The commit itself cannot be cancelled.</summary>
    public Task CommitAsync(PluginChange change, CancellationToken cancel) => RunAsync(change, "COMMIT", cancel);

    /// <summary>
    /// Replaces the routes, without waiting for the disk: instances compare their routes with the table, and report them again.
    /// Does nothing while a statement about plugins is committing.
    /// </summary>
    public void TryChangeRoutes(Func<PluginState, IEnumerable<RouteRow>> routes)
    {
        engine.RequirePrimary("a change of routes");
        using Transaction transaction = Begin(readOnly: false);
        try
        {
            PluginState old = PluginRows.ReadForChange(transaction);
            PluginRows.Write(transaction, old, old with { Routes = [.. routes(old)] });
        }
        catch (LockWaitException)
        {
            return;
        }

        transaction.EndStatement();
        transaction.Commit();
    }

    private async Task RunAsync(PluginChange change, string ending, CancellationToken cancel)
    {
        string admin = engine.State.Users.Find(UserCatalog.Admin)!.Name;
        var session = (SqlSession)engine.OpenSession(new SessionOptions(admin, Database, IsAdminSocket: true) { IsCounted = false });
        await using (session.ConfigureAwait(false))
        {
            foreach ((string name, string value) in SessionSettings.Append(("application_name", $"plugin {change.Statement.Name}")))
            {
                session.SetStartupParameter(name, value);
            }

            using (cancel.Register(session.Abandon))
            {
                await RunAsync(session, "BEGIN").ConfigureAwait(false);
                foreach (MigrationScript script in change.Scripts)
                {
                    await RunAsync(session, script, cancel).ConfigureAwait(false);
                }

                await RunAsync(session, "RESET SESSION AUTHORIZATION; RESET ROLE").ConfigureAwait(false);
                await session.WriteAsync(change).ConfigureAwait(false);
            }

            cancel.ThrowIfCancellationRequested();
            await RunAsync(session, ending).ConfigureAwait(false);
        }
    }

    private static async Task RunAsync(SqlSession session, MigrationScript script, CancellationToken cancel)
    {
        const int LongestExcerpt = 256;
        (int start, string text) = (-1, "");
        try
        {
            foreach (Statement statement in SqlParser.ParseScript(script.Sql))
            {
                (start, text) = (statement.SourceStart, script.Sql.Substring(statement.SourceStart, statement.SourceLength));
                if (statement is TransactionStatement or CopyStatement or RestoreStatement)
                {
                    throw new DbException(
                        SqlStates.FeatureNotSupported, "a migration cannot contain transaction commands, COPY or RESTORE",
                        hint: "all files of a migration run in one transaction");
                }

                await RunAsync(session, text).ConfigureAwait(false);
            }
        }
        catch (DbException failed) when (!cancel.IsCancellationRequested)
        {
            int line = 1 + script.Sql.AsSpan(0, Math.Clamp(start < 0 ? failed.Position : start, 0, script.Sql.Length)).Count('\n');
            string excerpt = text.Length == 0 ? "" : $" `{text[..Math.Min(text.Length, LongestExcerpt)]}`";
            throw new DbException(
                failed.SqlState, $"Failed to apply `{script.Direction}` command (file: {script.File}){excerpt}: {failed.Message}",
                $"The error is at line {line}. Nothing was changed. {failed.Detail}".TrimEnd(), failed.Hint);
        }
    }

    private static ValueTask RunAsync(SqlSession session, string sql) =>
        session.SimpleQueryAsync(sql, IgnoredOutput.Instance, CancellationToken.None);

    private Transaction Begin(bool readOnly)
    {
        Transaction transaction = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly);
        transaction.BeginStatement();
        return transaction;
    }
}
