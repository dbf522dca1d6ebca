using System.Diagnostics;
using Npgsql;

namespace Picodata.Bench;

/// <summary>Queries that both servers answer in turns. A query's time is the median of its rounds.</summary>
/// <param name="script">Each query behind a line <c>-- name</c>.</param>
internal sealed class QueryRace(string script, int warmRounds, int rounds)
{
    private readonly (string Name, string Sql, List<double> Ours, List<double> Theirs)[] queries =
    [
        .. script.Split("-- ", StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split('\n', 2))
            .Select(parts => (parts[0], parts[1], new List<double>(), new List<double>())),
    ];

    /// <summary>Prints the times, and gives their ratios. Throws when an answer is empty or differs.</summary>
    /// <param name="prefix">Of the names.</param>
    /// <param name="aim">Ratios above it are marked.</param>
    public double[] Run(NpgsqlConnection here, NpgsqlConnection there, string prefix, double aim)
    {
        for (int round = 0; round < warmRounds + rounds; round++)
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

        return [.. queries.Select(query => Print(prefix + query.Name, Median(query.Ours), Median(query.Theirs), aim))];
    }

    /// <summary>Behind <see cref="Run"/>: prints the times of all queries together.</summary>
    public void PrintSum(double aim) => Print("sum", queries.Sum(query => Median(query.Ours)), queries.Sum(query => Median(query.Theirs)), aim);

    private double Median(List<double> times) => times.Skip(warmRounds).Order().ElementAt(rounds / 2);

    private static double Print(string name, double ours, double theirs, double aim)
    {
        string mark = ours > aim * theirs ? $", ABOVE {aim}x" : "";
        Console.WriteLine($"   {name,-36}{ours,7:F1} ms against {theirs,6:F1} ms: {Ratios.Of(name, ours / theirs)} PostgreSQL's time{mark}");
        return ours / theirs;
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
