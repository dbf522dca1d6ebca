using System.Collections.Immutable;
using System.Text;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Administrators;
using Picodata.Harness.Disk;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;

namespace Picodata.Unit.Administrators;

/// <summary>The machines of an administrator in one process: a modelled disk for each directory, and instances that run on them (<see cref="DiskInstance"/>, <see cref="DiskCluster"/>).</summary>
internal sealed class DiskMachines(Sequence sequence) : IMachines
{
    private const string JoinFile = "instance_uuid";

    private readonly SortedDictionary<string, DiskInstance> running = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> ended = [];
    private readonly List<DiskInstance> killed = [];

    /// <summary>Something that the product does wrong, for tests that must find it.</summary>
    public Mistake Mistake { get; init; }

    public Random Chance { get; } = new(sequence.Seed);

    public QuietTime Time { get; } = new();

    public MountedDisks Disks => field ??= new MountedDisks(Time);

    private DiskBackups Backups => field ??= new DiskBackups(this);

    public TierDefinition Tier { get; } = new("default", sequence.ReplicationFactor, 3000, true, TierOptions.Default);

    public string AddressOf(string directory) => $"{directory}:3301";

    public Guid NewUuid() => new Chance(Chance).NextUuid();

    public async Task<Answer> RunAsync(string directory, params string[] orders)
    {
        Disks.CreateDirectory("/" + directory);
        string? peer = orders.SkipWhile(order => order != "--peer").ElementAtOrDefault(1);
        await BeginAsync(directory, peer, new RecoveryChoice(orders.Contains("--force-recovery"), orders.Contains("--recover-to-gap"))
        {
            Rescue = orders.FirstOrDefault(order => order.StartsWith("--rescue", StringComparison.Ordinal)) is { } rescue ? RescueOrder.Parse(rescue["--rescue".Length..].TrimStart('=')) : null,
        });
        await SettleAsync();
        return await LookAsync(directory);
    }

    public Task<Answer> RunAloneAsync(string directory) => RunAsync(directory, "--peer", AddressOf(directory));

    public Task<Answer> LookAsync(string directory) => Task.FromResult(
        !running.TryGetValue(directory, out DiskInstance? instance) ? new Answer(Outcome.Refused, ended[directory])
        : HasRows(instance) ? new Answer(Outcome.Done) : new Answer(Outcome.Waits, instance.Reason));

    public string DirectoryAt(string address) => At(address)!.Name;

    public async Task StopAsync(string directory)
    {
        DiskInstance instance = running[directory];
        if (!instance.IsSearching)
        {
            await ClusterOf(instance).LeaveAsync(instance);
        }

        running.Remove(directory);
        await instance.StopAsync();
        await SettleAsync();
    }

    public async Task KillAsync(string directory)
    {
        Disks["/" + directory] = Disks["/" + directory].AfterKill();
        running.Remove(directory, out DiskInstance? instance);
        await instance!.EndAsync();
        await SettleAsync();
    }

    public async Task<int> WriteAsync(string directory, int firstRow, int count)
    {
        DiskCluster cluster = ClusterOf(running[directory]);
        if (await cluster.WriterAsync() is not { } writer)
        {
            return 0;
        }

        for (int row = firstRow; row < firstRow + count; row++)
        {
            using Transaction transaction = writer.Rows!.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            TestTables.Put(transaction, TestSpaces.Table, row, row);
            await writer.Rows.WaitDurableAsync(transaction.Commit(), CancellationToken.None);
        }

        await cluster.ReplicateAsync(writer);
        Backups.Ship(writer);
        return count;
    }

    public async Task<Answer> BackUpAsync(string directory)
    {
        DiskCluster cluster = ClusterOf(running[directory]);
        DiskInstance writer = (await cluster.WriterAsync())!;
        string name = await Backups.BackUpAsync(writer);
        await cluster.ReplicateAsync(writer);
        return new Answer(Outcome.Done, name);
    }

    public Task<Answer> RestoreAsync(string backup, string directory, ArchiveChoice archive, IReadOnlyList<string> orders) => Backups.RestoreAsync(backup, directory, archive, orders);

    public Task CheckpointAsync(string directory) => running[directory].Rows!.CheckpointAsync(CancellationToken.None);

    public async Task<Content?> ReadAsync(string directory)
    {
        DiskInstance instance = running[directory];
        DiskInstance writer = (await ClusterOf(instance).WriterAsync())!;
        return new Content(instance.Model.ClusterUuid, instance.Self.ReplicasetName == instance.Model.DataReplicaset, TestTables.Read(writer.Rows!, TestSpaces.Table).Keys.Select(key => (int)key).ToHashSet());
    }

    public Task CopyAsync(string from, string to, CopyTool tool, Func<Task> meanwhile) => new DiskCopies(Disks, tool, meanwhile) { KeepsNumbers = Mistake == Mistake.CopyKeepsItsCluster }.RunAsync("/" + from, "/" + to);

    public Task RemoveAsync(string directory)
    {
        DiskCopies.Remove(Disks, "/" + directory, isDirectory: true);
        return Task.CompletedTask;
    }

