using Npgsql;

namespace Picodata.Bench;

/// <summary>
/// The 22 queries of TPC-H on both servers, at scale 0.1 and 1. Throws when answers differ.
/// The aim: half of PostgreSQL's time in the geometric mean, and no query above one and a half times.
/// </summary>
internal sealed class TpchRun(string root)
{
    private const int WarmRounds = 2, Rounds = 5;

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        using SqlPeer theirs = new PostgresPeer(root);
        ours.Start();
        theirs.Start();
        foreach (double scale in (double[])[0.1, 1])
        {
            Console.WriteLine($"   scale {scale}: loading");
            Parallel.Invoke(() => Load(ours, scale), () => Load(theirs, scale));
            theirs.Query("VACUUM ANALYZE");
            theirs.Query("CHECKPOINT");
            ours.Query("CHECKPOINT");
            using NpgsqlConnection here = ours.Open(), there = theirs.Open();

            // what serves PostgreSQL best when all data is in memory
            using var settings = new NpgsqlCommand("SET work_mem = '256MB'; SET random_page_cost = 1.1; SET jit = off", there);
            settings.ExecuteNonQuery();
            var queries = new QueryRace(Read("queries.sql").Replace(":fraction", $"{0.0001m / (decimal)scale}"), WarmRounds, Rounds);
            double[] ratios = queries.Run(here, there, $"{scale} ", aim: 1.5);
            Console.WriteLine($"   scale {scale}: geometric mean {Ratios.Of($"{scale} geometric mean", Math.Exp(ratios.Average(Math.Log)))}, "
                + $"the slowest {Ratios.Of($"{scale} the slowest", ratios.Max())} PostgreSQL's time");
        }
    }

    private static string Read(string name) => File.ReadAllText(Path.Combine(Shell.FindRoot(), "bench", "Tpch", name));

    private static void Load(SqlPeer peer, double scale)
    {
        var tables = new TpchData(scale).Tables();
        peer.Query(string.Concat(tables.Select(table => $"DROP TABLE IF EXISTS {table.Table};")));
        peer.Query(Read("schema.sql"));
        using NpgsqlConnection connection = peer.Open();
        foreach ((string table, IEnumerable<string> lines) in tables)
        {
            foreach (string[] part in lines.Chunk(500_000))
            {
                using TextWriter writer = connection.BeginTextImport($"COPY {table} FROM STDIN");
                Array.ForEach(part, line => writer.Write(line + "\n"));
            }
        }

        peer.Query(Read("indexes.sql"));
    }
}
