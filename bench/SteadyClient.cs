using System.Collections.Concurrent;
using System.Diagnostics;
using Npgsql;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// Repeats one step at its own instance, and at another one while that is away. A step that fails is tried again on a new connection.
/// A pause lasts from the first try of a step to its success.
/// </summary>
internal sealed class SteadyClient(ClusterProcesses cluster, string instance, TimeSpan rest, Func<NpgsqlConnection, Task> step)
{
    private static readonly TimeSpan BetweenTries = TimeSpan.FromMilliseconds(5);

    private readonly Lock gate = new();
    private NpgsqlConnection? connection;
    private string connectedTo = "";
    private long markedAt;
    private TimeSpan longest;
    private TimeSpan? resumed;

    public string Instance => instance;

    /// <summary>Steps that have succeeded at its own instance.</summary>
    public long StepsThere { get; private set; }

    /// <summary>The longest pause that has ended since <see cref="Mark"/>.</summary>
    public TimeSpan Longest
    {
        get
        {
            lock (gate)
            {
                return longest;
            }
        }
    }

    /// <summary>From <see cref="Mark"/> to the success of a try that began behind it; null until then.</summary>
    public TimeSpan? Resumed
    {
        get
        {
            lock (gate)
            {
                return resumed;
            }
        }
    }

    public void Mark()
    {
        lock (gate)
        {
            (markedAt, longest, resumed) = (Stopwatch.GetTimestamp(), TimeSpan.Zero, null);
        }
    }

    /// <param name="away">The instance that takes no clients at the moment, or null.</param>
    /// <param name="failures">Counts by kind.</param>
    public async Task RunAsync(Func<string?> away, ConcurrentDictionary<string, int> failures, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            // going back to its own instance is no pause
            if (connectedTo != instance && away() != instance)
            {
                await TryAsync(() => ConnectAsync(instance), failures);
            }

            long begun = Stopwatch.GetTimestamp(), tried = begun;
            while (!stop.IsCancellationRequested && !await TryAsync(() => StepAsync(away()), failures))
            {
                await Task.Delay(BetweenTries, CancellationToken.None);
                tried = Stopwatch.GetTimestamp();
            }

            Note(begun, tried);
            await Task.Delay(rest, CancellationToken.None);
        }

        await CloseAsync();
    }

    private void Note(long begun, long tried)
    {
        lock (gate)
        {
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(begun).Ticks));
            resumed ??= tried > markedAt ? Stopwatch.GetElapsedTime(markedAt) : null;
        }
    }

    private async Task StepAsync(string? away)
    {
        if (connection is null)
        {
            await ConnectAsync(away == instance ? cluster.Names.First(name => name != away) : instance);
        }

        await step(connection!);
        StepsThere += connectedTo == instance ? 1 : 0;
    }

    private async Task<bool> TryAsync(Func<Task> attempt, ConcurrentDictionary<string, int> failures)
    {
        try
        {
            await attempt();
            return true;
        }
        catch (NpgsqlException failure)
        {
            failures.AddOrUpdate(failure.SqlState ?? "lost connection", 1, (_, times) => times + 1);
            await CloseAsync();
            return false;
        }
    }

    private async Task ConnectAsync(string name)
    {
        await CloseAsync();
        (connection, connectedTo) = (new NpgsqlConnection(cluster[name].ConnectionString), name);
        await connection.OpenAsync();
    }

    private async Task CloseAsync()
    {
        await (connection?.DisposeAsync() ?? default);
        (connection, connectedTo) = (null, "");
    }
}
