using Npgsql;

namespace Picodata.Bench;

/// <summary>
/// Queries shaped as those of TPC-H and TPC-DS (<c>bench/Analysis/</c>) on both servers. Throws when answers differ.
/// The aim: none takes more than three times PostgreSQL's time, and all together no longer than there.
/// </summary>
internal sealed class AnalysisRun(string root)
{
    private const int WarmRounds = 5, Rounds = 9;

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        using SqlPeer theirs = new PostgresPeer(root);
        using NpgsqlConnection here = Load(ours), there = Load(theirs);
        theirs.Query("VACUUM ANALYZE");
        var queries = new QueryRace(Read("queries.sql"), WarmRounds, Rounds);
        queries.Run(here, there, "", aim: 3);
        queries.PrintSum(aim: 1);
    }

    private static string Read(string name) => File.ReadAllText(Path.Combine(Shell.FindRoot(), "bench", "Analysis", name));

    private static NpgsqlConnection Load(SqlPeer peer)
    {
        peer.Start();
        foreach (string statement in Read("data.sql").Split(";\n", StringSplitOptions.RemoveEmptyEntries))
        {
            peer.Query(statement);
        }

        return peer.Open();
    }
}
