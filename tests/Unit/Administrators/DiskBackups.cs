using Picodata.Backup;
using Picodata.Harness.Administrators;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Unit.Administrators;

/// <summary>The backups and the archive that all clusters on the modelled disks share. The product's own code writes and restores them.</summary>
internal sealed class DiskBackups(DiskMachines machines)
{
    private const string Shelf = "/backup", Archive = "/archive", MountPoint = "/unmounted";

    private readonly HashSet<Guid> archived = [];

    /// <summary>Gives the backup's name. From here on its cluster's log is archived.</summary>
    public async Task<string> BackUpAsync(DiskInstance primary)
    {
        Database rows = primary.Rows!;
        machines.Time.Advance(TimeSpan.FromSeconds(2));
        long second = rows.TakeBackupSecond(machines.Time.GetUtcNow().ToUnixTimeSeconds()).Second;
        await rows.WaitDurableAsync(rows.AppliedLsn, CancellationToken.None);
        var about = new BackupManifest
        {
            Name = BackupName.Of(second),
            Version = "1",
            Moment = machines.Time.GetUtcNow(),
            ClusterName = "demo",
            ClusterUuid = primary.Model.ClusterUuid,
            Instance = primary.Self.Name,
            Replicaset = primary.Self.ReplicasetName,
            Term = rows.Reigns()[^1].Term,
            TermStart = rows.Reigns()[^1].StartLsn,
        };
        using DatabaseImage image = rows.OpenImage();
        new BackupWriter(machines.Disks, machines.NewUuid).Write(new BackupOrder(Shelf, about, rows.InstanceUuid, []), image, CancellationToken.None);
        archived.Add(about.ClusterUuid);
        Ship(primary);
        return about.Name;
    }

    /// <summary>Archives what a primary has committed.</summary>
    public void Ship(DiskInstance primary)
    {
        (Database rows, Guid cluster) = (primary.Rows!, primary.Model.ClusterUuid);
        if (!archived.Contains(cluster))
        {
            return;
        }

        var origin = new ArchiveOrigin(cluster, rows.InstanceUuid, rows.Reigns()[^1].Term, rows.LogComponent, rows.Reigns());
        long oldest = rows.OldestLogLsn()!.Value;
        long place = ArchiveIndex.Read(machines.Disks, [Archive], cluster, origin.Reigns, from: oldest).WhereToGoOn(oldest);
        using IArchiveWriter run = ArchiveRun.Begin(machines.Disks, Archive, origin, place, 64 << 20, null);
        using LogCatchUp log = rows.OpenCatchUp(run.Lsn)!;
        while (log.TryRead(1 << 20, out ReadOnlyMemory<byte> read))
        {
            run.Append(read);
        }

        run.Finish();
    }

    public async Task<Answer> RestoreAsync(string backup, string directory, ArchiveChoice archive, IReadOnlyList<string> orders)
    {
        machines.Disks.CreateDirectory(MountPoint);
        string[] archives = archive switch { ArchiveChoice.None => [], ArchiveChoice.Mounted => [Archive], _ => [MountPoint] };
        var wish = new RestoreWish($"{Shelf}/{backup}", archives, archives.Length > 0 ? RecoveryTarget.Newest : null, BackupKeys.None)
        {
            Joins = false,
            AcceptsLess = orders.Contains("--incomplete") || machines.Mistake == Mistake.RestoresLessInSilence,
        };
        try
        {
            var restore = new DirectoryRestore(machines.Disks, wish, "/" + directory, (_, _, _) => { }, CancellationToken.None) { Time = machines.Time, NewUuid = machines.NewUuid };
            return new Answer(Outcome.Done, (await restore.RunAsync(orders.Contains("--replace"))).Text);
        }
        catch (BackupException refused)
        {
            return new Answer(Outcome.Refused, refused.Message);
        }
    }
}
