using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// pgbench where every acknowledged commit is on two disks: two instances in sync here (and a third without rows, whose vote makes failover possible), PostgreSQL with one synchronous
/// standby there, which fails over by hand. The ratio of transactions a second.
/// </summary>
internal sealed class StandbyRun(string root, int seconds)
{
    private const string Scale = "10";

    public void Run()
    {
        using var theirs = new PostgresPairPeer(root);
        theirs.Start();
        ClusterProcesses cluster = ClusterProcesses.StartAsync(Path.Combine(root, "standby"), 2, ClusterProcesses.Apart(3), "--memtx-memory", "4G", "--log-level", "warn").GetAwaiter().GetResult();
        try
        {
            cluster.UntilWholeAsync(2).GetAwaiter().GetResult();
            using var ours = new InstancePeer(cluster[cluster.PrimaryAsync().GetAwaiter().GetResult()]);
            Compare(ours, theirs);
        }
        finally
        {
            cluster.DisposeAsync().GetAwaiter().GetResult();
        }
    }

    private void Compare(SqlPeer ours, SqlPeer theirs)
    {
        foreach (SqlPeer peer in new[] { ours, theirs })
        {
            peer.PgBench("-i", "-q", "-s", Scale);
        }

        PgBenchRuns.Warm(ours, seconds);
        foreach (string mode in new[] { "simple", "prepared" })
        {
            foreach ((string name, string[] flags) in new (string, string[])[] { ("TPC-B-like", []), ("-N", ["-N"]) })
            {
                foreach (int clients in new[] { 8, 32 })
                {
                    (double a, double b) = PgBenchRuns.InTurn(ours, theirs, Tps);
                    Console.WriteLine($"   {name,-10} {mode,-8} {clients,2} clients  {a,7:N0} tps against {b,7:N0}: {Ratios.Of($"{name} {mode}, {clients} clients", a / b)} PostgreSQL with a synchronous standby");

                    double Tps(SqlPeer peer) => PgBenchRuns.Tps(peer, clients, Math.Max(1, seconds / 2), mode, flags);
                }
            }
        }
    }
}

/// <summary>PostgreSQL 15 with a standby that has every acknowledged commit on its disk.</summary>
internal sealed class PostgresPairPeer(string root) : PostgresPeer(root)
{
    private readonly string standby = Path.Combine(root, "postgres-standby");
    private System.Diagnostics.Process? second;

    public override string Name => "PostgreSQL 15 with a synchronous standby";

    public override void Start()
    {
        base.Start();
        Directory.CreateDirectory(standby);
        if (Shell.IsRoot)
        {
            Shell.Run("chown", "postgres", standby);
        }

        Shell.Run("chmod", "700", standby);
        AsPostgres(Bin + "pg_basebackup", "-D", standby, "-h", "127.0.0.1", "-p", Port.ToString(), "-U", "postgres", "-R", "-X", "stream", "-c", "fast");
        second = Serve(standby, Shell.FreePort());
        Query("ALTER SYSTEM SET synchronous_standby_names = '*'");
        Query("SELECT pg_reload_conf()");
        Shell.Await(second, standby + ".log", () => Query("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'") is 1L);
    }

    public override void Stop()
    {
        Shell.Run("kill", "-INT", second!.Id.ToString());
        second.WaitForExit();
        base.Stop();
    }
}
