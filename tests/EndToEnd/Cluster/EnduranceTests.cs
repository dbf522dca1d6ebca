using System.Collections.Concurrent;
using System.Diagnostics;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>
/// A thousand connections, large commits and failovers, for PICODATA_MINUTES (120): whoever asks gets an answer, an error, or the end of the connection. Silence is the failure.
/// </summary>
[Collection(nameof(IdleMachine))]
public sealed class EnduranceTests(ITestOutputHelper output)
{
    /// <summary>With the writers and those who watch they are the thousand that an instance admits.</summary>
    private const int Readers = 985, Writers = 4, LargeRows = 300_000;

    private static readonly TimeSpan Length = Soak.Minutes(120);
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(60), Round = TimeSpan.FromMinutes(2), Alone = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<string> silences = new();
    private long answers, largeCommits;

    [Fact]
    [Trait("speed", "long")]
    [Trait("slice", "never")]
    public async Task No_connection_and_no_instance_stops_answering()
    {
        using var folder = new TempDirectory();
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(folder.Path, 2, ClusterProcesses.Apart(3), "--memtx-memory", "2G");
        await cluster.UntilWholeAsync(2);
        await cluster["i1"].ScalarAsync("ALTER SYSTEM SET memtx_checkpoint_interval = 300");
        await cluster["i1"].ScalarAsync("CREATE TABLE large (id int PRIMARY KEY, n int)");
        await cluster["i1"].ScalarAsync($"INSERT INTO large SELECT g, 0 FROM generate_series(1, {LargeRows}) g");
        await using AckedWriters writers = await AckedWriters.StartAsync(() => [.. cluster.Running], Writers, (int)Silence.TotalSeconds);
        writers.Rest = TimeSpan.FromMilliseconds(50);
        using var over = new CancellationTokenSource(Length);
        Task clients = Task.WhenAll(Enumerable.Range(0, Readers + 1).Select(number => AskAsync(cluster, number, over.Token)));
        var chance = new Random(1);
        int kills = 0, failovers = 0;
        using var rounds = new PeriodicTimer(Round);
        for (; await rounds.WaitForNextTickAsync() && !over.IsCancellationRequested && silences.IsEmpty; kills++)
        {
            (string victim, _) = await KillRounds.ChooseAsync(cluster, kills, chance);
            Assert.Equal(3, cluster.Running.Count());
            cluster.Kill(victim);

            // on a crowded machine it may just have become the only member in sync: then nobody may write until it is back
            Task write = writers.FirstAfterAsync(Stopwatch.GetTimestamp(), Silence, cluster.Logs);
            await Task.WhenAny(write, Task.Delay(Alone, CancellationToken.None));
            failovers += write.IsCompletedSuccessfully ? 1 : 0;
            await cluster.StartAgainAsync(victim);
            await write;
            await cluster.UntilWholeAsync(2);
            output.WriteLine($"{kills + 1} kills, {failovers} served without the victim, {answers} answers, {largeCommits} large commits, {writers.Acks.Count} rows");
        }

        await over.CancelAsync();
        await clients;
        await writers.StopAsync();
        Assert.True(silences.IsEmpty && !writers.Failures.ContainsKey("timeout"), $"{string.Join('\n', silences.Take(10))}\n{AckedWriters.Describe(writers.Failures)}\n{cluster.Logs()}");
        Assert.Equal("", await writers.CheckAsync(cluster.Running.First()));
        Assert.Equal(1L, await cluster.RunAsync("SELECT count(DISTINCT n) FROM large"));
        Assert.True(failovers > kills / 2 && largeCommits > 0 && answers > Readers);
    }

    /// <summary>Client 0 makes the large commits. The others read a row, now and then many, and rest in between.</summary>
    private async Task AskAsync(ClusterProcesses cluster, int number, CancellationToken over)
    {
        var chance = new Random(number);
        while (await RestAsync(chance.Next(5000), over))
        {
            InstanceProcess instance = cluster[$"i{chance.Next(1, 4)}"];
            long begun = Stopwatch.GetTimestamp();
            try
            {
                await using var connection = new NpgsqlConnection($"{instance.ConnectionString};Timeout={Silence.TotalSeconds};Command Timeout={Silence.TotalSeconds}");
                await connection.OpenAsync(CancellationToken.None);
                do
                {
                    string sql = number == 0 ? "UPDATE large SET n = n + 1"
                        : chance.Next(200) == 0 ? $"SELECT * FROM large WHERE id > {chance.Next(LargeRows)} ORDER BY id LIMIT 10000"
                        : $"SELECT n FROM large WHERE id = {chance.Next(LargeRows)}";
                    await using var command = new NpgsqlCommand(sql, connection);
                    begun = Stopwatch.GetTimestamp();
                    await command.ExecuteNonQueryAsync(CancellationToken.None);
                    Interlocked.Increment(ref number == 0 ? ref largeCommits : ref answers);
                }
                while (await RestAsync(chance.Next(number == 0 ? 60_000 : 4000), over));
            }
            catch (Exception ended) when (ended is NpgsqlException or TimeoutException)
            {
                TimeSpan waited = Stopwatch.GetElapsedTime(begun);
                if (waited > Silence * 0.9)
                {
                    string when = $"from {DateTime.UtcNow - waited:HH:mm:ss} for {waited.TotalSeconds:F0} s";
                    silences.Enqueue($"client {number} of {instance.Directory}, {when}: {ended.Message} {ended.InnerException?.Message}");
                }
            }
        }
    }

    /// <summary>False when the run is over.</summary>
    private static async Task<bool> RestAsync(int milliseconds, CancellationToken over)
    {
        await Task.Delay(milliseconds, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !over.IsCancellationRequested;
    }
}
