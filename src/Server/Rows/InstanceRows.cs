using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>The database of this instance and the data path over it: opened, following the catalog's reigns, and replaced when the rows have to be copied anew.</summary>
/// <param name="opened">Told of every database that begins to serve.</param>
internal sealed class InstanceRows(InstanceContext here, Membership member, SqlInRole sql, Action<Database> opened)
{
    /// <summary>The pause before a loop tries again what its role requires.</summary>
    public static readonly TimeSpan RoleInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest pause of a loop that only waits for <see cref="InstanceContext.Changes"/>.</summary>
    public static readonly TimeSpan CalmInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan CopyPause = TimeSpan.FromMilliseconds(200), LongestCopyPause = TimeSpan.FromSeconds(10);

    /// <summary>Rows that came in since the last time may be gone when the files are put back within it, and nobody knows.</summary>
    private static readonly TimeSpan NoteInterval = TimeSpan.FromSeconds(1);

    private volatile DataPath? data;
    private volatile Reign? newest;

    /// <summary>Why the rows have not been copied yet.</summary>
    private volatile string? copyProblem;

    /// <summary>Own rows of a database that was closed because its shared rows may be old.</summary>
    private IReadOnlyList<(uint, ReadOnlyMemory<byte>)> distrusted = [];

    /// <summary>Of rows that this start does not trust, while there are no others; null: there are none.</summary>
    public DistrustedRows? OldRows { get; private set; }

    /// <summary>Null while no rows are open.</summary>
    public DataPath? Data => data;

    /// <summary>Keeps the catalog's images in the database.</summary>
    public ImageKeeper Images { get; } = new();

    /// <summary>The way between instances is long, and narrow then: what goes there is compressed. Within a data centre that costs more than it saves.</summary>
    private bool IsFar => member.Timings.RoundTrip > TimeSpan.Zero;

    /// <summary>The pause of a loop that has work only on a primary. <see cref="InstanceContext.Changes"/> reports a promotion.</summary>
    public TimeSpan UntilLook() => data is { Node.Role: ReplicationRole.Primary } ? RoleInterval : here.Time.UntilTick(CalmInterval);

    public AppliedCatalog AppliedIn(Database database) => new(database, here.Loggers.CreateLogger("Catalog"));

    /// <summary>The data path begins over an open database.</summary>
    public void Start(Database database)
    {
        NotePosition(database, isDurable: true);
        InstanceRow row = member.Self;
        TierOptions tier = member.Model.OptionsOf(row.Tier);
        var gate = new LeaseGate(member.Lease, () => data?.Node, () => sql.IsStandby, here.Time);
        database.SetAnswerGate(gate);
        database.NameReplicaset(row.ReplicasetName);
        WriteAs(tier, database);
        opened(database);
        var options = new ReplicationOptions
        {
            Name = row.Name,
            ClusterUuid = member.Identity.ClusterUuid,
            IsAsync = tier.IsAsync,
            MayAcknowledge = () => gate.HasLease,
            Compress = IsFar,
            StateChanged = here.Changes.Beat,
        };
        var environment = new ReplicationEnvironment { Log = here.Loggers.CreateLogger("Replication") };
        var authority = new CatalogReignAuthority(row.ReplicasetName, member.Catalog, here.Chance);
        var node = new ReplicationNode(database, PromiseFile.Open(here.Files.Disk, here.Files.Directory), options.Over(member.Timings.RoundTrip), here.Network, authority, environment);
        data = new DataPath(database, node);
    }

    /// <summary>Every member keeps the tier's promise, whatever its own configuration says.</summary>
    public static void WriteAs(TierOptions tier, Database database) =>
        database.Reconfigure(options => options with { WalMode = tier.WalMode == "write" ? WalMode.Write : WalMode.Fsync });

