using System.Diagnostics;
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
        var queries = Read("queries.sql").Split("-- ", StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split('\n', 2))
            .Select(parts => (Name: parts[0], Sql: parts[1], Ours: new List<double>(), Theirs: new List<double>())).ToArray();
        for (int round = 0; round < WarmRounds + Rounds; round++)
        {
            foreach (var query in queries)
            {
                List<string> answer = Ask(here, query.Sql, query.Ours);
                if (answer.Count == 0 || !answer.SequenceEqual(Ask(there, query.Sql, query.Theirs)))
                {
                    throw new InvalidOperationException($"{query.Name}: the answer is empty or differs from PostgreSQL's");
                }
            }
        }

        foreach (var query in queries)
        {
            Print(query.Name, Median(query.Ours), Median(query.Theirs), aim: 3);
        }

        Print("sum", queries.Sum(query => Median(query.Ours)), queries.Sum(query => Median(query.Theirs)), aim: 1);
    }

    private static string Read(string name) => File.ReadAllText(Path.Combine(Shell.FindRoot(), "bench", "Analysis", name));

    private static double Median(List<double> times) => times.Skip(WarmRounds).Order().ElementAt(Rounds / 2);

    private static void Print(string name, double ours, double theirs, int aim) => Console.WriteLine(
        $"   {name,-36}{ours,7:F1} ms against {theirs,6:F1} ms: {Ratios.Of(name, ours / theirs)} PostgreSQL's time{(ours > aim * theirs ? $", ABOVE {aim}x" : "")}");

    private static NpgsqlConnection Load(SqlPeer peer)
    {
        peer.Start();
        foreach (string statement in Read("data.sql").Split(";\n", StringSplitOptions.RemoveEmptyEntries))
        {
            peer.Query(statement);
        }

        return peer.Open();
    }

    /// <summary>The rows as text. Adds the milliseconds that they took.</summary>
    private static List<string> Ask(NpgsqlConnection connection, string sql, List<double> times)
    {
        var rows = new List<string>();
        var watch = Stopwatch.StartNew();
        using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
        using NpgsqlDataReader reader = command.ExecuteReader();
        while (reader.Read())
        {
            rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? "NULL" : reader.GetString(i))));
        }

        times.Add(watch.Elapsed.TotalMilliseconds);
        return rows;
    }
}