    public Task DeleteLogsAsync(string directory, LogChoice which)
    {
        string[] logs = [.. Disks.List("/" + directory).Where(entry => LogFileName.TryParse(entry.Name, out LogFileKind kind, out _, out _) && kind == LogFileKind.Xlog).Select(entry => entry.Name)];
        foreach (string log in which switch { LogChoice.Oldest => logs.Take(1), LogChoice.Newest => logs.TakeLast(1), _ => logs })
        {
            Disks.Delete($"/{directory}/{log}");
        }

        return Task.CompletedTask;
    }

    public Task MoveAsideAsync(string directory, IReadOnlyList<string> files)
    {
        Disks.CreateDirectory($"/{directory}/other-history");
        foreach (string file in files)
        {
            Disks.Rename($"/{directory}/{file}", $"/{directory}/other-history/{file}");
        }

        return Task.CompletedTask;
    }

    public async Task<Answer> RecoverAsync(string directory)
    {
        RecoveryVoice[] voices = [.. RecoveryVoice.OfEach(Entered().Select(each => Voice(running[directory], each.Address)))];
        if (ReplicasetRecovery.Make(voices) is { } parts)
        {
            foreach (RecoveryVoice goesOn in parts.Chosen)
            {
                await ClusterOf(At(goesOn.Address)!).GoOnAsync(At(goesOn.Address)!);
            }

            await SettleAsync();
            return new Answer(parts.Chosen.IsEmpty ? Outcome.Refused : Outcome.Done, parts.Text(Time.GetUtcNow()));
        }

        RecoveryPlan plan = RecoveryPlan.Make(voices);
        if (plan.Chosen is not { } chosen)
        {
            return new Answer(Outcome.Refused, plan.Obstacle!);
        }

        string[] kept = [.. plan.ComeAlong.Select(voice => voice.Sight!.Name)], places = [.. plan.ComeAlong.Select(voice => RescueRules.PlaceOf(voice.Sight!.Uuid, voice.Sight.Place))];
        string[] others = [.. plan.Followers.Select(voice => voice.Address)];
        await RestartAsync(At(chosen.Address)!, new RecoveryChoice(false, false) { Rescue = new RescueOrder(plan.Cluster, IsChecked: true) { Kept = kept, Places = places } });
        await SettleAsync();
        foreach (DiskInstance follower in others.Select(At).OfType<DiskInstance>())
        {
            await RestartAsync(follower, new RecoveryChoice(false, false) { Follow = chosen.Address });
        }

        await SettleAsync();
        return new Answer(Outcome.Done, plan.Text(Time.GetUtcNow()));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (DiskInstance instance in running.Values.Concat(killed))
        {
            await instance.EndAsync();
        }
    }

    /// <summary>The instance that listens at an address.</summary>
    public DiskInstance? At(string address) => running.Values.FirstOrDefault(instance => instance.Address == address);

    /// <summary>Why the instance at an address does not talk with another one; null when it does, or is not there. As its door says it (PeerDoor).</summary>
    public string? WhyRefused(DiskInstance asking, string address) =>
        At(address) is not { IsSearching: false } there || there.Model.ClusterUuid == asking.Model.ClusterUuid ? null
        : $"cluster UUID mismatch{(RescueRules.Continues(there.Model, asking.Model.ClusterUuid) ? $"; cluster {asking.Model.ClusterUuid:D} {RescueRules.GivenUp} and replaced by cluster {there.Model.ClusterUuid:D}: keep it. To take part, start a new instance in another directory" : "")}";

    /// <summary>Addresses of all others that an instance knows.</summary>
    public IEnumerable<string> Others(DiskInstance instance) =>
        instance.Model.Instances.Values.Where(row => !row.IsExpelled && row.Uuid != instance.Uuid).Select(row => instance.Model.AddressOf(row)).OfType<string>().Append(instance.Peer).Distinct().Where(address => address != instance.Address);

    public string? LeaderSeenBy(DiskInstance instance) =>
        Others(instance).Select(At).OfType<DiskInstance>().Where(other => WhyRefused(instance, other.Address) is null && !other.IsSearching).Select(other => ClusterOf(other).Leader?.Address).FirstOrDefault(leader => leader is not null);

    public CatalogImage? AskForCatalog(DiskInstance asking) =>
        asking.Identity.Voters.Append(asking.Peer).Select(At).OfType<DiskInstance>().FirstOrDefault(other => !other.IsSearching && other.Model.ClusterUuid == asking.Identity.ClusterUuid)?.Image;

    public Guid? FindJoining(IFileSystem files, string directory)
    {
        string path = Path.Combine(directory, JoinFile);
        if (!files.FileExists(path))
        {
            return null;
        }

        using IFile file = files.OpenRead(path);
        byte[] text = new byte[file.Length];
        file.Read(0, text);
        return Guid.Parse(Encoding.ASCII.GetString(text));
    }

    public Guid LetJoin(IFileSystem files, string directory)
    {
        Guid drawn = NewUuid();
        using IFile file = files.Create(Path.Combine(directory, JoinFile));
        file.Write(0, Encoding.ASCII.GetBytes(drawn.ToString("D")));
        file.Sync();
        return drawn;
    }

