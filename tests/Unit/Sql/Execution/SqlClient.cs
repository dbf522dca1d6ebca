using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Unit.Sql.Execution;

/// <summary>The whole SQL engine in this process, over a modelled disk.</summary>
internal sealed class SqlServer : IAsyncDisposable
{
    private readonly Database database;
    private readonly SqlEngine engine;

    private SqlServer(Database database, SqlEngine engine)
    {
        this.database = database;
        this.engine = engine;
    }

    /// <param name="version">Of the program, as other members see it; null for this one's.</param>
    public static async Task<SqlServer> StartAsync(
        IAuditLog? audit = null, string? version = null, TimeProvider? clock = null, ILdapServer? ldap = null,
        Func<SqlEngineOptions, SqlEngineOptions>? adjust = null)
    {
        var time = new QuietTime();
        Database database = await Database.OpenAsync(
            new StorageOptions { Directory = "/data", WalMode = WalMode.Fsync, MemtxMemory = 256L << 20, CheckpointInterval = TimeSpan.Zero },
            new StorageEnvironment(new ModelledDisk()) { Time = time, Random = new Random(1) }, CancellationToken.None);
        var options = new SqlEngineOptions { InstanceUuid = new Guid(1, 0, 0, new byte[8]), ReplicasetUuid = new Guid(2, 0, 0, new byte[8]), ClusterUuid = new Guid(3, 0, 0, new byte[8]), Audit = audit, Ldap = ldap };
        options = version is null ? options : options with { Version = version };
        options = adjust?.Invoke(options) ?? options;
        return new SqlServer(database, await SqlEngine.OpenAsync(database, options, clock ?? TimeProvider.System, new Random(1), NullLogger.Instance, CancellationToken.None));
    }

    /// <summary>The door of log-ins.</summary>
    public ISqlEngine Engine => engine;

    public SqlClient Connect(string user = "admin") => new(engine.OpenSession(new SessionOptions(user, "postgres", IsAdminSocket: true)));

    /// <summary>A session as a log-in over the network gives it: it ends with the user's right to be there.</summary>
    /// <param name="ended">Told when the connection is to end.</param>
    public SqlClient LogIn(string user, Action<DbException>? ended = null)
    {
        ISqlSession session = engine.OpenSession(new SessionOptions(user, "postgres"));
        session.SetTerminator(ended ?? (_ => { }));
        return new SqlClient(session);
    }

    /// <summary>Runs a text on a connection of its own.</summary>
    public async Task<string> RunAsync(string sql)
    {
        await using SqlClient client = Connect();
        return await client.RunAsync(sql);
    }

    /// <summary>Waits until a client's statement waits for a lock.</summary>
    public Task UntilBlockedAsync(SqlClient client) =>
        Poll.UntilAsync(async () => await RunAsync($"select cardinality(pg_blocking_pids({client.ProcessId}))") != "(0)");

    public async ValueTask DisposeAsync()
    {
        await engine.DisposeAsync();
        await database.DisposeAsync();
    }
}

/// <summary>One session and what it answered: rows as <c>(a,b)</c>, in the order of arrival.</summary>
internal sealed class SqlClient(ISqlSession session) : ISessionOutput, IAsyncDisposable
{
    private readonly StringBuilder rows = new();
    private readonly List<string> lines = [];
    private IReadOnlyList<ResultColumn> columns = [];

    public int ProcessId => session.ProcessId;

    /// <summary>Completion tag of the last statement.</summary>
    public string Tag { get; private set; } = "";

    /// <summary>Messages that came besides, since the session began or somebody emptied the list.</summary>
    public List<string> Notices { get; } = [];

    /// <summary>The data for the next COPY FROM STDIN.</summary>
    public string CopyInput { get; set; } = "";

    /// <summary>Runs a text; its rows.</summary>
    public async Task<string> RunAsync(string sql)
    {
        rows.Clear();
        try
        {
            await session.SimpleQueryAsync(sql, this, CancellationToken.None);
        }
        finally
        {
            // The test's next statement could stay on a thread for blocking statements, and wait there for a lock that the test holds.
            if (Thread.CurrentThread.Name == "statement")
            {
                await PoolThread.Anew;
            }
        }

        return rows.ToString();
    }

    /// <summary>Runs a text; its rows as psql -At prints them, or <c>(none)</c>.</summary>
    public async Task<string> LinesAsync(string sql)
    {
        lines.Clear();
        await RunAsync(sql);
        return lines.Count == 0 ? "(none)" : string.Join('\n', lines);
    }

    /// <summary>Runs a text; null when it failed with one of these SQLSTATEs. A block that is left behind is rolled back.</summary>
    public async Task<string?> TryAsync(string sql, params string[] states)
    {
        try
        {
            return await RunAsync(sql);
        }
        catch (DbException error) when (states.Contains(error.SqlState))
        {
            if (session.Status != TransactionStatus.Idle)
            {
                await session.SimpleQueryAsync("rollback", this, CancellationToken.None);
            }

            return null;
        }
    }

    public void Cancel() => session.Cancel();

    public void Abandon() => session.Abandon();

    void ISessionOutput.Row(ReadOnlySpan<Datum> values)
    {
        rows.Append(rows.Length > 0 ? " (" : "(");
        for (int i = 0; i < values.Length; i++)
        {
            rows.Append(i > 0 ? "," : "").Append(values[i].IsNull ? "-" : TypeCodec.For(columns[i].Type).ToText(values[i], TypeContext.Default));
        }

        rows.Append(')');
        lines.Add(string.Join('|', values.ToArray().Select((value, i) => value.IsNull ? "" : TypeCodec.For(columns[i].Type).ToText(value, TypeContext.Default))));
    }

    void ISessionOutput.RowDescription(IReadOnlyList<ResultColumn> description) => columns = description;

    void ISessionOutput.CommandComplete(string tag) => Tag = tag;

    void ICommandOutput.Notice(Notice notice) => Notices.Add(notice.Message);

    void ISessionOutput.ParameterStatus(string name, string value)
    {
    }

    void ISessionOutput.EmptyQuery()
    {
    }

    void ISessionOutput.PortalSuspended()
    {
    }

    void ICommandOutput.CopyOut(bool binary, int columnCount)
    {
    }

    void ICommandOutput.CopyData(ReadOnlySpan<byte> bytes)
    {
    }

    void ICommandOutput.CopyDone()
    {
    }

    void ICommandOutput.CopyIn(bool binary, int columnCount)
    {
    }

    ValueTask<ReadOnlyMemory<byte>> ICommandOutput.ReadCopyDataAsync(CancellationToken cancel)
    {
        (byte[] data, CopyInput) = (Encoding.UTF8.GetBytes(CopyInput), "");
        return new(data);
    }

    int ICommandOutput.PendingBytes => 0;

    ValueTask ICommandOutput.FlushAsync(CancellationToken cancel) => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => session.DisposeAsync();
}
