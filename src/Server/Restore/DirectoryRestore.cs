using System.Globalization;
using System.Text;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>What is to be restored.</summary>
/// <param name="Source">A backup, a directory of backups, or a copy of an instance's directory.</param>
/// <param name="Moment">Null: the backup's own, of several the newest one's.</param>
internal sealed record RestoreWish(string Source, IReadOnlyList<string> Archives, RecoveryTarget? Moment, BackupKeys Keys)
{
    /// <summary>The instance joins the restored cluster, or begins it; null: <see cref="RestoreRole"/> decides.</summary>
    public bool? Joins { get; init; }

    /// <summary>Directories of the replicasets that have survived the home (<see cref="LostHomeRestore"/>).</summary>
    public IReadOnlyList<string> Directories { get; init; } = [];

    /// <summary>The rows of sharded tables come later (<see cref="LaterRows"/>).</summary>
    public bool LeavesRows { get; init; }

    /// <summary>The restored cluster follows the archive of the backup's cluster.</summary>
    public bool IsStandby { get; init; }

    /// <summary>Name or UUID of the cluster whose backups are meant; null: it is found out.</summary>
    public string? Cluster { get; init; }

    /// <summary>When not all can be had, what there is will do.</summary>
    public bool AcceptsLess { get; init; }

    /// <summary>The name of the cluster that the instance is configured for, and what else is said of it; null: nobody has named a configuration.</summary>
    public (string ClusterName, ConfiguredMember Member)? Self { get; init; }
}

/// <summary>What has become of a directory.</summary>
/// <param name="Joins">The instance joins the restored cluster.</param>
/// <param name="IsKept">There were data before, which are kept.</param>
/// <param name="Text">For people.</param>
/// <param name="Facts">For the audit log.</param>
internal sealed record DirectoryOutcome(bool Joins, bool IsKept, string Text, IReadOnlyList<(string Name, string Value)> Facts, IReadOnlyList<string> Remarks)
{
    /// <summary>The cluster whose log was restored, up to <see cref="LastLsn"/>; null where that is not known.</summary>
    public Guid? Cluster { get; init; }

    public long LastLsn { get; init; }

    /// <summary>What was asked for and is not there, or may be missing; nothing: all is there.</summary>
    public IReadOnlyList<string> LeftOut { get; init; } = [];
}

/// <summary>
/// <c>picodata restore</c> into an instance's directory (docs/internals/backup.md). The same command on every machine of a cluster brings the cluster back: one instance begins it with the rows, the others are made ready
/// to join it, each only when the backup was found whole there.
/// </summary>
internal sealed class DirectoryRestore(IFileSystem files, RestoreWish wish, string directory, Action<string, long, long> progress, CancellationToken stop)
{
    private readonly InstanceIdentity former = InstanceIdentity.Load(files, directory);

    private Restoration? restoration;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public Func<Guid> NewUuid { get; init; } = Guid.NewGuid;

    private StorageEnvironment Environment => new(files) { Time = Time };

    /// <summary>Finds the moment; with <paramref name="verifies"/> every byte that leads there was read then.</summary>
    public PointInTime Find(bool verifies) => Search(verifies).Find(wish.Moment);

    private PointInTimeSearch Search(bool verifies) => new(files, wish.Source, wish.Archives, progress, stop)
    {
        Keys = wish.Keys, Verifies = verifies, AcceptsLess = wish.AcceptsLess, Time = Time,
        Whose = new ClusterWish(wish.Cluster, former.ClusterUuid == Guid.Empty ? null : former.ClusterUuid, wish.Self?.ClusterName),
    };

    /// <summary>Throws <see cref="BackupException"/> when it cannot be done; then nothing has happened.</summary>
    public async Task<DirectoryOutcome> RunAsync(bool replaces)
    {
        BackupSourceKind kind = BackupSource.KindOf(files, wish.Source);
        if (kind == BackupSourceKind.Nothing)
        {
            throw new BackupException(BackupSource.WhyNothing(files, wish.Source));
        }

        if (kind == BackupSourceKind.Copy && wish.Keys.Signers.Count > 0)
        {
            throw new BackupException($"{wish.Source} has no {BackupManifest.FileName}, so it is not signed, but --signed-by requires a signature; nothing was changed");
        }

        bool isKept = InstanceData.IsIn(files, directory);
        using RestorePlace place = RestorePlace.Open(files, directory, wish.Source, replaces, InstanceFiles.Identity);
        long? formerLsn = RestorePlace.LastLsn(files, directory);
        DirectoryOutcome done = wish.Directories.Count > 0
            ? await new LostHomeRestore(files, wish, Restoration(), progress).RunAsync(Search(verifies: true), place.Path, directory, stop)
            : kind == BackupSourceKind.Copy ? await RestoreCopyAsync(place)
            : kind == BackupSourceKind.Shelf || wish.Moment is not null || wish.IsStandby || ReadManifest() is { IsPartial: true } ? await RestoreMomentAsync(place)
            : await RestoreBackupAsync(place);
        if (kind == BackupSourceKind.Copy && !done.Joins)
        {
            new DirectoryConfig(files, directory).InheritFrom(wish.Source);
        }

        place.Complete();
        return GiveUp(done, formerLsn) with { IsKept = isKept, Remarks = [.. done.Remarks, .. Omissions()] };
    }

