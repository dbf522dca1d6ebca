using System.Diagnostics;
using Npgsql;

namespace Picodata.Bench;

/// <summary>Writes under a foreign key against both servers in turn: single inserts of children, COPY of them, and a DELETE of parents that cascades.</summary>
/// <param name="children">Rows of the COPY; there is a parent for every ten.</param>
internal sealed class KeysRun(string root, int seconds, int children)
{
    private readonly int parents = Math.Max(children / 10, 1);

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        using SqlPeer theirs = new PostgresPeer(root);
        foreach (SqlPeer peer in new[] { ours, theirs })
        {
            peer.Start();
            peer.Query($"""
                CREATE TABLE parents (id bigint PRIMARY KEY, name text NOT NULL);
                CREATE TABLE children (id bigserial PRIMARY KEY, parent bigint NOT NULL REFERENCES parents ON DELETE CASCADE);
                CREATE INDEX ON children (parent);
                INSERT INTO parents SELECT i, 'parent ' || i FROM generate_series(1, {parents}) AS i
                """);
        }

        Tell($"COPY of {children:N0} children", Load(ours), Load(theirs));
        (double a, double b) = (Inserts(ours), Inserts(theirs));
        Console.WriteLine($"   single inserts, 8 clients: {a:N0} tps against {b:N0}: {Ratios.Of("single inserts", a / b)} PostgreSQL");
        Tell($"DELETE of {parents / 2:N0} parents with their children", Delete(ours), Delete(theirs));
    }

    private static void Tell(string what, TimeSpan ours, TimeSpan theirs) =>
        Console.WriteLine($"   {what}: {ours.TotalSeconds:F2} s against {theirs.TotalSeconds:F2} s: {Ratios.Of(what, theirs / ours)} PostgreSQL");

    private TimeSpan Load(SqlPeer peer)
    {
        using NpgsqlConnection connection = peer.Open();
        var random = new Random(1);
        var watch = Stopwatch.StartNew();
        using (TextWriter writer = connection.BeginTextImport("COPY children (parent) FROM STDIN"))
        {
            for (int i = 0; i < children; i++)
            {
                writer.Write($"{random.Next(parents) + 1}\n");
            }
        }

        return watch.Elapsed;
    }

    /// <summary>Only of the second half of the parents: the faster server must not have more to delete.</summary>
    private double Inserts(SqlPeer peer)
    {
        string script = Path.Combine(root, "keys.sql");
        File.WriteAllText(script, $"\\set parent random({(parents / 2) + 1}, {parents})\nINSERT INTO children (parent) VALUES (:parent);\n");
        return PgBenchRuns.Tps(peer, 8, seconds, "prepared", ["-f", script]);
    }

    private TimeSpan Delete(SqlPeer peer)
    {
        peer.Query("ANALYZE");
        var watch = Stopwatch.StartNew();
        peer.Query($"DELETE FROM parents WHERE id <= {parents / 2}");
        TimeSpan taken = watch.Elapsed;
        return peer.Query($"SELECT count(*) FROM children WHERE parent <= {parents / 2}") is 0L ? taken : throw new InvalidOperationException($"{peer.Name} has left children without parents");
    }
}
