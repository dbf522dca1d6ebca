using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Applies the parameters of ALTER SYSTEM that govern this instance. They take effect without a restart.</summary>
internal sealed class EngineParameters(Database database, SqlEngineOptions options, CommittedCatalog committed)
{
    /// <summary>The allowance for a connection that has not logged in: its buffers, its start-up packet and its TLS session.</summary>
    private const int BytesOfLogin = 128 << 10;

    /// <summary>Bytes that one statement may hold.</summary>
    public long StatementMemoryLimit { get; private set; } = 256 << 20;

    public Storage.Files.ScratchSpace Scratch { get; } = database.NewScratchSpace(options.MayOpenFile);

    /// <summary>The time limit for sessions that set none; zero for no limit.</summary>
    public TimeSpan StatementTimeout { get; private set; }

    public long MaxConnections => committed.State.Config.Integer("max_connections");

    /// <summary>All clients reconnect together after a failover. Their log-ins may take a quarter of the clients' memory again.</summary>
    public int LoginsAtOnce => (int)Math.Min(
        committed.Loaded.Config.Integer("max_connections"),
        options.ClientMemory.Limit == 0 ? int.MaxValue : options.ClientMemory.Limit / 4 / BytesOfLogin);

    /// <summary>Puts the stored parameters into effect.</summary>
    public void Apply()
    {
        SystemConfiguration config = committed.State.Config;
        StatementMemoryLimit = config.Integer("sql_statement_memory_max");
        Scratch.Limit = config.Integer("sql_statement_disk_max");
        StatementTimeout = config.Seconds("sql_statement_timeout");
        options.ClusterRows?.Govern(
            "governor_auto_offline_timeout", config.Seconds("governor_auto_offline_timeout").TotalSeconds, standard: 30);
        options.ClusterRows?.Govern("rebalancer_enabled", config.Bool("rebalancer_enabled") ? 1 : 0, standard: 0);
        DatabaseParameters.Apply(database, config);
    }
}
