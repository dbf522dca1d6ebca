using Npgsql;

namespace Picodata.EndToEnd.Matrix;

/// <summary>Creates, changes and uses the samples in a cluster.</summary>
internal static class SampleDatabase
{
    /// <summary>A table that has rows at every replicaset, whatever samples are chosen.</summary>
    public const string Ledger = "ledger.entry";

    public static async Task CreateAsync(MatrixCluster cluster)
    {
        await cluster.RunAsync(await File.ReadAllTextAsync(Path.Combine(Sample.Folder, "cluster.sql")), "postgres");
        await cluster.RunAsync(string.Concat(Sample.All.Select(sample => sample.Create)) + $"""
            CREATE SCHEMA ledger;
            CREATE TABLE {Ledger} (id int PRIMARY KEY, amount int) DISTRIBUTED BY (id) :placed;
            INSERT INTO {Ledger} SELECT g, 1 FROM generate_series(1, 200) AS x(g);
            """);
        await cluster.UntilSpreadAsync(Ledger);
    }

    public static Task ChangeAsync(MatrixCluster cluster) =>
        cluster.RunAsync(string.Concat(Sample.All.Select(sample => sample.Change)) + $"UPDATE {Ledger} SET amount = 2;");

    /// <summary>Runs the checks of every sample in one transaction each, and returns those that fail.</summary>
    /// <param name="commits">False: the transactions are rolled back.</param>
    public static async Task<List<string>> UseAsync(MatrixCluster cluster, bool commits)
    {
        var failures = new List<string>();
        foreach (Sample sample in Sample.All)
        {
            await using NpgsqlConnection connection = await cluster.OpenAsync();
            await AnswerAsync(connection, $"SET search_path = {sample.Schema}; BEGIN");
            foreach (Check check in sample.Uses)
            {
                await AnswerAsync(connection, "SAVEPOINT step");
                (string answer, string? error) = await AnswerAsync(connection, check.Sql);
                await AnswerAsync(connection, error is null ? "RELEASE step" : "ROLLBACK TO step");
                if (answer != check.Expected)
                {
                    failures.Add($"{sample.Schema}: {check.Sql} gives {answer} instead of {check.Expected} {error}");
                }
            }

            if (await AnswerAsync(connection, commits ? "COMMIT" : "ROLLBACK") is (_, { } refused))
            {
                failures.Add($"{sample.Schema}: the transaction could not end: {refused}");
            }
        }

        return failures;
    }

    /// <summary>The answer in the form of <see cref="Check.Expected"/>, and the message if it is an error.</summary>
    public static async Task<(string Answer, string? Error)> AnswerAsync(NpgsqlConnection connection, string sql)
    {
        try
        {
            await using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
            return (await command.ExecuteScalarAsync() switch { null => "ok", DBNull => "null", var text => (string)text }, null);
        }
        catch (PostgresException refused)
        {
            return (refused.SqlState, refused.MessageText);
        }
    }
}
