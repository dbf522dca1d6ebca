using System.Collections.Immutable;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Server;
using Picodata.Sharding;
using Picodata.Storage;

namespace Picodata.Unit.Administrators;

/// <summary>
/// One process in one directory. What it finds there is judged, entered and begun anew by the product's own code; the order of the steps is that of <c>src/Server/Entry</c>. What others do with it is in
/// <see cref="DiskCluster"/>.
/// </summary>
/// <param name="peer">Address that it looks for its cluster at.</param>
internal sealed class DiskInstance(DiskMachines machines, string name, string peer, RecoveryChoice choice)
{
    private const string VoteFile = "raft/log";

    private static readonly CancellationToken Never = CancellationToken.None;

    private readonly IFileSystem files = machines.Disks.SeenFrom("/" + name);
    private readonly Guid process = machines.NewUuid();
    private AppliedCatalog? applied;
    private IReadOnlyList<(uint, ReadOnlyMemory<byte>)> localRows = [];
    private bool hasStarted;

    public string Name => name;

    public string Directory => "/" + name;

    /// <summary>What others reach it by.</summary>
    public string Address => machines.AddressOf(name);

    /// <summary>Where it looks for its cluster.</summary>
    public string Peer => choice.Follow ?? peer;

    public InstanceIdentity Identity { get; private set; } = null!;

    /// <summary>It has no place in a cluster yet, and looks for one.</summary>
    public bool IsSearching { get; private set; }

    /// <summary>The catalog as it is known here.</summary>
    public CatalogImage Image { get; private set; } = CatalogImage.Empty;

    public ClusterModel Model => ClusterModel.From(Image);

    /// <summary>UUID in the rows, or the one that it joins with.</summary>
    public Guid Uuid { get; private set; }

    public InstanceRow Self => Model.FindInstance(Uuid)!;

    /// <summary>Rows that it may show; null while they may be older than what it has acknowledged.</summary>
    public Database? Rows { get; private set; }

    public DistrustedRows? OldRows { get; private set; }

    /// <summary>The leader has let this process in.</summary>
    public bool IsActive { get; private set; }

    /// <summary>What it waits for, for a person.</summary>
    public string Reason { get; set; } = "no leader of the cluster has answered";

    public StorageEnvironment Environment => new(files) { Time = machines.Time, Random = new Random(machines.Chance.Next()) };

    /// <summary>Until it has entered its cluster, or searches for it, or refuses with an exception.</summary>
    public async Task StartAsync()
    {
        using (files.LockDirectory(Directory))
        {
            RestorePlace.FinishInterrupted(files, Directory, InstanceFiles.Identity);
        }

        if (choice.Follow is not null)
        {
            machines.LetJoin(files, Directory);
        }

        bool joins = machines.FindJoining(files, Directory) is not null;
        Database? database = InstanceData.IsIn(files, Directory) && !joins ? await OpenAsync(null, null) : null;
        Identity = InstanceIdentity.Load(files, Directory);
        if (database is null)
        {
            IsSearching = joins || Identity.Verdict == IdentityVerdict.Absent ? true
                : throw new ConfigException($"{Directory} belonged to instance {Identity.InstanceUuid:D} of cluster {Identity.ClusterUuid:D}, but its *.snap files are gone; put them back, or expel that instance and start in an empty directory");
            return;
        }

        Rows = database;
        await WakeAsync(database);
    }

    /// <summary>kill -9: nothing more is written to what others will find.</summary>
    public async Task EndAsync()
    {
        if (Rows is { } database)
        {
            Rows = null;
            await database.DisposeAsync();
        }
    }

    /// <summary>A clean stop, of one that has its rows.</summary>
    public async Task StopAsync()
    {
        LastPosition? stop = Rows is { } database && hasStarted ? new LastPosition(Uuid, Identity.Boots, InstanceRows.End(database), IsStopped: true) : null;
        await EndAsync();
        stop?.Write(files, Directory, isDurable: true);
    }

