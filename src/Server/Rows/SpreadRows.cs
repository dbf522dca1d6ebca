using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// This instance's part in tables that are spread over replicasets (docs/internals/sharding.md): the home's primary coordinates and moves buckets, the primaries of others serve branches. Both last as long as the SQL
/// engine of the reign.
/// </summary>
internal sealed class SpreadRows(InstanceContext here, Membership member, GlobalRows global, SqlInRole sql)
{
    /// <summary>A failover takes less.</summary>
    private static readonly TimeSpan FailoverPatience = TimeSpan.FromSeconds(3);

    /// <summary>The home takes two marks in this time.</summary>
    private static readonly TimeSpan MarkPatience = TimeSpan.FromMilliseconds(600);

    private volatile BranchService? branches;

    /// <summary><see cref="Database.Activity"/> at the last cut that included this replicaset; -1 before the first.</summary>
    private long cutActivity = -1;

    /// <summary>Returns the LSN up to which this instance has archived its log, or null.</summary>
    public required Func<long?> ArchivedLsn { get; init; }

    private BranchService Branches => (sql.Beside is Coordination home ? home.Rows.Service : branches)
        ?? throw new PeerException(PeerFailure.Refused, $"{member.Self.Name} does not serve the rows of {member.Self.ReplicasetName} yet; `picodata status` shows what it is waiting for");

    private Coordinator Coordinator => (sql.Beside as Coordination)?.Coordinator
        ?? throw new PeerException(PeerFailure.Refused, $"{member.Self.Name} is not the home's primary");

    private TimeSpan FailoverTime => FailoverTimeOf(member);

    /// <summary>About a failover.</summary>
    public static TimeSpan FailoverTimeOf(Membership member) => TimeSpan.FromSeconds(1) + (member.Timings.RoundTrip * 40);

    /// <summary>As the home's primary: the way to the rows of others. <see cref="Coordination.Begin"/> starts what needs the engine.</summary>
    public Coordination Coordinate(DataPath path)
    {
        Database database = path.Database;
        string home = member.Self.ReplicasetName;
        var options = new OwnersOptions
        {
            Cluster = member.Identity.ClusterUuid,
            Name = member.Self.Name,
            Term = () => path.Node.PrimaryTerm,
            Process = here.Chance.NextUuid(),
            AddressOf = replicaset => member.PrimaryAddress(_ => replicaset),
            Definitions = () => database.DefinitionsLsn,
            Time = here.Time,
        };
        ILogger words = here.Loggers.CreateLogger("Sharding");
        var owners = new Owners(here.Network, options, words);
        Coordination? coordination = null;
        var plan = new BucketPlan(member.Catalog, here.Chance, here.Changes, cancel => coordination!.LookAsync(cancel), cancel => coordination!.HoldTablesAsync(cancel))
        {
            FindDeciders = new WaitingParts(here, member).FindDecidersAsync,
            FindUnarchived = (empty, cancel) => coordination!.Marks.FindUnarchivedAsync(empty, cancel),
        };
        var environment = new CoordinatorEnvironment
        {
            Time = here.Time,
            Random = Random.Shared,
            Log = words,
            OwnerPatience = FailoverPatience + (member.Timings.RoundTrip * 20),
            AreMembersCurrent = () => member.AllKnow(ClusterFeature.WorkAtOwners),
            IsDiskFull = () => path.Node.UnwritableFor > TimeSpan.Zero,
            KnowsParts = member.AllKnowClusterRestores,
            AbsentAfter = FailoverPatience + (member.Timings.RoundTrip * 20),
            ArchivedLsn = ArchivedLsn,
            FateOf = FateOf,
            FailoverTime = FailoverTime,
            OtherReplicasets = () =>
                member.Model.Instances.Values.Where(row => !row.IsExpelled).Select(row => row.ReplicasetName).Except([home]),
            HoldTime = TimeSpan.FromMilliseconds(20) + (member.Timings.RoundTrip * 2),
            Tiers = plan,
            Placements = plan,
        };
        var coordinator = new Coordinator(database, home, owners, environment);
        var settlement = new Settlement(
            coordinator, new WaitingParts(here, member).Calls, () => member.Model.OtherHolders, () => LostReplicaset.All(member.Model));
        var rows = new HomeRows(coordinator, options.Cluster, PeersOf(path), words)
        {
            Fragments = () => sql.Fragments,
            Counters = here.Files.Metrics.Branches,
        };
        return coordination = new Coordination(database, owners, coordinator, plan, here.Time, words)
        {
            Settlement = settlement,
            Rows = rows,
            Strays = new StraySweeper(here, member.Catalog, coordinator, () => coordination!.Tables),
        };
    }

