using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>
/// Clumsy, greedy and broken clients at random, beside one that behaves, on an instance with 2 GB of memory: the one hardly notices, and when the others are gone so is what they took.
/// The seed is in the message of a failure, and <c>PICODATA_SEED</c> sets that of the long test.
/// </summary>
public sealed class BadNeighboursTests : IDisposable
{
    private const string User = "bob", Password = "Passw0rdX";

    /// <summary>What a container of 2 GB lets the runtime take; and what it may have in all.</summary>
    private const long HeapLimit = 1536L << 20, MemoryLimit = 2L << 30;

    private const int Neighbours = 12;

    private static readonly string[] Greedy =
    [
        "select count(*) from generate_series(1, 1000000000)",
        "select count(*) from generate_series(1, 100000) a, generate_series(1, 100000) b",
        "select repeat('x', 1000) from generate_series(1, 10000000)",
        "select length(string_agg(repeat('x', 100), '')) from generate_series(1, 10000000)",
        "select count(*) from (select g from generate_series(1, 10000000) g order by md5(g::text)) x",
        "select '1e-5000000'::numeric is null, repeat('a', 3000000) ~ '(a{200}){200}b'",
        "select array_agg(g) from generate_series(1, 100000000) g",
        "select jsonb_agg(g) from generate_series(1, 100000000) g",
        "select pg_sleep(100)",
    ];

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "long")]
    public Task One_client_costs_the_others_little() => RunAsync(TimeSpan.FromMinutes(1), 1, mostMilliseconds: 1000, isWarm: false);

    [Fact]
    public async Task A_statement_ends_when_its_client_has_gone()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync($"CREATE USER {User} WITH PASSWORD '{Password}' USING md5");
        foreach (string statement in new[] { "select count(*) from generate_series(1, 1000000000000)", "select repeat('x', 1000) from generate_series(1, 1000000000000)" })
        {
            using (RawClient client = await RawClient.ConnectAsync(instance, CancellationToken.None))
            {
                await client.LogInAsync(User, Password, CancellationToken.None);
                await client.QueryAsync(statement, CancellationToken.None);
                await UntilAsync(instance, 1L);
            }

            await UntilAsync(instance, 0L);
        }
    }

    private static Task UntilAsync(InstanceProcess instance, long running) => Poll.UntilAsync(
        async () => running.Equals(
            await instance.ScalarAsync($"SELECT count(*) FROM pg_stat_activity WHERE usename = '{User}' AND state = 'active'")),
        $"{running} statements run", seconds: 30);

    /// <param name="mostMilliseconds">For all but one percent of the good client's statements. The short run shares its machine with other tests.</param>
    /// <param name="isWarm">
    /// The runtime compiles code that runs often a second time, and that stays in memory. For code that runs once in a connection, this
    /// goes on for many minutes. A warm instance has had the load for a quarter of the run's length before its memory is first measured,
    /// and may grow by a tenth. A cold one may double.
    /// </param>
    private async Task RunAsync(TimeSpan length, int seed, double mostMilliseconds, bool isWarm)
    {
        using InstanceProcess instance = InstanceProcess.Planned(directory.Sub("i1"), []);
        instance.Environment["DOTNET_GCHeapHardLimit"] = HeapLimit.ToString("x", CultureInfo.InvariantCulture);

        // As in production. With the threshold of dev.cs, code that runs once a second would be compiled again only after an hour.
        instance.Environment["DOTNET_TC_CallCountThreshold"] = "0x1e";
        await instance.StartAgainAsync();
        await instance.ScalarAsync($"CREATE TABLE watch (id INT PRIMARY KEY, v INT); CREATE USER {User} WITH PASSWORD '{Password}' USING md5");

        await PlayAsync(instance, isWarm ? length / 4 : TimeSpan.FromSeconds(4), seed + 1, Neighbours);
        long before = await SettledMemoryAsync(instance, 0, TimeSpan.FromSeconds(isWarm ? 60 : 12));
        string terms = Elections(instance);

        (double alone, _, _) = await PlayAsync(instance, TimeSpan.FromSeconds(2), seed, neighbours: 0);
        (double slow, long peak, int asked) = await PlayAsync(instance, length, seed, Neighbours);
        string told = $"seed {seed}: {asked} statements, 99 % within {slow:F0} ms ({alone:F0} ms when alone); memory {before >> 20} MB, at most {peak >> 20} MB";
        Assert.False(instance.HasExited, $"{told}; its log: {instance.LogTail()}");
        await UntilAsync(instance, running: 0);
        long wanted = before + (isWarm ? before / 10 : before);
        long after = await SettledMemoryAsync(instance, wanted, TimeSpan.FromSeconds(60));
        told += $", {after >> 20} MB after it";
        TestContext.Current.TestOutputHelper?.WriteLine(told);
        Assert.Equal(terms, Elections(instance));
        Assert.True(peak < MemoryLimit, told);
        Assert.True(after <= wanted, told);
        Assert.True(slow < Math.Max(mostMilliseconds, 4 * alone), told);
    }

    /// <summary>How long all but one percent of the good client's statements take at most, in milliseconds; and what the instance held at most.</summary>
    private static async Task<(double Slow, long Peak, int Asked)> PlayAsync(InstanceProcess instance, TimeSpan length, int seed, int neighbours)
    {
        using var end = new CancellationTokenSource(length);
        Task[] others = [.. Enumerable.Range(0, neighbours).Select(i => Task.Run(() => AnnoyAsync(instance, new Random((seed * 1000) + i), end.Token)))];
        List<double> answers = [];
        long peak = 0;
        await using NpgsqlConnection connection = await instance.OpenAsync();
        await using var command = new NpgsqlCommand("INSERT INTO watch VALUES (1, 1) ON CONFLICT DO REPLACE; SELECT v FROM watch WHERE id = 1", connection);
        while (!end.IsCancellationRequested)
        {
            long begun = Stopwatch.GetTimestamp();
            await command.ExecuteScalarAsync(CancellationToken.None);
            answers.Add(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
            await Task.Delay(5, CancellationToken.None);
            peak = Math.Max(peak, Memory(instance));
        }

        await Task.WhenAll(others);
        return (answers.Order().ElementAt(answers.Count * 99 / 100), peak, answers.Count);
    }

    /// <summary>One bad client after the other. What becomes of them is their affair.</summary>
    private static async Task AnnoyAsync(InstanceProcess instance, Random random, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            try
            {
                using var patience = CancellationTokenSource.CreateLinkedTokenSource(end);
                patience.CancelAfter(random.Next(100, 1500));
                await ActAsync(instance, random, patience.Token);
            }
            catch (Exception refused) when (refused is IOException or SocketException or OperationCanceledException or ObjectDisposedException or NpgsqlException)
            {
                // the next one
            }
        }
    }

    private static async Task ActAsync(InstanceProcess instance, Random random, CancellationToken cancel)
    {
        int kind = random.Next(8);
        using RawClient client = await RawClient.ConnectAsync(instance, cancel);
        switch (kind)
        {
            case 0:
                await Task.Delay(-1, cancel); // says nothing
                return;
            case 1:
                byte[] noise = new byte[random.Next(1, 5000)];
                random.NextBytes(noise);
                await client.SendAsync(noise, cancel);
                await client.ReadAsync(cancel);
                return;
        }

        await client.LogInAsync(User, Password, cancel);
        switch (kind)
        {
            case 2:
                await client.SendPartAsync(120_000_000, random.Next(100_000_000), cancel);
                break;
            case 3:
                await client.QueryAsync($"select {string.Join(" + ", Enumerable.Repeat("1", random.Next(1, 20_000)))}", cancel);
                break;
            case 4:
                await client.QueryAsync("begin; " + string.Concat(Enumerable.Range(0, 500).Select(i => $"prepare p{i} as select {i}, repeat('{new string('x', 1000)}', 10);")), cancel);
                break;
            default:
                await client.QueryAsync(Greedy[random.Next(Greedy.Length)], cancel);
                break;
        }

        // some read what comes, slowly; others nothing
        while (kind % 2 == 1)
        {
            await client.ReadAsync(cancel);
            await Task.Delay(random.Next(3), cancel);
        }

        await Task.Delay(-1, cancel);
    }

    private static string Elections(InstanceProcess instance) => string.Join('\n', instance.LogLines().Where(line => line.Contains("election", StringComparison.OrdinalIgnoreCase) || line.Contains("new leader", StringComparison.Ordinal)));

    private static long Memory(InstanceProcess instance) => instance.StatusBytes("VmRSS:");

    /// <summary>Without the pages of mapped files. The kernel evicts and reloads tens of megabytes of those as it likes.</summary>
    private static long OwnMemory(InstanceProcess instance) => instance.StatusBytes("RssAnon:") + instance.StatusBytes("RssShmem:");

    /// <summary>What the process holds once it is at most <paramref name="wanted"/>, or the least that it held in that time.</summary>
    private static async Task<long> SettledMemoryAsync(InstanceProcess instance, long wanted, TimeSpan patience)
    {
        long least = OwnMemory(instance);
        await Poll.TryUntilAsync(
            () => Task.FromResult((least = Math.Min(least, OwnMemory(instance))) <= wanted), patience.TotalSeconds, pauseMs: 100);

        return least;
    }

    [Collection(nameof(IdleMachine))]
    public sealed class Alone
    {
        [Fact]
        [Trait("speed", "long")]
        [Trait("slice", "never")]
        public async Task One_client_costs_the_others_little_for_an_hour()
        {
            using var tests = new BadNeighboursTests();
            int seed = Environment.GetEnvironmentVariable("PICODATA_SEED") is { } given
                ? int.Parse(given, CultureInfo.InvariantCulture)
                : Environment.TickCount;
            await tests.RunAsync(Soak.Minutes(60), seed, mostMilliseconds: 100, isWarm: true);
        }
    }
}