    /// <summary>Nobody else is there: it begins a cluster, on the rows that it has.</summary>
    public async Task FoundAsync()
    {
        Database database = Rows ??= await OpenAsync(null, machines.NewUuid());
        IsSearching = false;
        Uuid = database.InstanceUuid;
        Guid cluster = Identity.ClusterUuid != Guid.Empty && Identity.InstanceUuid == Uuid && Identity.Verdict == IdentityVerdict.Own ? Identity.ClusterUuid : machines.NewUuid();
        await TestSpaces.CreateAsync(database);
        Identity.Boot(cluster, Uuid);
        applied = new AppliedCatalog(database, NullLogger.Instance);
        applied.Load();
        Guid replicaset = database.ReplicasetUuid == Guid.Empty ? machines.NewUuid() : database.ReplicasetUuid;
        ProposalBuilder begin = Bootstrap.Propose(ClusterModel.From(CatalogImage.Empty), Request(), [machines.Tier], cluster, replicaset);
        Vote(CatalogImage.Empty);
        await TakeAsync(new CatalogEffect(1, 1, begin.Build(machines.NewUuid()).Changes).ApplyTo(CatalogImage.Empty), ReadVotes().Voters);
        Start(database);
    }

    /// <summary>It has a place in the cluster of a leader.</summary>
    /// <param name="primary">Who has its rows; null: it is the first of its replicaset.</param>
    public async Task JoinAsync(CatalogImage image, InstanceRow place, DiskInstance? primary)
    {
        IsSearching = false;
        Image = image;
        if (Identity.Raft is not null)
        {
            Identity.SetRaft(null);
        }

        Identity.Boot(ClusterModel.From(image).ClusterUuid, place.Uuid);
        Rows = primary is null ? await OpenAsync(place.Uuid, place.ReplicasetUuid) : await CopyFromAsync(primary);
        if (primary is null)
        {
            await TestSpaces.CreateAsync(Rows);
        }

        applied = new AppliedCatalog(Rows, NullLogger.Instance);
        applied.Load();
        await applied.SaveAsync(image, Never);
        Start(Rows);
        machines.ForgetJoining(files, Directory);
    }

    /// <summary>The UUID that it joins with.</summary>
    public JoinRequest AskToJoin()
    {
        Uuid = machines.FindJoining(files, Directory) ?? machines.LetJoin(files, Directory);
        ReceivedSnapshot.PutForeignAside(Environment, Directory, Uuid);
        return Request();
    }

    /// <summary>All rows come anew from the primary.</summary>
    public async Task<Database> CopyFromAsync(DiskInstance primary)
    {
        if (Rows is { } former)
        {
            localRows = former.LocalRows();
            await EndAsync();
        }

        await primary.Rows!.WaitDurableAsync(primary.Rows.RegisterInstance(Uuid, _ => true, () => true), Never);
        using (DatabaseImage image = primary.Rows.OpenImage())
        using (ReceivedSnapshot copy = ReceivedSnapshot.Begin(Environment, Directory, Uuid, image.Clock, localRows))
        {
            while (image.MoveNext())
            {
                copy.Add(image.SpaceId, image.Tuple);
            }

            copy.Complete();
        }

        return await OpenAsync(Uuid, Self.ReplicasetUuid);
    }

    /// <summary>Rows that were old are replaced by those of the primary.</summary>
    public async Task ReplaceRowsAsync(DiskInstance primary)
    {
        Rows = await CopyFromAsync(primary);
        Identity.TrustRows();
        OldRows = null;
        applied = new AppliedCatalog(Rows, NullLogger.Instance);
        applied.Load();
        await applied.SaveAsync(Image, Never);
        Start(Rows);
    }

    /// <summary>Somebody has decided that the rows are all that it has to answer for.</summary>
    public async Task TrustRowsAsync()
    {
        Identity.TrustRows();
        OldRows = null;
        Rows = await OpenAsync(Uuid, Self.ReplicasetUuid);
        applied = new AppliedCatalog(Rows, NullLogger.Instance);
        applied.Load();
        await applied.SaveAsync(Image, Never);
        Start(Rows);
    }

    /// <summary>A newer catalog; a voter keeps it in its own log first.</summary>
    public async Task TakeAsync(CatalogImage image, ImmutableArray<string> voters)
    {
        bool votes = Identity.Raft is { } own && voters.Contains(own.ToString());
        if (votes && ReadVotes() is var kept && (kept.Image.Index < image.Index || !kept.Voters.SequenceEqual(voters)))
        {
            WriteVotes(image, voters);
        }

        Identity.Note(votes ? 1 : 0, votes ? image.Index : 0, [.. voters.Select(voter => voter.Split('#')[0])]);
        if (image.Index > Image.Index)
        {
            Image = image;
            if (applied is not null && Rows is not null)
            {
                await applied.SaveAsync(image, Never);
            }
        }
    }

    public void Activated() => IsActive = true;

