using System.Text.RegularExpressions;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The catalog statements that real clients send, as <c>tests/Clients/record.py</c> has recorded them: each must run and have the columns that PostgreSQL has.</summary>
public sealed partial class ClientQueryTests(SharedInstance shared) : IClassFixture<SharedInstance>
{
    private static readonly string Folder = Path.Combine(InstanceProcess.Root, "tests", "Clients");

    [Theory]
    [InlineData("psql.sql")]
    [InlineData("jdbc.sql")]
    [InlineData("sqlalchemy.sql")]
    public async Task Catalog_statements_run_with_the_expected_columns(string file)
    {
        await using NpgsqlConnection connection = await shared.Instance.OpenAsync();
        foreach (string statement in (await File.ReadAllTextAsync(Path.Combine(Folder, "setup.sql"))).Split(";\n", StringSplitOptions.RemoveEmptyEntries))
        {
            await using var command = new NpgsqlCommand(statement, connection);
            try
            {
                await command.ExecuteNonQueryAsync();
            }
            catch (PostgresException present) when (present.SqlState is "42P07")
            {
                continue;
            }
        }

        var failures = new List<string>();
        foreach (Entry entry in Entries(await File.ReadAllTextAsync(Path.Combine(Folder, file))))
        {
            if (await ProblemAsync(connection, entry) is string problem)
            {
                failures.Add($"{problem}\n{entry.Sql}\n");
            }
        }

        Assert.True(failures.Count == 0, $"{failures.Count} failed\n{string.Join('\n', failures)}");
    }

    private static async Task<string?> ProblemAsync(NpgsqlConnection connection, Entry entry)
    {
        try
        {
            string sql = await WithOidsAsync(connection, entry.Sql);
            await using var command = new NpgsqlCommand(sql, connection);
            for (int i = 0; i < entry.ParameterCount; i++)
            {
                command.Parameters.Add(new NpgsqlParameter { Value = DBNull.Value });
            }

            await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
            string[] names = Enumerable.Range(0, reader.FieldCount).Select(reader.GetName).ToArray();
            while (await reader.ReadAsync())
            {
                // every row must arrive
            }

            return names.SequenceEqual(entry.Columns) ? null : $"columns {string.Join(',', names)} instead of {string.Join(',', entry.Columns)}";
        }
        catch (PostgresException error)
        {
            return $"{error.SqlState} {error.MessageText} at {error.Position}";
        }
    }

    private static async Task<string> WithOidsAsync(NpgsqlConnection connection, string sql)
    {
        foreach (Match match in OidReference().Matches(sql))
        {
            await using var find = new NpgsqlCommand("select coalesce(to_regclass($1)::oid, 0::oid)", connection);
            find.Parameters.Add(new NpgsqlParameter { Value = match.Groups[1].Value });
            sql = sql.Replace(match.Value, Convert.ToString(await find.ExecuteScalarAsync()), StringComparison.Ordinal);
        }

        return sql;
    }

    /// <summary>The columns in a comment, the statement, and a line <c>;;</c>.</summary>
    private static IEnumerable<Entry> Entries(string text) => text.Split("\n;;\n", StringSplitOptions.RemoveEmptyEntries)
        .Select(part => part.Split('\n', 2)).Select(part => new Entry(part[1], part[0]["-- ".Length..].Split(", ")));

    [GeneratedRegex(@"\{oid:(\w+)\}")]
    private static partial Regex OidReference();

    [GeneratedRegex(@"\$(\d+)")]
    private static partial Regex Parameter();

    private sealed record Entry(string Sql, string[] Columns)
    {
        public int ParameterCount => Parameter().Matches(Sql).Select(match => int.Parse(match.Groups[1].Value)).DefaultIfEmpty().Max();
    }
}
