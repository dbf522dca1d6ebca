using Picodata.ClusterUnit.Scale;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>What the transactions of one round have cost.</summary>
/// <param name="Microseconds">Processor time for each transaction, at each instance.</param>
/// <param name="Messages">For each transaction.</param>
internal sealed record RoundCosts(double[] Microseconds, double Messages);

/// <summary>The connected clients of one workload. They run only while a round is measured.</summary>
/// <param name="instances">Those that the clients use.</param>
internal sealed class SteadyLoad(Workload workload, InstanceProcess[] instances, Terminal[] clients) : IAsyncDisposable
{
    /// <summary>A client has then run each kind of transaction three times, so its driver has prepared their statements.</summary>
    private const int WarmTransactions = 20;

    /// <summary>An instance that compiles for less in a second of load has optimised its hot methods.</summary>
    private static readonly TimeSpan LeastCompiling = TimeSpan.FromMilliseconds(30);

    public List<RoundCosts> Rounds { get; } = [];

    public long Transactions { get; private set; }

    /// <inheritdoc cref="Terminal.Conflicts"/>
    public long Conflicts { get; private set; }

    public async Task WarmUpAsync()
    {
        // The runtime pauses between its batches of methods, so one quiet second proves nothing.
        for (int quiet = 0; quiet < 2 || clients.Any(client => client.Begun < WarmTransactions);)
        {
            TimeSpan[] before = Array.ConvertAll(instances, CompilerThread.TimeOf);
            await RepeatAsync(seconds: 1);
            quiet = instances.Zip(before).All(one => CompilerThread.TimeOf(one.First) - one.Second < LeastCompiling) ? quiet + 1 : 0;
        }
    }

    /// <param name="idle">Of these instances, and of all others that run.</param>
    public async Task MeasureAsync(int seconds, ClusterUsage idle)
    {
        ClusterUsage usage = (await ClusterUsage.MeasureAsync(instances, () => RepeatAsync(seconds))).Beyond(idle);
        long count = clients.Sum(client => client.Transactions);
        (Transactions, Conflicts) = (Transactions + count, Conflicts + clients.Sum(client => client.Conflicts));
        Rounds.Add(new RoundCosts(
            Array.ConvertAll(instances, instance => 1e6 * usage.Processor[instance] / count),
            (usage.Segments - clients.Sum(client => client.RoundTrips)) / count));
    }

    /// <summary>For each round, one figure of this load against the time of a transaction on unrelated instances.</summary>
    public double[] Against(SteadyLoad peer, Func<double[], double> figure) =>
        [.. Rounds.Zip(peer.Rounds, (own, other) => figure(own.Microseconds) / other.Microseconds.Sum())];

    public async ValueTask DisposeAsync() => await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));

    private async Task RepeatAsync(int seconds)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        var pace = new EvenPace(clients.Length);
        await Task.WhenAll(clients.Select(client => Task.Run(() => client.RepeatAsync(workload, pace, stop.Token))));
    }
}
