using System.Text.RegularExpressions;
using Npgsql;
using Picodata.EndToEnd.Cluster;
using Xunit;

namespace Picodata.EndToEnd.Differential;

/// <summary>
/// The same generated statements run on PostgreSQL 15 and on an instance; rows, column types (integers of any width are alike)
/// and SQLSTATEs must be the same, and so must the tables at the end. <c>PICODATA_SEEDS</c> says how many times, <c>PICODATA_FIRST_SEED</c> from which one on.
/// </summary>
[Trait("peer", "postgres")]
[Trait("speed", "long")]
public sealed class DifferentialTests
{
    private const int Statements = 400;

    private static readonly int Seeds = int.Parse(Environment.GetEnvironmentVariable("PICODATA_SEEDS") ?? "3");
    private static readonly int FirstSeed = int.Parse(Environment.GetEnvironmentVariable("PICODATA_FIRST_SEED") ?? "1");

    [Fact]
    public async Task Generated_statements_give_what_PostgreSQL_gives()
    {
        using var folder = new TempDirectory();
        using InstanceProcess instance = await InstanceProcess.StartAsync(Path.Combine(folder.Path, "instance"));
        await CompareAsync(instance, _ => Task.CompletedTask);
    }

    /// <summary>The same while the rows of all tables are on two replicasets: plans are cut into parts, and put together again.</summary>
    /// <param name="kind">Of the client's instance.</param>
    [Theory]
    [MemberData(nameof(MixedCluster.Kinds), MemberType = typeof(MixedCluster))]
    public async Task Generated_statements_over_spread_tables_give_what_PostgreSQL_gives(InstanceKind kind)
    {
        await using MixedCluster mixed = await MixedCluster.StartAsync(kind);
        ClusterProcesses cluster = mixed.Processes;
        using var end = new CancellationTokenSource();
        Task moving = Task.CompletedTask;
        await CompareAsync(mixed.Entry, async ours =>
        {
            foreach (string table in StatementGenerator.TableNames)
            {
                await cluster.UntilAsync($"{table} is spread", async () =>
                    (await RunAsync(ours, $"explain (costs off) select count(*) from {table}")).Rows.Any(line => line.Contains("Gather", StringComparison.Ordinal)));
            }

            moving = moving.IsCompleted ? MoveAsync(mixed, end.Token) : moving;
        });
        await end.CancelAsync();
        await moving;
    }

    [Fact]
    public async Task Generated_changes_of_tables_leave_what_PostgreSQL_leaves()
    {
        using var folder = new TempDirectory();
        using InstanceProcess instance = await InstanceProcess.StartAsync(Path.Combine(folder.Path, "instance"));
        await CompareChangesAsync(instance);
    }

    /// <summary>The same while rows are spread over two replicasets by a mover that works at the same time: some changes bring them home, and it takes them away again.</summary>
    [Theory]
    [MemberData(nameof(MixedCluster.Kinds), MemberType = typeof(MixedCluster))]
    public async Task Generated_changes_of_spread_tables_leave_what_PostgreSQL_leaves(InstanceKind kind)
    {
        await using MixedCluster mixed = await MixedCluster.StartAsync(kind);
        using var end = new CancellationTokenSource();
        Task moving = MoveAsync(mixed, end.Token);
        await CompareChangesAsync(mixed.Entry, pause: 60);
        await end.CancelAsync();
        await moving;
    }

    /// <summary>The log alone brings the same tables back after kill -9, and to a replica.</summary>
    [Fact]
    public async Task Generated_changes_of_tables_are_the_same_after_a_kill_and_on_a_replica()
    {
        using var folder = new TempDirectory();
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(folder.Sub("c"), replicationFactor: 2, ClusterProcesses.Apart(2));
        await CompareChangesAsync(cluster["i1"], atEnd: async theirs =>
        {
            cluster.Kill("i1");
            await cluster.StartAgainAsync("i1");
            await cluster.UntilInSyncAsync(2);
            foreach (string instance in cluster.Names)
            {
                await using var here = new NpgsqlConnection(cluster[instance].ConnectionString + ";Options=-c forward=off");
                await cluster.UntilAsync($"{instance} has sessions of its own", async () =>
                {
                    try
                    {
                        await here.OpenAsync();
                        return true;
                    }
                    catch (NpgsqlException)
                    {
                        return false; // it finds its role
                    }
                });
                foreach (string table in new[] { "a", "b", "c", "v" })
                {
                    Result mine = await RunAsync(here, $"select * from {table}"), other = await RunAsync(theirs, $"select * from {table}");
                    Assert.True(mine.Columns == other.Columns && (mine.IsError || mine.Alike(ordered: false).SequenceEqual(other.Alike(ordered: false))), $"{table} at {instance}\n  ours:       {mine}\n  PostgreSQL: {other}");
                }
            }
        });
    }

