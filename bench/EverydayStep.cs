using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Npgsql;

namespace Picodata.Bench;

/// <summary>
/// One step of <c>bench/Everyday/steps.sql</c>. Only <paramref name="Sql"/> is timed. The parts behind <c>--- before</c> and
/// <c>--- after</c> run around it, and the rows of <c>--- input</c> go to its <c>COPY FROM STDIN</c>.
/// </summary>
internal sealed partial record EverydayStep(string Name, string Sql, string? Before, string? After, string? Input)
{
    public static EverydayStep[] Parse(string script) => [.. StepLine().Split(script).Skip(1).Select(ParseOne)];

    /// <summary>Returns the milliseconds of the timed part, and the rows of that part and of the part after it.</summary>
    public (double Milliseconds, string Answer) Run(NpgsqlConnection connection)
    {
        _ = Ask(connection, Before);
        string input = Ask(connection, Input);
        var watch = Stopwatch.StartNew();
        string answer = Input is null ? Ask(connection, Sql) : CopyIn(connection, input);
        return (watch.Elapsed.TotalMilliseconds, answer + Ask(connection, After));
    }

    private static EverydayStep ParseOne(string text)
    {
        string[] nameAndBody = text.Split('\n', 2), parts = PartLine().Split(nameAndBody[1]);
        return new EverydayStep(nameAndBody[0], parts[0], Part("before"), Part("after"), Part("input"));

        string? Part(string name) => parts.SkipWhile(part => part != name).ElementAtOrDefault(1);
    }

    private static string Ask(NpgsqlConnection connection, string? sql)
    {
        if (sql is null)
        {
            return "";
        }

        if (sql.Contains("TO STDOUT", StringComparison.Ordinal))
        {
            using TextReader exported = connection.BeginTextExport(sql);
            return exported.ReadToEnd();
        }

        var rows = new StringBuilder();
        using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
        using NpgsqlDataReader reader = command.ExecuteReader();
        do
        {
            while (reader.Read())
            {
                rows.AppendJoin('|', Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? "NULL" : reader.GetString(i)));
                rows.Append('\n');
            }
        }
        while (reader.NextResult());
        return rows.ToString();
    }

    private string CopyIn(NpgsqlConnection connection, string rows)
    {
        using TextWriter import = connection.BeginTextImport(Sql);
        import.Write(rows);
        return "";
    }

    [GeneratedRegex("^-- ", RegexOptions.Multiline)]
    private static partial Regex StepLine();

    [GeneratedRegex(@"^--- (\w+)\n", RegexOptions.Multiline)]
    private static partial Regex PartLine();
}
