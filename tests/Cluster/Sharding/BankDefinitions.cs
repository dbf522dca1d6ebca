using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Brings the home's definitions to the other places of a <see cref="SpreadBank"/>, by images of its global rows.</summary>
internal sealed class BankDefinitions
{
    private readonly Lock gate = new();
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (long Version, long Lsn, List<(uint, ReadOnlyMemory<byte>)> Rows) published = (0, 0, []);
    private volatile Reign? reign;
    private long version;

    /// <summary>What a branch asks its place to have.</summary>
    public long Version => Volatile.Read(ref version);

    /// <summary>Before the home commits a change of definitions. From here on branches wait for <see cref="PublishAsync"/>.</summary>
    public void BeginChange() => Interlocked.Increment(ref version);

    /// <summary>After that commit, whatever its outcome.</summary>
    public Task PublishAsync(Database home) => PublishAsync(home, Version, CancellationToken.None);

    /// <summary>At each new reign of the home.</summary>
    public Task FollowAsync(Database home)
    {
        reign = new Reign(home, new ReignWork());
        return Version == 0 ? Task.CompletedTask : PublishAsync(home);
    }

    /// <summary>Before the home's database is closed.</summary>
    public Task LeaveAsync() => reign!.Work.EndAsync();

    /// <summary>Brings a place all global rows that the home has acknowledged, as its lease needs.</summary>
    public async ValueTask CatchUpAsync(Database place, CancellationToken cancel)
    {
        await SpreadBank.PauseAsync();
        (Database home, ReignWork work) = reign!;
        await work.RunAsync(() => PublishAsync(home, next: 0, work.Life)).WaitAsync(cancel);
        await SpreadBank.PauseAsync();
        await BringAsync(place, wanted: 0, cancel);
    }

    /// <summary>Waits for a version, and applies the newest one to a place.</summary>
    public async ValueTask BringAsync(Database place, long wanted, CancellationToken cancel)
    {
        while (TryBring(place, wanted) is { } next)
        {
            try
            {
                await next.WaitAsync(TimeSpan.FromMilliseconds(200), Surroundings.Time, cancel);
            }
            catch (TimeoutException)
            {
                throw new DbException(SqlStates.ConnectionFailure, "the home does not send its definitions");
            }
        }
    }

    /// <summary>Only acknowledged rows are published.</summary>
    private async Task PublishAsync(Database home, long next, CancellationToken cancel)
    {
        var rows = new List<(uint, ReadOnlyMemory<byte>)>();
        using DatabaseImage image = home.OpenGlobalImage();
        await home.WaitDurableAsync(image.Number, cancel);
        while (image.MoveNext())
        {
            rows.Add((image.SpaceId, image.Tuple.ToArray()));
        }

        lock (gate)
        {
            next = Math.Max(next, published.Version);
            published = image.Lsn < published.Lsn ? published with { Version = next } : (next, image.Lsn, rows);
            changed.SetResult();
            changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private Task? TryBring(Database place, long wanted)
    {
        lock (gate)
        {
            if (published.Version < wanted)
            {
                return changed.Task;
            }

            if ((place.GlobalPosition()?.Lsn ?? 0) < published.Lsn)
            {
                place.ContinueGlobalCopy().Apply(published.Rows, new GlobalPosition(0, published.Lsn));
            }

            return null;
        }
    }

    private sealed record Reign(Database Home, ReignWork Work);
}