    /// <summary>As the primary of another replicaset: its rows of spread tables, for the home's primary.</summary>
    public BranchService ServeBranches(DataPath path) => branches = new BranchService(
        path.Database, member.Identity.ClusterUuid, global.Follower().WaitForAsync, PeersOf(path), here.Time,
        here.Loggers.CreateLogger("Sharding"))
    {
        Fragments = () => sql.Fragments,
        Counters = here.Files.Metrics.Branches,
        Parts = new PartOptions
        {
            Maker = PartMakerOf(path.Database),
            ArchivedLsn = ArchivedLsn,
            Confirmed = activity => Volatile.Write(ref cutActivity, activity),
        },
    };

    /// <summary>Before a primary stops without a successor: gives its last commits a moment to get into a mark.</summary>
    public async Task WaitForLastMarkAsync()
    {
        if (member.HasSuccessor)
        {
            return;
        }

        if (sql.Beside is Coordination reign)
        {
            await reign.Coordinator.MarkAsync();
        }
        else if (sql.Beside is BranchService service && Volatile.Read(ref cutActivity) >= 0)
        {
            long activity = service.Activity;
            await here.UntilAsync(() => Volatile.Read(ref cutActivity) >= activity, MarkPatience, CancellationToken.None);
        }
    }

    /// <summary>As any primary: the way to rows that others send to this replicaset.</summary>
    public ExchangePeers ExchangePeers() => new(here.Network, replicaset => member.PrimaryAddress(_ => replicaset), here.Time);

    /// <summary>As any primary: the rows that this replicaset sends to others.</summary>
    public ExchangeService ExchangeService() => new(() => sql.Outboxes);

    /// <summary>As the home's primary: the lease of another primary.</summary>
    public Task ServeLeaseAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        Coordinator.Leases.ServeAsync(member.Identity.ClusterUuid, opening, stream, cancel);

    /// <summary>As the home's primary: values of sequences for another primary.</summary>
    public Task ServeSequencesAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        Coordinator.ServeSequencesAsync(opening, stream, cancel);

    public Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        Branches.ServeAsync(opening, stream, cancel);

    /// <summary>As any primary: a call of another primary about a transaction that writes at both.</summary>
    public ValueTask<ReadOnlyMemory<byte>> AnswerPartAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        sql.Beside is Coordination reign ? reign.Coordinator.AnswerPartAsync(arguments) : Branches.AnswerPartAsync(arguments);

    private OwnerPeers PeersOf(DataPath path) => new(member.Self.ReplicasetName, here.Network, member.HomePrimaryAddress, FailoverTime)
    {
        Home = () => member.Model.DataReplicaset,
        AddressOf = replicaset => member.PrimaryAddress(_ => replicaset),
        WaitCurrent = cancel => global.Follower().WaitCurrentAsync(cancel),
        FateOf = FateOf,
        AreAllUpgraded = member.AllKnowClusterRestores,
        IsDiskFull = () => path.Node.UnwritableFor > TimeSpan.Zero,
        Term = path.Node.PrimaryTerm,
    };

    private ReplicasetFate FateOf(string replicaset)
    {
        ClusterModel model = member.Model;
        return !LostReplicaset.IsExpelled(model, replicaset) ? ReplicasetFate.Member
            : LostReplicaset.IsLost(model, replicaset) ? ReplicasetFate.Lost
            : ReplicasetFate.Settled;
    }

    /// <summary>How the primary of a replicaset other than the home writes its part of a backup.</summary>
    private PartMaker PartMakerOf(Database database) => (image, order, send, cancel) =>
    {
        try
        {
            IFileSystem files = here.ReachableAt(sql.Parameter("backup_rate")?.AsInt ?? 0, cancel);
            string? protection = ArchivedLsn() is null ? null : here.Config.ArchiveProtection;
            new PartWriter(files, database, image, order, send) { ArchiveProtection = protection }.Write(here.Chance.NextUuid, cancel);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw new DbException(
                failed is DiskFullException ? SqlStates.DiskFull : SqlStates.IoError,
                $"instance {member.Self.Name} could not write the part of replicaset {member.Self.ReplicasetName}: {failed.Message}",
                hint: "nothing is left of the backup, and the data are unchanged",
                cause: failed);
        }
    };
}
