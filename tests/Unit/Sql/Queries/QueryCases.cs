using System.Runtime.CompilerServices;
using System.Text;

namespace Picodata.Unit.Sql.Queries;

/// <summary>Reads the files of queries with the answers of PostgreSQL 15. Statements without ORDER BY are compared without regard to order.</summary>
internal static class QueryCases
{
    public static string Folder { get; } = Path.Combine(Path.GetDirectoryName(ThisFile())!, "golden");

    /// <summary><c>writes</c> changes the rows, and comes last.</summary>
    public static string[] Names => ["joins", "subqueries", "aggregates", "windows", "sets", "scans", "writes"];

    /// <summary>The statements that make the tables.</summary>
    public static string[] Setup => File.ReadAllLines(Path.Combine(Folder, "setup.sql"));

    public static string PathOf(string name) => Path.Combine(Folder, name + ".txt");

    /// <summary>Empty when each statement of a file is answered as recorded.</summary>
    /// <param name="answer">Rows as psql -At prints them, <c>(none)</c>, or <c>ERROR</c> and the SQLSTATE.</param>
    public static async Task<string> DifferencesAsync(string name, Func<string, Task<string>> answer)
    {
        var differences = new StringBuilder();
        foreach ((string sql, List<string> expected) in Read(PathOf(name)))
        {
            List<string> given = Ordered(sql, (await answer(sql)).Split('\n'));
            if (!given.SequenceEqual(expected))
            {
                differences.Append($"{sql}\n  expected: {string.Join(" / ", expected)}\n  given:    {string.Join(" / ", given)}\n");
            }
        }

        return differences.ToString();
    }

    public static List<string> Ordered(string sql, IEnumerable<string> lines) =>
        sql.Contains("ORDER BY", StringComparison.Ordinal) ? [.. lines] : [.. lines.Order(StringComparer.Ordinal)];

    public static IEnumerable<(string Sql, List<string> Expected)> Read(string path)
    {
        string sql = "";
        List<string>? expected = null;
        foreach (string line in File.ReadAllLines(path))
        {
            if (line == "====" && expected is not null)
            {
                yield return (sql, expected);
                (sql, expected) = ("", null);
            }
            else if (line == "----")
            {
                expected = [];
            }
            else if (expected is null)
            {
                sql += (sql.Length > 0 ? "\n" : "") + line;
            }
            else
            {
                expected.Add(line);
            }
        }
    }

    private static string ThisFile([CallerFilePath] string path = "") => path;
}
