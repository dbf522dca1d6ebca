using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The state that all branches and direct statements share at one primary. Thread-safe.</summary>
public sealed class OwnerReign : IAsyncDisposable
{
    private readonly ReignWork work = new();

    /// <summary>Takes up the parts and decisions of earlier reigns. Nobody else may write before this has returned.</summary>
    /// <param name="peers">Null: no other replicaset can be reached.</param>
    public OwnerReign(Database database, OwnerPeers? peers = null, TimeProvider? time = null, ILogger? log = null)
    {
        (Database, Time, log) = (database, time ?? TimeProvider.System, log ?? NullLogger.Instance);
        (Buckets, Commits, Blocks, Cuts) = (new PreparedBuckets(database, Time), new CommitTurn(Time), new OpenBlocks(), new OpenCuts());
        Wire = WireOf(peers, peers?.Replicaset ?? "", (name, arguments, cancel) => CallAsync(peers, name, arguments, cancel));
        Decisions = new Decisions(database, reign: 0, log);
        Decider = new Decider(Decisions, Wire, work, (owner, id) => Wire.TellAsync(owner, PartCall.Commit, id));
        (Parts, Questions) = (new PreparedParts(this, work, log), new PartQuestions(this, work, log));
        Desk = new PartDesk(work, Decider, this, cuts: null, deadlocks: null);
        Parts.TakeUp();
    }

    /// <summary>At the home. Its direct transactions share the coordinator's decider and cuts, and it prepares no part.</summary>
    internal OwnerReign(Coordinator home, OwnerPeers peers, ILogger log)
    {
        (IsHome, Database, Time, Decisions, Decider, Desk) = (true, home.Database, home.Time, home.Decisions, home.Decider, home.Desk);
        (Buckets, Commits, Blocks, Cuts) = (new PreparedBuckets(Database, Time), home.Commits, home.Blocks, new OpenCuts(home.Loans));
        Wire = WireOf(peers, PartNote.Home, (name, arguments, cancel) =>
            name == PartNote.Home ? Desk.AnswerAsync(arguments) : CallAsync(peers, name, arguments, cancel));
        (Parts, Questions) = (new PreparedParts(this, work, log), new PartQuestions(this, work, log));
    }

    public Database Database { get; }

    internal bool IsHome { get; }

    internal TimeProvider Time { get; }

    internal PreparedBuckets Buckets { get; }

    internal CommitTurn Commits { get; }

    internal OpenBlocks Blocks { get; }

    internal PartWire Wire { get; }

    internal Decisions Decisions { get; }

    internal Decider Decider { get; }

    internal PreparedParts Parts { get; }

    internal PartQuestions Questions { get; }

    internal PartDesk Desk { get; }

    /// <summary>The cuts that are held or open here, by their numbers.</summary>
    internal OpenCuts Cuts { get; }

    /// <summary>Waits for the governor's lease. A primary that may have been deposed cannot vouch for its locks, readers or cuts.</summary>
    internal ValueTask WaitUndeposedAsync(CancellationToken cancel) => ReadWait.Retriable(Database.WaitDurableAsync(0, cancel));

    /// <summary>
    /// As <see cref="CommitTurn.ApplyAsync"/>, for a transaction without other parts. The home opens its view of a cut while all other
    /// places stand still, so its own commits need not wait for a hold.
    /// </summary>
    internal ValueTask<long?> CommitAloneAsync<T>(T state, Func<T, bool> isAllowed, Func<T, long?> apply)
    {
        if (!IsHome)
        {
            return Commits.ApplyAsync(state, isAllowed, apply);
        }

        lock (Commits.Turn)
        {
            return new(isAllowed(state) ? apply(state) : null);
        }
    }

    /// <summary>Frees the locks of all parts. The branches have ended before.</summary>
    public async ValueTask DisposeAsync()
    {
        await (IsHome ? Task.CompletedTask : Decider.StopAsync()).ConfigureAwait(false);
        await work.EndAsync().ConfigureAwait(false);
        Parts.Leave();
    }

    private static ValueTask<ReadOnlyMemory<byte>> CallAsync(
        OwnerPeers? peers, string replicaset, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        (replicaset == PartNote.Home ? peers?.HomeAddress() : peers?.AddressOf(replicaset)) is { } address
            ? peers!.Network.CallAsync(address, PartWire.Procedure, arguments, cancel)
            : throw new PeerException(PeerFailure.Unreachable, "it has no primary");

    private PartWire WireOf(OwnerPeers? peers, string decider, PartCaller caller) =>
        new(caller, peers?.FailoverTime ?? default, Time, work.Life)
        {
            Replicaset = decider,
            FateOf = peers?.FateOf ?? (_ => ReplicasetFate.Member),
            AreAllUpgraded = peers?.AreAllUpgraded ?? (() => false),
            IsDiskFull = peers?.IsDiskFull ?? (() => false),
        };
}
