using System.Collections.Immutable;
using System.Net;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Cluster;

/// <summary>What a voter is made of.</summary>
/// <param name="Directory">Its own folder; nothing else writes there.</param>
/// <param name="Self">Identity and address.</param>
/// <param name="IsFounder">Begins a group of one when the folder is empty. Else it waits until a leader adds it.</param>
internal sealed record RaftVoterOptions(string Directory, RaftEndPoint Self, bool IsFounder)
{
    public RaftTiming Timing { get; init; } = RaftTiming.Default;

    /// <summary>Set for a voter that knows of no other: the clock of its <see cref="SignsOfLife"/>.</summary>
    public TimeProvider? TimeWhenAlone { get; init; }

    public SnapshotRule Snapshots { get; init; } = new();

    public RaftGuards Guards { get; init; } = RaftGuards.All;

    /// <summary>The files must know at least this term, or they have forgotten votes.</summary>
    public long LeastTerm { get; init; }

    /// <summary>The log must reach at least this index, or it has forgotten entries.</summary>
    public long LeastIndex { get; init; }
}

/// <summary>
/// One voter of the catalog on DotNext's Raft: storage of membership, state machine, log and node, in the order in which they have to be made.
///
/// V1 Nothing is acknowledged that is not on the disks of a majority (<see cref="GuardedLog"/>).
/// V2 A log that failed does not say so by itself: <see cref="Failure"/> does. The voter is then disposed of and started again.
/// V3 Files are read as they are or not at all: what is damaged and noticed throws at the start. What the library would not notice (a lost vote, a cut
///    checkpoint) is the business of <see cref="InstanceIdentity"/>, before this.
/// Thread-safe.
/// </summary>
internal sealed class RaftVoter : IAsyncDisposable
{
    /// <summary>Names inside of the voter's folder.</summary>
    public const string MembershipFile = "membership", SnapshotFolder = "snapshots", LogFolder = "wal";

    /// <summary>The log's files are as long; a power of two, or most of each is wasted.</summary>
    public const int ChunkBytes = 1 << 20;

    private readonly RaftVoterOptions options;
    private readonly MembershipStorage membership;
    private readonly RaftStateMachine machine;
    private readonly GuardedLog log;
    private readonly RaftCluster cluster;
    private readonly TaskCompletionSource<Exception> failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SignsOfLife? signsOfLife;
    private volatile VoterSet? newerWithoutSelf;
    private int pushing;
    private int isDisposed;

    private RaftVoter(RaftVoterOptions options, MembershipStorage membership, RaftStateMachine machine, GuardedLog log, RaftTransport transport, ILoggerFactory logging)
    {
        this.options = options;
        this.membership = membership;
        this.machine = machine;
        this.log = log;
        Transport = transport;
        ((IClusterConfigurationStorage<EndPoint>)membership).ConfigurationChanged += (_, _) =>
        {
            newerWithoutSelf = null;
            return ValueTask.CompletedTask;
        };
        var watched = new RaftLogging(logging, cause => failure.TrySetResult(cause));
        RaftCluster.CustomTransportConfiguration configuration = Configure(options, membership, transport, watched);
        if (options.TimeWhenAlone is not null)
            SignsOfLife.TakeOver(configuration);
        cluster = new RaftCluster(configuration) { AuditTrail = log };
        if (options.TimeWhenAlone is { } time)
        {
            signsOfLife = new SignsOfLife(options.Timing.Heartbeat, () => IsElected, PushCommit, time);
            cluster.LeaderChanged += (_, _) => signsOfLife.Restart();
            cluster.MemberAdded += (_, added) =>
            {
                if (!options.Self.Equals(added.Member.EndPoint))
                    signsOfLife.ExpectFollowers();
            };
        }
    }

    public static ImmutableArray<RaftEndPoint> InOrder(IEnumerable<RaftEndPoint> members) =>
        [.. members.OrderBy(member => member.Address, StringComparer.Ordinal)];

    public RaftEndPoint Self => options.Self;

    public RaftTransport Transport { get; }

    /// <summary>Completes with the cause when the log, the applier or a change of role failed; the voter is dead then.</summary>
    public Task<Exception> Failure => failure.Task;

    public bool IsLeader => !Leadership.IsCancellationRequested;