    private Restoration Restoration() =>
        restoration ??= new(Environment, NewUuid, progress) { Keys = wish.Keys, AwaitedIn = WaitingTables.BackupsIn };

    /// <summary>The cookie is missing only if the source had one and the directory has none.</summary>
    private IEnumerable<string> Omissions() => restoration?.Omitted is not { } omitted ? [] : (omitted with
    {
        Cookie = (omitted.Cookie || ServiceCookie.IsIn(files, wish.Source)) && !ServiceCookie.IsIn(files, directory),
    }).Describe();

    private async Task<DirectoryOutcome> RestoreCopyAsync(RestorePlace place)
    {
        RestoreRole role = RestoreRole.Decide(wish.Joins, null, null, wish.Self?.Member, new Dictionary<Guid, ConfiguredMember>());
        if (role.Joins)
        {
            return Join(place, role);
        }

        Guid cluster = InstanceIdentity.Load(files, wish.Source).ClusterUuid;
        return Tell(await Restoration().RunCopyAsync(new RestoreOrder(wish.Source, place.Path) { Cluster = cluster == Guid.Empty ? null : cluster }, stop));
    }

    private async Task<DirectoryOutcome> RestoreMomentAsync(RestorePlace place)
    {
        PointInTime point = Find(verifies: true);
        RestoreRole role = RoleIn(place, point.Manifest, point.Backup);
        if (role.Joins)
        {
            return Join(place, role);
        }

        if (!wish.AcceptsLess)
        {
            point.RequireAll(RestoreReport.AskForLess);
        }

        var order = new RestoreOrder(point.Backup, place.Path) { IsVerified = true, IsStandby = wish.IsStandby };
        DirectoryOutcome done = point.IsCutOfBackup && !wish.IsStandby
            ? await RestoreAsync(order, point.Backup)
            : Tell(point, await Restoration().RunAsync(order, point, stop));
        return done with { Remarks = [.. point.Remarks.Except(point.LeftOut)], LeftOut = point.LeftOut };
    }

    private async Task<DirectoryOutcome> RestoreBackupAsync(RestorePlace place)
    {
        if (ReadManifest() is { } manifest && RoleIn(place, manifest, wish.Source) is { Joins: true } role)
        {
            Verify();
            return Join(place, role);
        }

        return await RestoreAsync(new RestoreOrder(wish.Source, place.Path), wish.Source);
    }

    /// <summary>Lays the backup's rows down; those that come later are marked.</summary>
    private async Task<DirectoryOutcome> RestoreAsync(RestoreOrder order, string backup)
    {
        order = order with { Later = wish.LeavesRows ? new LaterTables() : null };
        BackupManifest manifest = await Restoration().RunAsync(order, stop);
        IReadOnlyList<BackedTable> later = order.Later?.Of(manifest) ?? [];
        long rows = later.Sum(table => table.Rows);
        DirectoryOutcome done = Tell(manifest, manifest.Rows - rows);
        if (later.Count == 0)
        {
            return done;
        }

        await new LaterRows(files, backup, wish.Keys, progress).SetAsideAsync(order.Directory, manifest.Name, later, stop);
        return done with
        {
            Text = $"{done.Text}\nWITHOUT {rows} rows of {string.Join(", ", later.Select(table => table.Name))}: when all replicasets have joined, load them with: picodata restore --path {backup} --rows --peer ADDRESS",
            Facts = [.. done.Facts, ("rows_later", string.Join(", ", later.Select(table => table.Name)))],
        };
    }

    /// <summary>Says which commits of the same log are not there any more.</summary>
    private DirectoryOutcome GiveUp(DirectoryOutcome done, long? formerLsn) => done.Cluster != former.ClusterUuid || formerLsn is not { } last || last <= done.LastLsn ? done : done with
    {
        Text = $"{done.Text}\nGIVEN UP: the commits after that point, LSN {done.LastLsn + 1} to {last} as far as this machine knows",
        Facts = [.. done.Facts, ("given_up_from_lsn", (done.LastLsn + 1).ToString(CultureInfo.InvariantCulture)), ("given_up_to_lsn", last.ToString(CultureInfo.InvariantCulture))],
    };