    /// <summary>Fetches all rows from the primary of the own replicaset, whoever that is by then, and opens them. Tries until it has them.</summary>
    /// <param name="own">Rows of replica-local spaces that the copy begins with.</param>
    public async Task<Database> CopyFromPrimaryAsync(Guid uuid, IReadOnlyList<(uint, ReadOnlyMemory<byte>)> own, CancellationToken stop)
    {
        for (TimeSpan pause = CopyPause; ; pause = pause * 2 < LongestCopyPause ? pause * 2 : LongestCopyPause)
        {
            Task next = here.Changes.Next;
            ClusterModel model = member.Model;
            if (model.FindInstance(uuid) is { } row && model.ReignOf(row.ReplicasetName) is { } reign && reign.Primary != row.Name
                && model.Instances.TryGetValue(reign.Primary, out InstanceRow? primary) && model.AddressOf(primary) is { } address)
            {
                try
                {
                    var request = new CopyRequest
                    {
                        Storage = here.Files.Environment,
                        Directory = here.Files.Directory,
                        Name = row.Name,
                        InstanceUuid = uuid,
                        ReplicasetUuid = row.ReplicasetUuid,
                        ClusterUuid = member.Identity.ClusterUuid,
                        PrimaryAddress = address,
                        LocalRows = own,
                        Compress = IsFar,
                    };
                    long lsn = await ReplicaCopy.ReceiveAsync(request, here.Network, stop);
                    here.Log.LogInformation("received a copy of {Primary}'s rows up to LSN {Lsn}", primary.Name, lsn);
                    copyProblem = null;
                    return await here.Files.OpenDatabaseAsync(uuid, row.ReplicasetUuid, stop);
                }
                catch (Exception problem) when (problem is PeerException or IOException or InvalidDataException)
                {
                    if (copyProblem != problem.Message)
                    {
                        here.Log.LogWarning("no copy from {Primary} yet: {Reason}", primary.Name, copyProblem = problem.Message);
                    }

                    if (problem is DiskFullException)
                    {
                        // each try sends everything until the disk is full again, whatever else changes meanwhile
                        await Task.Delay(pause, here.Time, stop);
                    }
                }
            }

            if (OldRows is { } old && await RulesWithoutRowsAsync(old, stop))
            {
                return await here.Files.OpenDatabaseAsync(uuid, member.Self.ReplicasetUuid, stop);
            }

            await here.UntilAsync(next, CopyPause, stop);
        }
    }

    /// <summary>
    /// The only member of a replicaset has nobody to copy from. Where the replicaset holds no rows that are nowhere else, nothing can be missing, and it goes on with what is here: then true.
    /// </summary>
    private async Task<bool> RulesWithoutRowsAsync(DistrustedRows old, CancellationToken stop)
    {
        bool MayGoOn(ClusterModel model) =>
            model.FindInstance(member.Self.Uuid) is { } row && !model.HoldsRows(row.ReplicasetName) && model.ReignOf(row.ReplicasetName) is { } reign && reign.InSync.All(name => name == row.Name);

        if (!MayGoOn(member.Model))
        {
            return false;
        }

        try
        {
            var model = ClusterModel.From(await member.Catalog.ReadBarrierAsync(stop));
            if (!MayGoOn(model))
            {
                return false;
            }

            // The copy may be from before the replicaset was drained.
            ProposalBuilder reign = ReplicasetRecovery.Propose(model, member.Self, old.Position.Lsn, hasStrays: old.SharesRows);
            return (await member.Catalog.ProposeAsync(reign.Build(here.Chance.NextUuid()), stop)).IsApplied;
        }
        catch (Exception nobody) when (nobody is CatalogUnavailableException or PeerException)
        {
            return false; // asked again
        }
    }

