using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The state that all branches and direct statements share at one primary of an owner. Thread-safe.</summary>
public sealed class OwnerReign : IAsyncDisposable
{
    private readonly ReignWork work = new();

    /// <summary>Takes up the parts and decisions of earlier reigns. Nobody else may write before this has returned.</summary>
    /// <param name="peers">Null: no other replicaset can be reached.</param>
    public OwnerReign(Database database, OwnerPeers? peers = null, TimeProvider? time = null, ILogger? log = null)
    {
        (Database, Time, log) = (database, time ?? TimeProvider.System, log ?? NullLogger.Instance);
        (Buckets, Commits) = (new PreparedBuckets(database, Time), new CommitTurn(Time));
        Wire = new PartWire(CallAsync, peers?.FailoverTime ?? default, Time, work.Life)
        {
            Replicaset = peers?.Replicaset ?? "",
            FateOf = peers?.FateOf ?? (_ => ReplicasetFate.Member),
            AreAllUpgraded = peers?.AreAllUpgraded ?? (() => false),
        };
        Decisions = new Decisions(database, reign: 0, log);
        Decider = new Decider(Decisions, Wire, work, (owner, id) => Wire.TellAsync(owner, PartCall.Commit, id));
        Parts = new PreparedParts(this, work, log);
        Questions = new PartQuestions(this, work, log);
        Desk = new PartDesk(work, Decider, this, cuts: null, deadlocks: null);
        Parts.TakeUp();

        ValueTask<ReadOnlyMemory<byte>> CallAsync(string replicaset, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
            (replicaset == PartNote.Home ? peers?.HomeAddress() : peers?.AddressOf(replicaset)) is { } address
                ? peers!.Network.CallAsync(address, PartWire.Procedure, arguments, cancel)
                : throw new PeerException(PeerFailure.Unreachable, "it has no primary");
    }

    public Database Database { get; }

    internal TimeProvider Time { get; }

    internal PreparedBuckets Buckets { get; }

    internal CommitTurn Commits { get; }

    internal OpenBlocks Blocks { get; } = new();

    internal PartWire Wire { get; }

    internal Decisions Decisions { get; }

    internal Decider Decider { get; }

    internal PreparedParts Parts { get; }

    internal PartQuestions Questions { get; }

    internal PartDesk Desk { get; }

    /// <summary>The cuts that are held or open here, by their numbers.</summary>
    internal OpenCuts Cuts { get; } = new();

    /// <summary>Waits for the governor's lease. A primary that may have been deposed cannot vouch for its locks, readers or cuts.</summary>
    internal ValueTask WaitUndeposedAsync(CancellationToken cancel) => ReadWait.Retriable(Database.WaitDurableAsync(0, cancel));

    /// <summary>Frees the locks of all parts. The branches have ended before.</summary>
    public async ValueTask DisposeAsync()
    {
        await Decider.StopAsync().ConfigureAwait(false);
        await work.EndAsync().ConfigureAwait(false);
        Parts.Leave();
    }
}
