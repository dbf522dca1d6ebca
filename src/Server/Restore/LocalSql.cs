using Microsoft.Extensions.Logging.Abstractions;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>A SQL engine in this process over a database that no instance runs on, and a session of admin there. Owns the database.</summary>
internal sealed class LocalSql : IAsyncDisposable
{
    private SqlEngine? engine;
    private Task serving = Task.CompletedTask;

    private LocalSql(Database database) => Database = database;

    public Database Database { get; }

    public PgClient Session { get; private set; } = null!;

    public static async Task<LocalSql> OpenAsync(Database database, CancellationToken cancel)
    {
        var sql = new LocalSql(database);
        try
        {
            var about = new SqlEngineOptions { InstanceUuid = database.InstanceUuid, ReplicasetUuid = database.ReplicasetUuid, ClusterUuid = database.ReplicasetUuid, IsOffline = true };
            sql.engine = await SqlEngine.OpenAsync(database, about, TimeProvider.System, new Random(), NullLogger.Instance, cancel);
            var options = new PgWireOptions { TrustedUser = "admin" };
            var stream = new LocalStream(new PgConnectionService(sql.engine, options, TimeProvider.System, NullLogger.Instance));
            sql.serving = stream.Served;
            sql.Session = await PgClient.BeginAsync(stream, cancel, PgClient.FirstDatabase);
            return sql;
        }
        catch
        {
            await sql.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Session?.Dispose();
        await serving;
        if (engine is not null)
        {
            await engine.DisposeAsync();
        }

        await Database.DisposeAsync();
    }
}