    private RestoreRole RoleIn(RestorePlace place, BackupManifest manifest, string backup)
    {
        Dictionary<Guid, ConfiguredMember> members = wish.Self is null ? [] : MembersOf(manifest, backup);
        Guid? instance = former.ClusterUuid == manifest.ClusterUuid ? former.InstanceUuid : null;
        if (wish.Self?.Member is { Name: null } self)
        {
            // who was called what is what people and monitoring know: it stays so, unless the cluster gets another shape
            Guid? same = instance ?? members.Where(member => member.Value.Address is not null && member.Value.Address == self.Address).Select(member => (Guid?)member.Key).FirstOrDefault();
            if (manifest.Instances.FirstOrDefault(known => known.Uuid == same) is { } known && members.GetValueOrDefault(known.Uuid)?.Shape == self.Shape)
            {
                InstanceFiles.KeepName(files, place.Path, known.Name);
            }
        }

        return RestoreRole.Decide(wish.Joins, manifest, instance, wish.Self?.Member, members);
    }

    /// <summary>The configurations in a backup, as far as they can be read.</summary>
    private Dictionary<Guid, ConfiguredMember> MembersOf(BackupManifest manifest, string backup)
    {
        var found = new Dictionary<Guid, ConfiguredMember>();
        foreach (BackedInstance instance in manifest.Instances.Where(instance => instance.Configuration is not null))
        {
            var text = new MemoryStream();
            try
            {
                BackedBytes.Copy(files, backup, instance.Configuration!, wish.Keys, text, stop);
            }
            catch (Exception unreadable) when (unreadable is BackupException or CorruptionException or InvalidDataException)
            {
                continue; // damage is told by who verifies; what is encrypted cannot be asked
            }

            if (ConfiguredMember.Parse(Encoding.UTF8.GetString(text.ToArray())) is { } member)
            {
                found[instance.Uuid] = member;
            }
        }

        return found;
    }

    /// <summary>Null when it cannot be read: the restore says why.</summary>
    private BackupManifest? ReadManifest()
    {
        try
        {
            return BackupManifest.Read(files, wish.Source, wish.Keys);
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or IOException)
        {
            return null;
        }
    }

    private void Verify()
    {
        BackupCheck check = BackupCheck.Run(files, wish.Source, (done, total) => progress("verifying", done, total), stop, replays: false, wish.Keys);
        if (check.Damage.Count > 0)
        {
            throw new BackupException($"{wish.Source} cannot be restored, and nothing was changed:\n  {string.Join("\n  ", check.Damage)}");
        }
    }

    private DirectoryOutcome Join(RestorePlace place, RestoreRole role)
    {
        InstanceFiles.LetJoin(files, place.Path, NewUuid());
        return new DirectoryOutcome(
            true, false, $"{directory} is ready for an instance that joins the restored cluster and gets its rows there. The cluster is started by {role.First}: run the same restore on that machine (or use --first to choose another instance)",
            [("role", "joins")], []);
    }

    /// <summary>Who has named the wrong backup may see it here.</summary>
    private string Rename(BackupManifest manifest) => wish.Self is { } self && self.ClusterName != manifest.ClusterName ? $" (the configuration calls it {self.ClusterName})" : "";

    private DirectoryOutcome Tell(BackupManifest manifest, long rows) => Begin(
        $"{directory} holds backup {manifest.Name} of cluster {manifest.ClusterName}{Rename(manifest)}: {rows} rows, compared with the backup's own count", manifest.Lsn, manifest.Moment, manifest.Instances.Select(instance => instance.Name), manifest.Instance)
        with { Cluster = manifest.ClusterUuid };

    private DirectoryOutcome Tell(PointInTime point, long rows) => Begin(
        $"{directory} holds cluster {point.Manifest.ClusterName}{Rename(point.Manifest)} as it was after LSN {point.Place.Lsn}, at {RecoveryTarget.Format(point.Time)}, "
        + $"from backup {point.Manifest.Name} and {point.LogRows} rows of the log: {rows} rows, compared with what was replayed",
        point.Place.Lsn, point.Time, point.Manifest.Instances.Select(instance => instance.Name), point.Manifest.Instance) with { Cluster = point.Cluster };

    private DirectoryOutcome Tell(RestoredCopy copy) => Begin(
        $"{directory} holds the data recovered from the copy {wish.Source}: {copy.Rows} rows up to LSN {copy.Lsn}{(copy.Time is { } time ? $" at {RecoveryTarget.Format(time)}" : "")}, compared after reopening the directory", copy.Lsn, copy.Time, copy.Others, copy.Instance);

    /// <param name="lsn">What was committed behind it is given up.</param>
    private static DirectoryOutcome Begin(string text, long lsn, DateTimeOffset? time, IEnumerable<string> instances, string self)
    {
        string[] others = [.. instances.Where(name => name != self)];
        string more = others.Length == 0 ? "" : $"\nThe cluster had other instances at the time of the backup: {string.Join(", ", others)}. "
            + "To reuse their machines, run the same restore there. Add --join on a machine that has neither its old data nor peers in its configuration";
        return new DirectoryOutcome(
            false, false, text + more, [("role", "begins"), ("last_lsn", lsn.ToString(CultureInfo.InvariantCulture)), ("moment", time is { } known ? RecoveryTarget.Format(known) : "")], [])
        {
            LastLsn = lsn,
        };
    }
}