    /// <summary>The second replicaset is to have all, some or none of the rows, and again something else.</summary>
    private static async Task MoveAsync(MixedCluster cluster, CancellationToken end)
    {
        string[] placements = ["default_2", "default_2", "default_1", "default_2", "DEFAULT"];
        InstanceProcess instance = cluster.Processes["i1"];
        for (int round = 0; !end.IsCancellationRequested; round++)
        {
            await instance.ScalarAsync($"UPDATE _pico_replicaset SET weight = {round % 3} WHERE name = 'default_2'");
            if (cluster.IsPlaced)
            {
                await instance.ScalarAsync($"ALTER DATABASE picodata SET REPLICASET {placements[round % placements.Length]}");
            }

            await Task.Delay(700, CancellationToken.None);
        }
    }

    /// <param name="pause">Milliseconds now and then, for others to do something.</param>
    /// <param name="atEnd">Called behind each seed's last commit, with the connection to PostgreSQL.</param>
    private static async Task CompareChangesAsync(InstanceProcess instance, int pause = 0, Func<NpgsqlConnection, Task>? atEnd = null)
    {
        await using PostgresPeer peer = await PostgresPeer.StartAsync(Peer.Require("initdb"));
        await using var theirs = new NpgsqlConnection(peer.ConnectionString);
        await theirs.OpenAsync();
        var differences = new List<string>();
        for (int seed = FirstSeed; seed < FirstSeed + Seeds; seed++)
        {
            await using var ours = new NpgsqlConnection(instance.ConnectionString);
            await ours.OpenAsync();
            var generator = new SchemaGenerator(seed);
            var story = new List<string>();
            foreach (string sql in SchemaGenerator.Schema)
            {
                await BothAsync(ours, theirs, sql);
            }

            await BothAsync(ours, theirs, "begin");
            int before = differences.Count;
            for (int i = 1; i <= 60 && differences.Count == before; i++)
            {
                string sql = generator.Next();
                await CompareAsync(ours, theirs, sql, false, differences);
                if (differences.Count > before && (differences[^1].Split("ERR ").Length == 3 || differences[^1].Contains("default for column", StringComparison.Ordinal)))
                {
                    // a statement that is wrong in two ways: which one is told first is nobody's promise; and a default like '7' stays where it fits the new type too
                    differences.RemoveAt(before);
                }

                story.Add(sql);
                if (i % 10 == 0)
                {
                    await Task.Delay(pause);
                    await BothAsync(ours, theirs, i % 30 == 0 ? "rollback; begin" : "commit; begin");
                }
            }

            await BothAsync(ours, theirs, "commit");
            if (differences.Count > before)
            {
                differences[^1] = $"seed {seed}: {differences[^1]}\n  after: {string.Join("; ", story)}";
            }
            else if (atEnd is not null)
            {
                await atEnd(theirs);
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n", differences));
    }

    /// <param name="settle">Called when the tables are filled.</param>
    private static async Task CompareAsync(InstanceProcess instance, Func<NpgsqlConnection, Task> settle)
    {
        await using PostgresPeer peer = await PostgresPeer.StartAsync(Peer.Require("initdb"));
        await using var ours = new NpgsqlConnection(instance.ConnectionString);
        await using var theirs = new NpgsqlConnection(peer.ConnectionString);
        await ours.OpenAsync();
        await theirs.OpenAsync();
        var differences = new List<string>();
        for (int seed = FirstSeed; seed < FirstSeed + Seeds; seed++)
        {
            var generator = new StatementGenerator(seed);
            foreach (string sql in StatementGenerator.Schema.Concat(generator.Rows()))
            {
                Assert.Equal((await RunAsync(theirs, sql)).Columns, (await RunAsync(ours, sql)).Columns);
            }

            await settle(ours);
            int before = differences.Count;
            for (int i = 0; i < Statements; i++)
            {
                if (i % 8 == 0)
                {
                    await BothAsync(ours, theirs, i == 0 ? "begin" : i % 24 == 0 ? "rollback; begin" : "commit; begin");
                }

                (string sql, bool ordered) = generator.Next();
                await CompareAsync(ours, theirs, sql, ordered, differences);
                if (sql.StartsWith("select", StringComparison.Ordinal) && Parametrise(sql) is { Values.Length: > 0 } prepared)
                {
                    await CompareAsync(ours, theirs, prepared.Sql, ordered, differences, prepared.Values);
                }
            }

            await BothAsync(ours, theirs, "commit; begin");
            foreach (string table in StatementGenerator.TableNames)
            {
                await CompareAsync(ours, theirs, $"select * from {table}", false, differences);
            }

            await BothAsync(ours, theirs, "commit");
            for (int i = before; i < differences.Count; i++)
            {
                differences[i] = $"seed {seed}: {differences[i]}";
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n", differences));
    }

    /// <summary>
    /// Runs a statement on both, in a transaction that goes on for some statements, so that what it has written itself is read too. Who fails goes back to before the statement, as
    /// the other does then.
    /// </summary>
    private static async Task CompareAsync(NpgsqlConnection ours, NpgsqlConnection theirs, string sql, bool ordered, List<string> differences, params long[] values)
    {
        await BothAsync(ours, theirs, "savepoint before");
        Result mine = await RunAsync(ours, sql, values);
        Result other = await RunAsync(theirs, sql, values);
        await BothAsync(ours, theirs, mine.IsError || other.IsError ? "rollback to before" : "release before");
        if (!ordered)
        {
            mine.Rows.Sort(StringComparer.Ordinal);
            other.Rows.Sort(StringComparer.Ordinal);
        }

        // who computes a value that nobody needs may find it impossible, and which of equal numbers DISTINCT keeps (1.0 or 1.00) is nobody's promise
        bool isLuck = mine.IsImpossible != other.IsImpossible || (mine.Columns == other.Columns && mine.Alike(ordered).SequenceEqual(other.Alike(ordered)));
        if ((mine.Columns != other.Columns || (!mine.IsError && !mine.Rows.SequenceEqual(other.Rows))) && !isLuck)
        {
            differences.Add($"{sql}{(values.Length == 0 ? "" : " with " + string.Join(", ", values))}\n  ours:       {mine}\n  PostgreSQL: {other}");
        }
    }

    /// <summary>The statement with parameters for numbers, and the numbers.</summary>
    private static (string Sql, long[] Values) Parametrise(string sql)
    {
        var values = new List<long>();
        string made = Regex.Replace(sql, @"(?<![\w.'])-?\d+::bigint|(?<=([=<>]|between|and|limit|offset) )-?\d+(?=$|[ ,)])", number =>
        {
            values.Add(long.Parse(number.Value.Split(':')[0]));
            return $"${values.Count}";
        });
        return (made, [.. values]);
    }

    private static async Task BothAsync(NpgsqlConnection ours, NpgsqlConnection theirs, string sql)
    {
        Result mine = await RunAsync(ours, sql);
        Assert.False(mine.IsError, $"{sql}: {mine}");
        Assert.False((await RunAsync(theirs, sql)).IsError, sql);
    }

    /// <param name="Columns">Types of the columns, or <c>ERR</c> and the SQLSTATE.</param>
    internal sealed record Result(string Columns, List<string> Rows)
    {
        public bool IsError => Columns.StartsWith("ERR", StringComparison.Ordinal);

        /// <summary>A value was out of range or divided by zero, or a subquery gave several.</summary>
        public bool IsImpossible => Columns.StartsWith("ERR 2", StringComparison.Ordinal) && Columns[5] is '1' or '2';

        /// <summary>The rows without the zeros at the ends of numbers.</summary>
        public IEnumerable<string> Alike(bool ordered)
        {
            IEnumerable<string> rows = Rows.Select(row => Regex.Replace(row, @"(?<=\.\d*?)0+(?=\||$)", "").Replace(".|", "|", StringComparison.Ordinal).TrimEnd('.'));
            return ordered ? rows : rows.Order(StringComparer.Ordinal);
        }

        public override string ToString() => $"{Columns} {Rows.Count} rows: {string.Join("; ", Rows.Take(6))}";
    }

    /// <param name="values">Of parameters. With some the statement is prepared, and runs three times: the second time with each value one higher, and the third as at first.</param>
    internal static async Task<Result> RunAsync(NpgsqlConnection connection, string sql, params long[] values)
    {
        try
        {
            await using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
            foreach (long value in values)
            {
                command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = value });
            }

            if (values.Length > 0)
            {
                await command.PrepareAsync();
            }

            var rows = new List<string>();
            string types = "";
            for (int run = 0; run < (values.Length > 0 ? 3 : 1); run++)
            {
                for (int i = 0; i < values.Length; i++)
                {
                    ((NpgsqlParameter<long>)command.Parameters[i]).TypedValue = values[i] + (run % 2);
                }

                await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
                types = string.Join(",", Enumerable.Range(0, reader.FieldCount).Select(reader.GetDataTypeName));
                while (await reader.ReadAsync())
                {
                    rows.Add((run > 0 ? $"{run}: " : "") + string.Join("|", Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? "NULL" : reader.GetString(i))));
                }
            }

            return new Result(types.Replace("integer", "bigint", StringComparison.Ordinal).Replace("smallint", "bigint", StringComparison.Ordinal), rows);
        }
        catch (PostgresException error)
        {
            // PostgreSQL has two codes for types that do not fit, and chooses by the place
            return new Result("ERR " + error.SqlState.Replace("42846", "42804", StringComparison.Ordinal), [error.MessageText]);
        }
    }
}
