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
            await sql.EnterAsync(null, cancel);
            return sql;
        }
        catch
        {
            await sql.DisposeAsync();
            throw;
        }
    }

    /// <summary>From here on <see cref="Session"/> is one in this database.</summary>
    /// <param name="database">Null for the first.</param>
    public async Task EnterAsync(string? database, CancellationToken cancel)
    {
        Session?.Dispose();
        await serving;
        var stream = new LocalStream(new PgConnectionService(engine!, new PgWireOptions { TrustedUser = "admin" }, TimeProvider.System, NullLogger.Instance));
        serving = stream.Served;
        Session = await PgClient.BeginAsync(stream, cancel, database ?? PgClient.FirstDatabase);

        // whatever was set for the database, names are printed as the cluster's session reads them
        await Session.QueryAsync("SET search_path = public", cancel);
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
