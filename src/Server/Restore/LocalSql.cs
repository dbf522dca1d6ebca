using Microsoft.Extensions.Logging.Abstractions;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>A SQL engine in this process over a database that no instance runs on, and a session of admin there. Owns the database.</summary>
internal sealed class LocalSql : IAsyncDisposable
{
    private readonly List<(PgClient Client, Task Served)> sessions = [];
    private SqlEngine? engine;

    private LocalSql(Database database) => Database = database;

    public Database Database { get; }

    public SqlEngine Engine => engine!;

    public PgClient Session { get; private set; } = null!;

    public static async Task<LocalSql> OpenAsync(Database database, CancellationToken cancel)
    {
        var sql = new LocalSql(database);
        try
        {
            var about = new SqlEngineOptions { InstanceUuid = database.InstanceUuid, ReplicasetUuid = database.ReplicasetUuid, ClusterUuid = database.ReplicasetUuid, IsOffline = true };
            sql.engine = await SqlEngine.OpenAsync(database, about, TimeProvider.System, new Random(), NullLogger.Instance, cancel);
            sql.Session = await sql.ConnectAsync(PgClient.FirstDatabase, cancel);
            return sql;
        }
        catch
        {
            await sql.DisposeAsync();
            throw;
        }
    }

    /// <summary>A further session of admin. It ends when this is disposed of.</summary>
    public async Task<PgClient> ConnectAsync(string database, CancellationToken cancel)
    {
        var options = new PgWireOptions { TrustedUser = "admin" };
        var stream = new LocalStream(new PgConnectionService(engine!, options, TimeProvider.System, NullLogger.Instance));
        PgClient client = await PgClient.BeginAsync(stream, cancel, database);
        sessions.Add((client, stream.Served));
        await client.QueryAsync(NeutralSettings.All, cancel);
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        foreach ((PgClient client, Task served) in sessions)
        {
            client.Dispose();
            await served;
        }

        if (engine is not null)
        {
            await engine.DisposeAsync();
        }

        await Database.DisposeAsync();
    }
}
