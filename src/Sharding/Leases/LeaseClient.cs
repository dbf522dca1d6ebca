using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>Keeps a stream of <see cref="LeaseWire"/> to the home's primary, from its construction until it is disposed of.</summary>
internal sealed class LeaseClient : IAsyncDisposable
{
    private readonly OwnerReign reign;
    private readonly HeldLease lease;
    private readonly OwnerPeers peers;
    private readonly TaskCompletionSource stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource life = new();
    private readonly Task running;

    public LeaseClient(OwnerReign reign, HeldLease lease, OwnerPeers peers, Guid cluster, ILogger log)
    {
        (this.reign, this.lease, this.peers) = (reign, lease, peers);
        running = RunAsync(LeaseWire.Opening(cluster, peers.Replicaset, peers.Term), log);
    }

    private TimeSpan ShortestPause => TimeSpan.FromMilliseconds(Math.Min(peers.FailoverTime.TotalMilliseconds / 40, 25));

    /// <summary>Returns the lease if the home can be told at once, so that nobody waits for it to run out.</summary>
    public async ValueTask DisposeAsync()
    {
        stopping.TrySetResult();
        await reign.Time.PauseAsync(ShortestPause, running).ConfigureAwait(false);
        await life.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
    }

    private async Task RunAsync(byte[] opening, ILogger log)
    {
        await PoolThread.Anew;
        while (!stopping.Task.IsCompleted)
        {
            try
            {
                await (peers.AreAllUpgraded() && peers.HomeAddress() is { } address ? TalkAsync(address, opening) : Task.CompletedTask)
                    .ConfigureAwait(false);
            }
            catch (Exception ended)
            {
                LogLevel level = PeerException.IsLoss(ended) ? LogLevel.Debug : LogLevel.Error;
                log.Log(level, "cannot get a lease from the home replicaset: {Reason}", ended.Message);
            }

            // Statements go on while the home is looked for.
            await reign.Time.PauseAsync(lease.IsHeld ? ShortestPause : ShortestPause * 4, stopping.Task).ConfigureAwait(false);
        }

        lease.Drop();
    }

    private async Task TalkAsync(string address, byte[] opening)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(life.Token);
        Stream stream;
        using (TimeLimit limit = reign.Time.Limit(peers.FailoverTime, life.Token))
        {
            stream = await peers.Network.OpenAsync(address, LeaseWire.Service, opening, limit.Token).ConfigureAwait(false);
        }

        await using (stream.ConfigureAwait(false))
        {
            var talk = new LeaseTalk(reign, lease, peers, new BranchFrames(stream));
            try
            {
                await talk.RunAsync(address, stopping.Task, ending.Token).ConfigureAwait(false);
            }
            finally
            {
                await ending.CancelAsync().ConfigureAwait(false);
                await talk.CatchingUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
