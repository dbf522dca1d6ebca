using Xunit;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>
/// Four random transactions at a time. Those that commit are replayed on a model in every order: one order has to give all their answers, and the
/// rows that are left.
/// </summary>
public sealed class InterleavingTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public async Task Serializable_transactions_have_a_serial_order(int replicasets, bool onThreads) =>
        Assert.Empty(await AnomaliesAsync("serializable", replicasets, onThreads, RoundsOf(replicasets)));

    [Theory]
    [Trait("speed", "long")]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public async Task Many_serializable_transactions_have_a_serial_order(int replicasets, bool onThreads) =>
        Assert.Empty(await AnomaliesAsync("serializable", replicasets, onThreads, 20 * RoundsOf(replicasets)));

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task The_same_interleavings_show_anomalies_in_repeatable_read(int replicasets) =>
        Assert.NotEmpty(await AnomaliesAsync("repeatable read", replicasets, onThreads: false, RoundsOf(replicasets)));

    private static int RoundsOf(int replicasets) => replicasets == 1 ? 400 : 60;

    /// <summary>The seed decides who goes next. Who would have to wait for a lock commits instead.</summary>
    private static async Task InterleaveAsync(RandomTransaction[] all, Random random)
    {
        while (Array.FindAll(all, one => !one.IsOver) is { Length: > 0 } open)
        {
            RandomTransaction next = open[random.Next(open.Length)];
            await (open.Any(other => other != next && other.Holds(next.NextLock)) ? next.CommitAsync() : next.StepAsync());
        }
    }

    /// <summary>On threads the commits overlap too, and locks are waited for.</summary>
    private static Task RaceAsync(RandomTransaction one) => Task.Run(async () =>
    {
        while (!one.IsOver)
        {
            await one.StepAsync();
            await Task.Yield();
        }
    });

    private static bool HasSerialOrder(RandomTransaction[] left, SortedDictionary<int, int> rows, string end) => left.Length == 0
        ? RandomTransaction.Text(rows) == end
        : left.Any(first => new SortedDictionary<int, int>(rows) is var next && first.Replay(next) && HasSerialOrder([.. left.Except([first])], next, end));

    private async Task<List<string>> AnomaliesAsync(string level, int replicasets, bool onThreads, int rounds)
    {
        await using Sessions sessions = await Sessions.OpenAsync(replicasets);
        sessions.Places.Silence = async _ => await Task.Yield();
        var anomalies = new List<string>();
        int commits = 0;
        for (int seed = 0; seed < rounds; seed++)
        {
            var random = new Random(seed);
            await sessions.A.RunAsync("delete from t; insert into t values (0, 20), (2, 40), (3, 60), (5, 80)");
            RandomTransaction[] all = [.. sessions.All.Select(client => new RandomTransaction(client, level, random))];
            await (onThreads ? Task.WhenAll(all.Select(RaceAsync)) : InterleaveAsync(all, random));
            RandomTransaction[] committed = Array.FindAll(all, one => one.IsCommitted);
            commits += committed.Length;
            if (!HasSerialOrder(committed, new() { [0] = 20, [2] = 40, [3] = 60, [5] = 80 }, await sessions.A.RunAsync("select * from t order by k")))
            {
                anomalies.Add($"seed {seed}: {string.Join<RandomTransaction>('\n', committed)}");
            }
        }

        output.WriteLine($"{commits} of {4 * rounds} committed, {anomalies.Count} anomalies\n{anomalies.FirstOrDefault()}");
        Assert.True(commits > (onThreads ? 1 : 3) * rounds, "to refuse most transactions is no merit");
        Assert.Equal(0, sessions.Places.Bench.Database.Engine.Certifier.Bytes);
        return anomalies;
    }
}
