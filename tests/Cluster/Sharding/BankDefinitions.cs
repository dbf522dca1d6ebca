using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Brings the home's definitions to the other places of a <see cref="SpreadBank"/>, by images of its global rows.</summary>
internal sealed class BankDefinitions
{
    private readonly Lock gate = new();
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (long Version, long Lsn, List<(uint, ReadOnlyMemory<byte>)> Rows) published = (0, 0, []);
    private long version;

    /// <summary>What a branch asks its place to have.</summary>
    public long Version => Volatile.Read(ref version);

    /// <summary>Before the home commits a change of definitions. From here on branches wait for <see cref="PublishAsync"/>.</summary>
    public void BeginChange() => Interlocked.Increment(ref version);

    /// <summary>After that commit, whatever its outcome, and at each new reign. Only acknowledged rows are published.</summary>
    public async Task PublishAsync(Database home)
    {
        long next = Version;
        if (next == 0)
        {
            return;
        }

        var rows = new List<(uint, ReadOnlyMemory<byte>)>();
        using DatabaseImage image = home.OpenGlobalImage();
        await home.WaitDurableAsync(image.Number, CancellationToken.None);
        while (image.MoveNext())
        {
            rows.Add((image.SpaceId, image.Tuple.ToArray()));
        }

        lock (gate)
        {
            published = (next, image.Lsn, rows);
            changed.SetResult();
            changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Waits for a version, and applies the newest one to a place.</summary>
    public async ValueTask BringAsync(Database place, long wanted, CancellationToken cancel)
    {
        // a permit names an LSN of the home instead, which is above all versions so far
        wanted = Math.Min(wanted, Version);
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
}
