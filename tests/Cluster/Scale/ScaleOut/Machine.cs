using Picodata.Harness.Scheduling;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Scale;

/// <summary>The microseconds that the model charges for work outside of statements.</summary>
/// <param name="Message">At each of its two ends.</param>
internal sealed record Prices(double Message, double SyncWork, double SyncWait);

/// <summary>What a <see cref="Machine"/> has done.</summary>
/// <param name="Work">Microseconds of processor time, which include the messages and syncs.</param>
/// <param name="Messages">Sent and received ones.</param>
internal readonly record struct Usage(double Work, double Messages, double Syncs)
{
    public Usage PerTransaction(Usage before, double transactions) =>
        new((Work - before.Work) / transactions, (Messages - before.Messages) / transactions, (Syncs - before.Syncs) / transactions);
}

/// <summary>The core and the disk of one instance, on virtual time. The core does its work in the order of arrival.</summary>
internal sealed class Machine(Prices prices)
{
    /// <summary>Microseconds from one machine to another. This is assumed, not measured.</summary>
    public const double Flight = 50;

    /// <summary>Timers are rounded up to so many microseconds, because the scheduler polls all threads once for each instant.</summary>
    private const double Grain = 10;

    private double freeAt;

    public Usage Used { get; private set; }

    public static double Now => Surroundings.Time.GetTimestamp() / (double)TimeSpan.TicksPerMicrosecond;

    /// <param name="microseconds">Of processor time.</param>
    /// <param name="wait">Microseconds that pass afterwards, while the core is free.</param>
    public Task WorkAsync(double microseconds, double wait = 0)
    {
        Used = Used with { Work = Used.Work + microseconds };
        freeAt = Math.Max(freeAt, Now) + microseconds;

        // Task.Delay would round to milliseconds.
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        double delay = (Math.Ceiling((freeAt + wait) / Grain) * Grain) - Now;
        Surroundings.Time.CreateTimer(_ => done.SetResult(), null, TimeSpan.FromMicroseconds(delay), Timeout.InfiniteTimeSpan);
        return done.Task;
    }

    /// <summary>Completes when the other machine has read a message.</summary>
    public async Task SendAsync(Machine receiver)
    {
        await HandleMessageAsync(Flight);
        await receiver.HandleMessageAsync(0);
    }

    public Task<Database> OpenDatabaseAsync() => Database.OpenAsync(
        new StorageOptions { Directory = "/data" }, Surroundings.StorageOn(Surroundings.NewDisk(), Sync), CancellationToken.None);

    private Task HandleMessageAsync(double wait)
    {
        Used = Used with { Messages = Used.Messages + 1 };
        return WorkAsync(prices.Message, wait);
    }

    private void Sync()
    {
        Used = Used with { Syncs = Used.Syncs + 1 };
        WorkAsync(prices.SyncWork, prices.SyncWait).Wait();
    }
}