    /// <summary>Cancelled while this voter does not lead.</summary>
    private CancellationToken Leadership
    {
        get
        {
            try
            {
                return cluster.LeadershipToken;
            }
            catch (System.Diagnostics.UnreachableException)
            {
                return new CancellationToken(canceled: true); // a change of role has failed, which Failure reports
            }
        }
    }

    private bool IsElected => Volatile.Read(ref isDisposed) == 0 && cluster.Leader is { IsRemote: false };

    public long Term => cluster.AuditTrail.Term;

    public RaftEndPoint? Leader => cluster.Leader?.EndPoint as RaftEndPoint;

    /// <summary>The voters as this one knows them, in the order of their addresses.</summary>
    public ImmutableArray<RaftEndPoint> Members => InOrder(cluster.Members.Select(member => (RaftEndPoint)member.EndPoint));

    /// <summary>
    /// The voters that can elect a leader. They differ from <see cref="Members"/> when this voter was removed while it was away, and no
    /// leader is there to confirm that.
    /// </summary>
    public ImmutableArray<RaftEndPoint> NewestMembers => newerWithoutSelf is { } newer && Leader is null ? newer.Members : Members;

    /// <summary>
    /// Starts the voter; back when the local node is up, not when there is a leader. Throws what the library throws for damaged files:
    /// <see cref="InvalidDataException"/>, <see cref="IOException"/> or one of its own.
    /// </summary>
    public static async Task<RaftVoter> StartAsync(RaftVoterOptions options, ICatalogSink sink, IFileSystem files, IPeerNetwork network, ILoggerFactory logging, CancellationToken cancel)
    {
        options.Timing.Check();
        files.CreateDirectory(options.Directory);
        string snapshots = Path.Combine(options.Directory, SnapshotFolder);
        CheckCheckpoint(options, files);
        foreach (string bad in RaftStateMachine.Quarantine(snapshots, files))
            logging.CreateLogger<RaftVoter>().LogError("the Raft snapshot {Name} in {Directory} is damaged and was set aside", bad, snapshots);

        var membership = new MembershipStorage(Path.Combine(options.Directory, MembershipFile));
        ((IClusterConfigurationStorage<EndPoint>)membership).ConfigurationChanged += (set, _) =>
        {
            sink.VotersChanged(InOrder(set.Members.Cast<RaftEndPoint>()));
            return ValueTask.CompletedTask;
        };
        // the log's constructor asks for the snapshot's index and begins to replay: both must be ready for it
        var machine = new RaftStateMachine(snapshots, files, membership, new CatalogMachine(), sink, options.Snapshots);
        RaftVoter? voter = null;
        GuardedLog? log = null;
        try
        {
            await machine.RestoreAsync(cancel).ConfigureAwait(false);
            log = new GuardedLog(LogOptions(options.Directory), machine, options.Guards) { ConfigurationStorage = membership };
            CheckNothingForgotten(options, log);
            if ((await membership.ReadAsync(cancel).ConfigureAwait(false)).Members is [var only] && only.Equals(options.Self))
                await BeginTermAsync(log, cancel).ConfigureAwait(false);
            voter = new RaftVoter(options, membership, machine, log, new RaftTransport(options.Self, network, options.Timing.Opening), logging);
            await voter.cluster.StartAsync(cancel).ConfigureAwait(false);
            _ = voter.WatchAsync();
            return voter;
        }
        catch
        {
            if (voter is not null)
            {
                await voter.DisposeAsync().ConfigureAwait(false);
            }
            else
            {
                if (log is not null)
                    await log.DisposeAsync().ConfigureAwait(false);
                await machine.DisposeAsync().ConfigureAwait(false);
                membership.Dispose();
            }
            throw;
        }
    }

