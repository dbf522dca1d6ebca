using System.Diagnostics;
using System.Text;
using Xunit;

namespace Picodata.Unit.Sql.Queries;

/// <summary>
/// Answers of queries against files of record whose answers PostgreSQL 15 gave. With GOLDEN_PSQL (a psql command with its connection, such
/// as <c>psql -h /tmp/x -p 5555 -d judge</c>, database with C collation, into which setup.sql was loaded) the answers are asked for anew.
/// </summary>
public sealed class GoldenQueryTests
{
    public static TheoryData<string> Files => [.. QueryCases.Names];

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Golden_answers_are_those_of_postgres(string name)
    {
        string path = QueryCases.PathOf(name);
        string? psql = Environment.GetEnvironmentVariable("GOLDEN_PSQL");
        if (psql is not null)
        {
            await File.WriteAllTextAsync(path, Record(psql, QueryCases.Read(path).Select(c => c.Sql)), TestContext.Current.CancellationToken);
        }

        await using QueryDatabase database = await QueryDatabase.OpenAsync(string.Join('\n', QueryCases.Setup));
        string differences = await QueryCases.DifferencesAsync(name, async sql => string.Join('\n', await Try(database, sql)));
        Assert.True(differences.Length == 0, differences);
    }

    private static async Task<List<string>> Try(QueryDatabase database, string sql)
    {
        try
        {
            List<string> rows = await database.ShowAsync(sql);
            return rows.Count == 0 ? ["(none)"] : rows;
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            return [$"CRASH {error.GetType().Name}: {error.Message} {error.StackTrace?.Split('\n')[0]}"];
        }
    }

    private static string Record(string psql, IEnumerable<string> statements)
    {
        var text = new StringBuilder();
        foreach (string sql in statements)
        {
            string[] words = psql.Split(' ');
            var start = new ProcessStartInfo(words[0]) { RedirectStandardOutput = true, RedirectStandardError = true };
            foreach (string argument in (string[])[.. words[1..], "-X", "-q", "-At", "-v", "VERBOSITY=sqlstate", "-c", sql])
            {
                start.ArgumentList.Add(argument);
            }

            using Process process = Process.Start(start)!;
            string output = process.StandardOutput.ReadToEnd(), error = process.StandardError.ReadToEnd();
            output = output.EndsWith('\n') ? output[..^1] : output;
            bool isNone = output.Length == 0 && (!sql.StartsWith("SELECT", StringComparison.Ordinal) || CountRows(psql, sql) == 0);
            string[] lines = error.Contains("ERROR:", StringComparison.Ordinal) ? ["ERROR " + error[(error.IndexOf("ERROR:", StringComparison.Ordinal) + 6)..].Trim()] : isNone ? ["(none)"] : output.Split('\n');
            text.Append(sql).Append("\n----\n").Append(string.Join('\n', QueryCases.Ordered(sql, lines))).Append("\n====\n");
        }

        return text.ToString();
    }

    /// <summary>An empty output is no row, or one row of one empty value.</summary>
    private static int CountRows(string psql, string sql)
    {
        string[] words = psql.Split(' ');
        var start = new ProcessStartInfo(words[0]) { RedirectStandardOutput = true };
        foreach (string argument in (string[])[.. words[1..], "-X", "-c", sql])
        {
            start.ArgumentList.Add(argument);
        }

        using Process process = Process.Start(start)!;
        return process.StandardOutput.ReadToEnd().Contains("(0 rows)", StringComparison.Ordinal) ? 0 : 1;
    }
}
