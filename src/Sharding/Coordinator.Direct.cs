using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Statements that need no coordinator: those of one bucket, at home or at an owner with a permit (docs/internals/direct.md).</summary>
public sealed partial class Coordinator
{
    public const string PermitService = PermitWire.Service;

    /// <summary>Complete when a stream of permits no longer uses the database.</summary>
    private readonly List<Task> permitStreams = [];

    /// <inheritdoc cref="IOwners.Process"/>
    internal Guid Process => owners.Process;

    /// <inheritdoc/>
    public bool IsAtHome(Transaction home, SpreadTable table, int bucket, bool writes)
    {
        home.RenewView();
        ShardMap map = Maps.Seen(home, table);
        return map.OwnerOf(bucket) == Home && !map.IsUnplaced && !(writes && KeysOf(table.SpaceId) is not null);
    }

    /// <inheritdoc/>
    public ValueTask<IDisposable> RecallPermitsAsync() => Permits.RecallAsync();

    /// <summary>Serves an owner's stream of <see cref="PermitService"/> until it ends, or the reign does.</summary>
    public async Task ServePermitsAsync(Guid cluster, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        PermitHolder owner = PermitWire.ReadOpening(opening.Span, cluster);
        if (environment.FateOf(owner.Replicaset) != ReplicasetFate.Member)
        {
            throw new PeerException(PeerFailure.Refused, $"replicaset {owner.Replicaset} was expelled");
        }

        var served = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (permitStreams)
        {
            if (life.IsCancellationRequested)
            {
                throw new PeerException(PeerFailure.Refused, "the instance is no longer primary");
            }

            permitStreams.RemoveAll(task => task.IsCompleted);
            permitStreams.Add(served.Task);
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel, life.Token);
        try
        {
            await new PermitStream(this, owner, new BranchFrames(stream), () => Gate.IsGone && Locks.Upgrade.IsComplete())
                .RunAsync(ending.Token).ConfigureAwait(false);
        }
        catch (Exception ended) when (PermitWire.IsLoss(ended))
        {
            environment.Log.LogDebug("the stream of direct statement permits to {Owner} has ended: {Reason}", owner.Replicaset, ended.Message);
        }
        finally
        {
            served.SetResult();
            await ending.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task EndPermitsAsync()
    {
        Task streams;
        lock (permitStreams)
        {
            streams = Task.WhenAll(permitStreams);
        }

        await streams.ConfigureAwait(false);
        Permits.Close();
    }
}