    /// <summary>What the next heartbeat tells.</summary>
    /// <param name="homeLsn">LSN of the home up to which its global rows are here.</param>
    public HeartbeatReport Report(long homeLsn)
    {
        IReplicationNode? node = data?.Node;
        return new HeartbeatReport(
            0, member.Self.Name, member.Self.Uuid, member.Incarnation, member.Boots, node?.Role ?? ReplicationRole.NeedsCopy, node?.LastPosition ?? default, node?.CommitLsn ?? 0,
            node?.Reign?.Epoch ?? 0, member.Catalog.Image.Index, node?.PromisedTerm ?? 0, member.Lease.Term, member.Catalog.VoterId, homeLsn)
        {
            Process = member.Process,
            Trouble = node is null ? copyProblem : node.Problem ?? MemoryTrouble(data?.Database),
            UnwritableFor = node?.UnwritableFor ?? TimeSpan.Zero,
        };
    }

    /// <summary>Null below 90 %, the threshold of the alert.</summary>
    private static string? MemoryTrouble(Database? database) =>
        database is not null && 100.0 * database.UsedMemory / database.Options.MemtxMemory is >= 90 and var percent
            ? $"memtx_memory is {percent:F0} % full: delete rows, raise it, or move buckets to other replicasets"
        : database is { HasManyGaps: true }
            ? $"deleted rows have left {database.GapMemory >> 20} MiB of gaps, which may soon fail writes: restart the instance"
        : null;

    /// <summary>Takes over the catalog's word about the own replicaset.</summary>
    public async Task FollowReignsAsync(CancellationToken cancel)
    {
        var feed = new ReignFeed(member.Catalog, member.Self.Name, () => member.Incarnation);
        while (true)
        {
            Reign reign = await feed.NextAsync(cancel);
            newest = reign;
            await ApplyAsync(reign, cancel);
        }
    }

    private async Task ApplyAsync(Reign reign, CancellationToken cancel)
    {
        if (data is not { } path)
        {
            return;
        }

        if (reign.Primary == member.Self.Name && path.Node.PrimaryTerm == 0
            && sql.WaitForPrimaryToEndAsync(cancel) is { IsCompleted: false } ending)
        {
            // An old session may wait for rows of the other primary, which only the new term would confirm.
            path.Database.FailUnacknowledged("the primary has changed");
            await ending;
        }

        try
        {
            await path.Node.ApplyReignAsync(reign, cancel);
        }
        catch (Exception problem) when (problem is DbException or PeerException or IOException or ObjectDisposedException)
        {
            here.Log.LogWarning("this instance is not following term {Term} of primary {Primary}: {Reason}", reign.Term, reign.Primary, problem.Message);
        }

        member.Heartbeats.Nudge();
        here.Changes.Beat();
    }

    /// <summary>When the rows cannot be continued by the primary's log, or are not to be trusted, they are copied anew.</summary>
    public async Task ReplaceCopiesAsync(CancellationToken cancel)
    {
        while (true)
        {
            IReadOnlyList<(uint, ReadOnlyMemory<byte>)> kept = distrusted;
            distrusted = [];
            if (data is { } path)
            {
                CopyNeed need = await path.Node.CopyNeeded.WaitAsync(cancel);
                here.Log.LogWarning("the rows of this instance are being copied again: {Reason}", need.Text);
                await sql.CloseAsync("the instance's rows are being copied again", () => data = null);
                await path.Node.DisposeAsync();
                kept = await CloseForCopyAsync(path.Database);
            }

            Database database = await CopyFromPrimaryAsync(member.Self.Uuid, kept, cancel);
            member.Directory.TrustRows();
            OldRows = null;
            await Images.AttachAsync(AppliedIn(database), member.Catalog.Image, cancel);
            Start(database);
            if (newest is { } reign)
            {
                await ApplyAsync(reign, cancel);
            }
        }
    }

    /// <summary>Closes a database whose rows may be older than what this instance has acknowledged: until they are copied anew there are none.</summary>
    public async Task DistrustAsync(Database database, CancellationToken stop)
    {
        ReplicaPosition position = End(database);
        LastPosition? last = LastPosition.Read(here.Files.Disk, here.Files.Directory);
        bool isWhole = last is { IsStopped: true } && last.Instance == database.InstanceUuid && last.End == position;
        OldRows = new DistrustedRows(position, await Task.Run(database.NewestSharedTime, stop), isWhole ? last!.Boots : null)
        {
            Component = database.LogComponent,
            LastMark = database.LastMark(),
            SharesRows = SharesRows(database),
            Layout = Sharding.StoredLayout.Of(database).Encode(),
        };
        // the next start finds a directory of its own, and what this one has found out
        new LastPosition(database.InstanceUuid, isWhole ? last!.Boots : member.Boots, position, isWhole).Write(here.Files.Disk, here.Files.Directory, isDurable: true);
        distrusted = await CloseForCopyAsync(database);
    }