    public InstanceUpdate Update(StateVariant target) => new(Model.ClusterUuid, Self.Name, Uuid, target, "", FailureDomain.Empty, "25.5.1", Address, null, null, IsActive ? Self.TargetState.Incarnation : 0, 0, process, Identity.Boots);

    /// <summary>What it tells an operator.</summary>
    /// <param name="cluster">Null: it has not found one.</param>
    public RecoverySight Sight(DiskCluster? cluster) => new(Self.Name, Uuid, Image, [.. ReadVotes().Voters.Select(voter => voter.Split('#')[0])], cluster?.Leader is not null, Rows is { } open ? InstanceRows.End(open) : OldRows?.Position, null)
    {
        HasVote = Identity.Raft is not null,
        AreRowsOld = Identity.AreRowsOld,
        Heard = cluster?.Leader == this ? cluster.Whole : [],
        Leads = cluster?.Leader == this,
        Place = Identity.Place,
        StoppedInBoot = Rows is null ? OldRows?.StoppedInBoot : null,
    };

    /// <summary>It gets a new vote, with what the leader has.</summary>
    public string Vote(CatalogImage image)
    {
        var self = new RaftEndPoint(machines.NewUuid(), Address);
        Identity.SetRaft(self);
        WriteVotes(image, [self.ToString()]);
        Identity.NotePlaces(["raft", VoteFile]);
        return self.ToString();
    }

    public void GiveUpVote() => Identity.SetRaft(null);

    /// <summary>The voters and the catalog in its own log; none when it has no vote.</summary>
    public (ImmutableArray<string> Voters, CatalogImage Image) ReadVotes()
    {
        if (Identity.Raft is null)
        {
            return ([], CatalogImage.Empty);
        }

        using IFile file = files.OpenRead(Path.Combine(Directory, VoteFile));
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        RecoverySight kept = RecoverySight.Decode(bytes);
        return (kept.Voters, kept.Image);
    }

    private Task<Database> OpenAsync(Guid? instance, Guid? replicaset) => Database.OpenAsync(
        new StorageOptions { Directory = Directory, CheckpointInterval = TimeSpan.Zero, RecoverToGap = choice.ToGap || machines.Mistake == Mistake.PassesOverMissingLogs, ForceRecovery = choice.Force, InstanceUuid = instance, ReplicasetUuid = replicaset }, Environment, Never);

    private async Task WakeAsync(Database database)
    {
        Uuid = database.InstanceUuid;
        applied = new AppliedCatalog(database, NullLogger.Instance);
        Image = database.Schema.Space("_raft_state") is null ? CatalogImage.Empty : applied.Load();
        Identity.LookAtRows(Uuid, InstanceRows.End(database), EntryRules.StandsAlone(Identity, Uuid, Image, Address), database.Recovery.HasGivenUp);
        EntryDecision decision = EntryRules.Decide(Identity, Directory, Uuid, Image, database.Reigns().Count > 0, Address);
        switch (decision.Way)
        {
            case EntryWay.Refuse:
                throw new ConfigException(decision.Reason);
            case EntryWay.Found:
                await FoundAsync();
                return;
            case EntryWay.AskForCatalog:
                Image = machines.AskForCatalog(this) ?? throw new ConfigException(LostCatalog.NoAnswer);
                await TestSpaces.CreateAsync(database);
                Identity.DistrustRows();
                await applied.SaveAsync(Image, Never);
                break;
        }

        bool isOwn = Identity.Verdict == IdentityVerdict.Own;
        await BeginAnewAsync(database, isOwn);
        bool foundsAgain = EntryRules.FoundsAgain(Identity, Model, Self);
        if (!foundsAgain)
        {
            await ReturnAsync(isOwn);
        }

        bool areRowsOld = ((database.Recovery.HasGivenUp && !foundsAgain && !EntryRules.StandsAlone(Model, Self)) || EntryRules.AreRowsOld(Identity, foundsAgain)) && machines.Mistake != Mistake.TrustsOldRows;
        Identity.Boot(foundsAgain ? Guid.Empty : Model.ClusterUuid, Uuid, areRowsOld);
        if (foundsAgain)
        {
            Vote(Image);
            Identity.Belong(Model.ClusterUuid);
        }
        else
        {
            ResumeVote();
        }

        if (areRowsOld)
        {
            Distrust(database);
            localRows = database.LocalRows();
            await EndAsync();
        }
        else
        {
            Start(database);
        }
    }