    public void ForgetJoining(IFileSystem files, string directory)
    {
        if (FindJoining(files, directory) is not null)
        {
            files.Delete(Path.Combine(directory, JoinFile));
        }
    }

    /// <summary>The process ends with an error.</summary>
    public async Task RefuseAsync(DiskInstance instance, string reason)
    {
        running.Remove(instance.Name);
        ended[instance.Name] = reason;
        await instance.EndAsync();
    }

    /// <summary>Addresses that an instance is configured to look for its cluster at: i1, i2, ... at i1; others are run by themselves.</summary>
    public string PeerOf(string name) => AddressOf(name.StartsWith('i') ? "i1" : name);

    private IEnumerable<DiskInstance> Entered() => running.Values.Where(instance => !instance.IsSearching);

    private DiskCluster ClusterOf(DiskInstance instance) => DiskCluster.Of(this, [.. Entered().Where(other => other.Model.ClusterUuid == instance.Model.ClusterUuid)]);

    private bool HasRows(DiskInstance instance) => instance is { IsSearching: false, IsActive: true, Rows: not null } && ClusterOf(instance).HasWriter;

    private async Task BeginAsync(string name, string? peer, RecoveryChoice choice)
    {
        var instance = new DiskInstance(this, name, peer ?? PeerOf(name), choice);
        try
        {
            await instance.StartAsync();
            running[name] = instance;
        }
        catch (Exception refused) when (refused is CorruptionException or ConfigException or DbException or IOException)
        {
            await RefuseAsync(instance, refused.Message);
        }
    }

    private async Task RestartAsync(DiskInstance instance, RecoveryChoice choice)
    {
        running.Remove(instance.Name);
        await instance.EndAsync();
        await BeginAsync(instance.Name, null, choice);
    }

    /// <summary>Lets everything happen that can.</summary>
    public async Task SettleAsync()
    {
        for (bool isMoving = true; isMoving;)
        {
            isMoving = false;
            foreach (DiskInstance searching in running.Values.Where(instance => instance.IsSearching).ToArray())
            {
                isMoving |= await SearchAsync(searching);
            }

            foreach (Guid cluster in Entered().Select(instance => instance.Model.ClusterUuid).Distinct().ToArray())
            {
                await DiskCluster.Of(this, [.. Entered().Where(instance => instance.Model.ClusterUuid == cluster)]).GovernAsync();
            }

            foreach (DiskInstance waiting in Entered().Where(instance => !instance.IsActive).ToArray())
            {
                isMoving |= await LookAboutAsync(waiting);
            }
        }
    }

    /// <summary>As PeerDiscovery: a leader lets it join; the one that its peers name first begins a cluster.</summary>
    private async Task<bool> SearchAsync(DiskInstance searching)
    {
        if (At(searching.Peer) is { IsSearching: false } known && ClusterOf(known).Leader is not null)
        {
            try
            {
                return await ClusterOf(known).JoinAsync(searching);
            }
            catch (PeerException refused)
            {
                await RefuseAsync(searching, refused.Message);
                return true;
            }
        }

        if (searching.Peer != searching.Address || FindJoining(Disks, searching.Directory) is not null)
        {
            searching.Reason = "the cluster was not found";
            return false;
        }

        await searching.FoundAsync();
        return true;
    }

    /// <summary>As MovedStart: true when the instance begins anew.</summary>
    private async Task<bool> LookAboutAsync(DiskInstance waiting)
    {
        RecoveryVoice[] others = [.. Others(waiting).Select(address => Voice(waiting, address))];
        if (others.FirstOrDefault(voice => voice.Silence?.Contains(RescueRules.GivenUp, StringComparison.Ordinal) == true) is { } anew)
        {
            if (!RescueRules.TakesOver(At(anew.Address)!.Model, waiting.Model.ClusterUuid, waiting.Uuid, waiting.Identity.Place))
            {
                await RefuseAsync(waiting, anew.Silence!);
                return true;
            }

            await RestartAsync(waiting, new RecoveryChoice(false, false));
            return true;
        }

        if (!waiting.Identity.AreRowsOld || MovedCluster.Look([.. others, new RecoveryVoice(waiting.Address, waiting.Sight(null), null)]) is not { } moved)
        {
            return false;
        }

        waiting.Reason = moved.Lack;
        if (moved.Begins?.Uuid != waiting.Uuid)
        {
            return false;
        }

        await RestartAsync(waiting, new RecoveryChoice(false, false)
        {
            Rescue = new RescueOrder(moved.Cluster, IsChecked: true)
            {
                Kept = [.. moved.Kept.Select(sight => sight.Name)],
                Places = [.. moved.Kept.Select(sight => RescueRules.PlaceOf(sight.Uuid, sight.Place))],
            },
        });
        return true;
    }

    private RecoveryVoice Voice(DiskInstance asking, string address) =>
        At(address) is not { IsSearching: false } there ? new RecoveryVoice(address, null, "does not answer")
        : WhyRefused(asking, address) is { } refusal ? new RecoveryVoice(address, null, refusal)
        : new RecoveryVoice(address, there.Sight(ClusterOf(there)), null);
}
