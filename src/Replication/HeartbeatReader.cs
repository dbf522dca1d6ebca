using Picodata.Storage.Log;

namespace Picodata.Replication;

/// <summary>
/// Reads the log's files for a feed, and sends the feed's heartbeats meanwhile. A transaction is read whole, which can take longer than
/// <see cref="ReplicationWire.Silence"/>. Without heartbeats the follower would give up at the same transaction each time.
/// </summary>
/// <param name="frames">The feed must not write to it during a read.</param>
internal sealed class HeartbeatReader(LogCatchUp log, FrameStream frames, TimeProvider time, CancellationToken cancel)
{
    private readonly Lock sync = new();
    private ITimer? timer;
    private long[] numbers = [];
    private Task sending = Task.CompletedTask;

    /// <summary>Blocks like <see cref="LogCatchUp.TryRead"/>. The result is empty at the end.</summary>
    /// <param name="progress">The numbers of a PROGRESS frame. They must hold until the rows are sent.</param>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(int bytes, long[] progress)
    {
        lock (sync)
        {
            numbers = progress;
            timer = time.CreateTimer(_ => Beat(), null, ReplicationWire.Heartbeat, Timeout.InfiniteTimeSpan);
        }

        try
        {
            return log.TryRead(bytes, out ReadOnlyMemory<byte> rows) ? rows : default;
        }
        finally
        {
            await StopAsync().ConfigureAwait(false);
        }
    }

    private void Beat()
    {
        lock (sync)
        {
            if (timer is not null && sending.IsCompletedSuccessfully)
            {
                sending = frames.WriteAsync(FrameKind.Progress, numbers, cancel).AsTask();
            }

            timer?.Change(ReplicationWire.Heartbeat, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Completes when the last heartbeat is written.</summary>
    private Task StopAsync()
    {
        lock (sync)
        {
            timer?.Dispose();
            timer = null;
            return sending;
        }
    }
}