    /// <summary>Of the vote that the directory holds; one that has forgotten something is given up.</summary>
    private void ResumeVote()
    {
        if (Identity.Raft is null || (files.FileExists(Path.Combine(Directory, VoteFile)) && ReadVotes().Image.Index >= Identity.HighestIndex))
        {
            return;
        }

        if (EntryRules.StandsAlone(Model, Self))
        {
            throw new ConfigException($"{Directory}/raft: RAFT_FILES_UNUSABLE");
        }

        GiveUpVote();
    }

    private async Task BeginAnewAsync(Database database, bool isOwn)
    {
        if (EntryRules.StandsAlone(Model, Self) ? isOwn : !IsOrdered(isOwn))
        {
            return;
        }

        try
        {
            bool mayLack = EntryRules.StandsAlone(Model, Self) || choice.Rescue?.Cluster is not null;
            Rescue rescue = RescueRules.Decide(
                Model, Self, mayLack, machines.NewUuid(), [new PeerAddressRow(Self.RaftId, Address, "iproto")], machines.Time.GetUtcNow(), Coordinator.OwnersIn(database, Self.ReplicasetName), choice.Rescue?.Kept,
                [RescueRules.PlaceOf(Uuid, Identity.Place), .. choice.Rescue?.Places ?? []], !isOwn && FindTwin() is not null);
            Image = rescue.Image;
            await applied!.SaveAsync(Image, Never);
        }
        catch (PeerException refused)
        {
            throw new ConfigException(refused.Message);
        }
    }

    private bool IsOrdered(bool isOwn) =>
        choice.Rescue is { } order && RescueRules.WhyDone(Model, Self, order.Cluster) is null
        && (!isOwn || order.IsChecked || machines.LeaderSeenBy(this) is not { } leader ? true : throw new ConfigException($"the cluster is running, and {leader} is its leader; start this instance without --rescue"));

    private async Task ReturnAsync(bool isOwn)
    {
        foreach (string address in machines.Others(this))
        {
            if (machines.WhyRefused(this, address) is not { } refusal || !refusal.Contains(RescueRules.GivenUp, StringComparison.Ordinal))
            {
                continue;
            }

            ClusterModel anew = machines.At(address)!.Model;
            if (!isOwn || !RescueRules.TakesOver(anew, Model.ClusterUuid, Uuid, Identity.Place))
            {
                throw new ConfigException($"{address}: {refusal}");
            }

            await applied!.SaveAsync(anew.Image, Never);
            Image = anew.Image;
            Identity.TrustRows();
            break;
        }

        if (!isOwn && FindTwin() is { } twin)
        {
            throw new ConfigException(EntryRules.CopyOfRunning(Directory, Model, Self, twin));
        }

        if (isOwn && Identity.ClusterUuid != Model.ClusterUuid && Identity.Raft is not null)
        {
            GiveUpVote();
        }
    }

    private string? FindTwin() => Model.AddressOf(Self) is { } place && place != Address && machines.At(place) is { } there && there.Uuid == Uuid && machines.WhyRefused(this, place) is null ? place : null;

    private void Distrust(Database database)
    {
        ReplicaPosition position = InstanceRows.End(database);
        LastPosition? last = LastPosition.Read(files, Directory);
        bool isWhole = last is { IsStopped: true } && last.Instance == Uuid && last.End == position;
        OldRows = new DistrustedRows(position, null, isWhole ? last!.Boots : null);
        new LastPosition(Uuid, isWhole ? last!.Boots : Identity.Boots, position, isWhole).Write(files, Directory, isDurable: true);
    }

    private void Start(Database database)
    {
        Rows = database;
        hasStarted = true;
        NotePosition();
    }

    /// <summary>As a running instance does every second.</summary>
    public void NotePosition() => new LastPosition(Uuid, Identity.Boots, InstanceRows.End(Rows!), IsStopped: false).Write(files, Directory, isDurable: false);

    private JoinRequest Request() => new("demo", Uuid, null, null, machines.Tier.Name, FailureDomain.Empty, "25.5.1", Address, null, null);

    private void WriteVotes(CatalogImage image, ImmutableArray<string> voters)
    {
        string path = Path.Combine(Directory, VoteFile);
        files.CreateDirectory(Path.Combine(Directory, "raft"));
        using IFile file = files.FileExists(path) ? files.OpenReadWrite(path) : files.Create(path);
        byte[] bytes = new RecoverySight("", Uuid, image, voters, false, null, null).Encode();
        file.Truncate(bytes.Length);
        file.Write(0, bytes);
        file.Sync();
    }
}