    /// <summary>
    /// The library lets a lone voter lead in its old term. After a crash it could then give a lost entry's index and term to another
    /// one, although a newcomer has the lost one. A newcomer is admitted only with an entry of the leader's term.
    /// </summary>
    private static async Task BeginTermAsync(IPersistentState log, CancellationToken cancel)
    {
        await log.UpdateTermAsync(log.Term + 1, resetLastVote: true, cancel).ConfigureAwait(false);
        await log.AppendAsync(new EmptyLogEntry { Term = log.Term }, cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Proposes; null when it is not known whether the command took or will take effect, or this one does not lead. Repeating with the same
    /// id is safe.
    /// </summary>
    public async ValueTask<ProposalResult?> ProposeAsync(CatalogProposal proposal, CancellationToken cancel)
    {
        var pending = new PendingProposal(proposal.Id);
        var entry = new BinaryLogEntry { Term = cluster.AuditTrail.Term, Content = CatalogCommand.Encode(proposal), Context = pending };
        try
        {
            await cluster.ReplicateAsync(entry, cancel).ConfigureAwait(false);
        }
        catch (Exception unknown) when (unknown is NotLeaderException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
        {
            cancel.ThrowIfCancellationRequested();
        }
        if (pending.Result is not null)
            PushCommit();
        return pending.Result;
    }

    /// <summary>
    /// Completes when all that was committed before the call is applied here; false when this one does not lead. A round to the majority.
    /// Never asked of a follower: the library takes the leader's word there, which may be an old leader's.
    /// </summary>
    public async ValueTask<bool> BarrierAsync(CancellationToken cancel)
    {
        CancellationToken reign = Leadership;
        if (reign.IsCancellationRequested)
            return false;
        try
        {
            signsOfLife?.Restart();
            await cluster.ApplyReadBarrierAsync(ReadBarrierType.Strong, cancel).ConfigureAwait(false);
            return !reign.IsCancellationRequested;
        }
        catch (Exception lost) when (lost is NotLeaderException or QuorumUnreachableException or ObjectDisposedException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Completes when this one begins to lead (its first entry is committed); the token ends with the reign.</summary>
    public Task<CancellationToken> WaitForLeadershipAsync(CancellationToken cancel) => cluster.WaitForLeadershipAsync(cancel);

    /// <summary>Lets a voter catch up and adds it. False when it did not catch up. Only on the leader, else <see cref="NotLeaderException"/>.</summary>
    public async Task<bool> AddAsync(RaftEndPoint member, CancellationToken cancel)
    {
        // the rounds in which it catches up are few: none is to be lost for the opening of a stream over a long way
        await Transport.ReachAsync(member, cancel).ConfigureAwait(false);
        signsOfLife?.ExpectFollowers();
        return await cluster.AddMemberAsync(member, cancel).ConfigureAwait(false);
    }

    public Task<bool> RemoveAsync(RaftEndPoint member, CancellationToken cancel) => cluster.RemoveMemberAsync(member, cancel);

    /// <summary>The stored set of voters, which <see cref="Members"/> shows a moment later. Null when this voter has stopped.</summary>
    public async ValueTask<VoterSet?> ReadVotersAsync(CancellationToken cancel)
    {
        try
        {
            return await membership.ReadAsync(cancel).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    /// <summary>
    /// Takes another voter's set if it contains this voter and is newer than the stored one. Returns whether it did.
    /// A newer set without this voter only changes <see cref="NewestMembers"/>, because a leader may have admitted it again since.
    /// </summary>
    public async ValueTask<bool> AdoptAsync(VoterSet offered, CancellationToken cancel)
    {
        if (offered.Members.IsEmpty || await ReadVotersAsync(cancel).ConfigureAwait(false) is not { } own)
            return false;
        if (!offered.Members.Contains(Self))
        {
            if (offered.Index > (newerWithoutSelf ?? own).Index)
                newerWithoutSelf = offered;
            return false;
        }
        // 0.2.0 sends no index. To a newcomer, any set that contains it is newer than its own.
        long index = offered.Index == 0 && !own.Members.Contains(Self) ? own.Index + 1 : offered.Index;
        return await membership.ReplaceAsync(offered with { Index = index }, cancel).ConfigureAwait(false);
    }

    /// <summary>Lets the followers hear of what is committed now, not with the next heartbeat.</summary>
    public void PushCommit()
    {
        if (Interlocked.Exchange(ref pushing, 1) == 0)
            _ = PushCommitAsync();
    }

    /// <summary>Gives up leading, and does not stand in the next election.</summary>
    public async ValueTask ResignAsync(CancellationToken cancel)
    {
        if (await ((ICluster)cluster).ResignAsync(cancel).ConfigureAwait(false))
            _ = SitOutElectionAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) != 0)
            return;
        failure.TrySetCanceled();
        signsOfLife?.Dispose();
        await Transport.Close().ConfigureAwait(false);
        try
        {
            await cluster.StopAsync(CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            await log.CloseAsync().ConfigureAwait(false);
            await machine.DisposeAsync().ConfigureAwait(false);
            membership.Dispose();
        }
    }

    /// <remarks>
    /// The library reads what is missing of a cut checkpoint as zeros. It leaves the file empty until the first entry, and a lone founder writes
    /// none, also when it begins behind a snapshot. So <see cref="CheckNothingForgotten"/> judges a lone voter's empty checkpoint.
    /// </remarks>
    private static void CheckCheckpoint(RaftVoterOptions options, IFileSystem files)
    {
        const int Whole = 20;
        string path = Path.Combine(options.Directory, LogFolder, "checkpoint");
        if (!files.FileExists(path))
            return;
        using IFile file = files.OpenRead(path);
        bool mayBeEmpty = options.LeastIndex == 0 || options.TimeWhenAlone is not null;
        if (file.Length != Whole && !(file.Length == 0 && mayBeEmpty))
            throw new InvalidDataException($"{path} has {file.Length} bytes, a checkpoint has {Whole}");
    }

    /// <remarks>The library opens an emptied state, or a checkpoint of zeros, without a word.</remarks>
    private static void CheckNothingForgotten(RaftVoterOptions options, GuardedLog log)
    {
        long term = ((IPersistentState)log).Term;
        if (term < options.LeastTerm)
            throw new InvalidDataException($"the Raft files in {options.Directory} end at term {term}, but this instance has voted in term {options.LeastTerm}");
        if (log.LastEntryIndex < options.LeastIndex)
            throw new InvalidDataException($"the Raft log in {options.Directory} ends at index {log.LastEntryIndex}, but this instance has applied index {options.LeastIndex}");
    }

    internal static WriteAheadLog.Options LogOptions(string directory) => new()
    {
        Location = Path.Combine(directory, LogFolder),
        ChunkSize = ChunkBytes,
        HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.XxHash3, // none by default: a flipped bit would be applied
        MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory, // with mapped files a full disk is SIGBUS
    };

    private static RaftCluster.CustomTransportConfiguration Configure(RaftVoterOptions options, MembershipStorage membership, RaftTransport transport, ILoggerFactory logging) =>
        new(options.Self, transport, transport)
        {
            PublicEndPoint = options.Self,
            ConfigurationStorage = membership,
            ColdStart = options.IsFounder,
            LowerElectionTimeout = (int)options.Timing.ElectionMin.TotalMilliseconds,
            UpperElectionTimeout = (int)options.Timing.ElectionMax.TotalMilliseconds,
            HeartbeatThreshold = options.Timing.Heartbeat / options.Timing.ElectionMin,
            RequestTimeout = options.Timing.Request,
            ConnectTimeout = options.Timing.Connect,
            AggressiveLeaderStickiness = true,
            IsLeaderLeaseEnabled = false, // its leases look too late when a process was paused; ours are granted by the governor
            LoggerFactory = logging,
        };

    /// <remarks>
    /// The library draws a new timeout only after a lost election, so the same voter could win every time. A standby node still votes.
    /// The wait is limited, because the others may lack this voter's last entries.
    /// </remarks>
    private async Task SitOutElectionAsync()
    {
        try
        {
            if (!await cluster.EnableStandbyModeAsync().ConfigureAwait(false))
                return;
            Task elected = cluster.WaitForLeaderAsync(options.Timing.ElectionMax * 3);
            await elected.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await cluster.RevertToNormalModeAsync().ConfigureAwait(false);
        }
        catch (Exception stopped) when (stopped is ObjectDisposedException or OperationCanceledException)
        {
            // The voter was stopped meanwhile.
        }
    }

    private async Task WatchAsync()
    {
        try
        {
            while (true)
                await log.WaitForApplyAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            failure.TrySetCanceled();
        }
        catch (Exception cause)
        {
            failure.TrySetResult(cause);
        }
    }

    /// <remarks>Followers hear of a commit with the next message, by default the next heartbeat. Whoever commits from here on asks for another round.</remarks>
    private async Task PushCommitAsync()
    {
        try
        {
            Volatile.Write(ref pushing, 0);
            await cluster.ForceReplicationAsync().ConfigureAwait(false);
        }
        catch (Exception over) when (over is InvalidOperationException or OperationCanceledException)
        {
            // not leading any more: the next leader tells them
        }
    }
}