    /// <inheritdoc cref="RecoverySight.SharesRows"/>
    public bool SharesRows(Database database)
    {
        if (member.IsHome)
        {
            return Sharding.Coordinator.OwnersIn(database, member.Self.ReplicasetName).Count > 0;
        }

        using DatabaseImage image = database.OpenImage();
        image.Restrict(image.ShardedSpaces().Select(space => space.Id).ToHashSet().Contains);
        return image.MoveNext();
    }

    /// <summary>Closes the database at a clean stop, and notes in the directory how far it was.</summary>
    public async Task CloseAsync()
    {
        if (data is not { } path)
        {
            return;
        }

        var stop = new LastPosition(path.Database.InstanceUuid, member.Boots, End(path.Database), IsStopped: true);
        await path.Database.DisposeAsync();
        stop.Write(here.Files.Disk, here.Files.Directory, isDurable: true);
    }

    /// <summary>Notes in the directory how far its rows are: at once when some come after a pause, then every second.</summary>
    public async Task NotePositionAsync(CancellationToken cancel)
    {
        for (long noted = -1; ; await Task.Delay(NoteInterval, here.Time, cancel))
        {
            Task next = here.Files.NextCommit();
            if (data is not { } now || now.Database.SyncedLogLsn == noted)
            {
                await next.WaitAsync(cancel);
            }

            try
            {
                if (data is { } path)
                {
                    noted = path.Database.SyncedLogLsn;
                    NotePosition(path.Database, isDurable: false);
                }
            }
            catch (IOException full)
            {
                here.Log.LogDebug("the log position could not be saved: {Reason}", full.Message);
            }
        }
    }

    private void NotePosition(Database database, bool isDurable) =>
        new LastPosition(database.InstanceUuid, member.Boots, database.Options.WalMode == WalMode.Fsync ? SyncedEnd(database) : default, IsStopped: false).Write(here.Files.Disk, here.Files.Directory, isDurable);

    /// <summary>Where the shared rows end that a loss of power leaves.</summary>
    private static ReplicaPosition SyncedEnd(Database database)
    {
        long lsn = database.SyncedLogLsn;
        return new ReplicaPosition(database.Reigns().LastOrDefault(reign => reign.StartLsn <= lsn).Term, lsn);
    }

    /// <summary>Where the shared rows end.</summary>
    public static ReplicaPosition End(Database database) => new(database.Reigns().LastOrDefault().Term, database.LogLsn);

    /// <summary>Closes a database whose rows are given up; gives those that are the instance's own, the applied catalog among them: its next database begins with them.</summary>
    private async Task<IReadOnlyList<(uint, ReadOnlyMemory<byte>)>> CloseForCopyAsync(Database database)
    {
        await Images.DetachAsync();
        IReadOnlyList<(uint, ReadOnlyMemory<byte>)> own = database.LocalRows();
        await database.DisposeAsync();
        return own;
    }

    /// <summary>
    /// Nothing is committed here any more: commits that still wait for other members are answered with 40003. Without it an instance whose cluster has no
    /// majority, as when all are stopped at once, would wait for its sessions and they for others.
    /// </summary>
    public async Task EndCommitsAsync()
    {
        if (data is { } path)
        {
            await path.Node.DisposeAsync();
        }
    }

    public Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        data is { } path
            ? path.Node.ServeAsync(opening, stream, cancel)
            : throw new PeerException(PeerFailure.Refused, "the instance has not opened its data");
}
