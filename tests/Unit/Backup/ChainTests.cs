using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>Incremental backups (docs/internals/backup.md) on the modelled disk: what a chain restores to, what becomes of it when a link is damaged or shall go, and losses of power.</summary>
public sealed class ChainTests
{
    [Fact]
    public async Task Every_link_of_a_chain_restores_to_its_own_moment()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.Put((1, 10), (2, 20));
        var made = new List<(BackupManifest Backup, SortedDictionary<long, long>? Rows)> { (history.BackUp(), history.Moments[^1].Rows) };
        Action[] changes =
        [
            () => history.Put((1, 11), (3, 30)),
            history.Reign,
            () => history.Change(transaction => TestTables.Truncate(transaction, ArchivedHistory.Table), rows => rows!.Clear()),
            () => history.Put((5, 50)),
            history.Drop,
            () => history.Name("a point in the middle"),
            history.Create,
            () => history.Change(transaction => TestTables.Remove(transaction, ArchivedHistory.Table, 7), _ => { }),
        ];
        foreach (Action change in changes)
        {
            change();
            made.Add((history.Continue(), history.Moments[^1].Rows));
        }
        foreach ((BackupManifest backup, SortedDictionary<long, long>? rows) in made)
        {
            Assert.Empty(history.Verify(backup.Name).Damage);
            Assert.Equal(rows, await history.RestoreAsync(backup.Name));
        }
        Assert.Empty(history.Verify(made[^1].Backup.Name + "/").Damage);
        Assert.Equal(made[^1].Rows, await history.RestoreAsync(made[^1].Backup.Name + "/"));
        Assert.All(made.Skip(1), link => Assert.DoesNotContain(link.Backup.Files, file => file.Name.EndsWith(".snap", StringComparison.Ordinal)));
    }

    /// <summary>No archive is needed for the moments between backups that continue each other, and with one any of them is a beginning.</summary>
    [Fact]
    public async Task A_chain_leads_to_the_moments_between_its_links_and_on_into_an_archive()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        history.Put((1, 10));
        Moment between = history.Moments[^1];
        history.Put((1, 11));
        history.Continue();
        BackupManifest last = history.Continue();
        await history.CheckAsync(RecoveryTarget.AtLsn(between.LastLsn), between);
        history.Put((1, 12));
        history.Ship(from: last.Lsn);
        Assert.Equal(last.Name, history.Find(RecoveryTarget.Newest).Manifest.Name);
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
    }

    [Fact]
    public async Task Damage_names_its_link_and_every_backup_that_needs_it()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest full = history.BackUp();
        history.Put((1, 10));
        BackupManifest damaged = history.Continue(), next = history.Continue(), last = history.Continue();
        BackupManifest other = history.BackUp();
        string log = Path.Combine(ArchivedHistory.Shelf, damaged.Name, damaged.Files[0].Name);
        byte[] bytes = history.Disk.Fetch(log);
        bytes[^150] ^= 1;
        history.Disk.Place(log, bytes);
        BackupCheck check = history.Verify(next.Name);
        Assert.Contains($"{damaged.Name}/{damaged.Files[0].Name}: its contents have changed", Assert.Single(check.Damage), StringComparison.Ordinal);
        Assert.Equal([last.Name], check.Affected);
        Assert.Equal([next.Name, last.Name], history.Verify(damaged.Name).Affected);
        BackupException refused = await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(last.Name));
        Assert.Contains(damaged.Name, refused.Message, StringComparison.Ordinal);
        Assert.Empty(history.Verify(full.Name).Damage);
        Assert.Empty(history.Verify(other.Name).Damage);
    }

    [Fact]
    public async Task A_backup_under_another_ones_name_is_not_taken_for_it()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest full = history.BackUp(), other = history.BackUp(), last = history.Continue();
        Copy(history.Disk, full.Name, other.Name);
        Assert.Contains(history.Verify(last.Name).Damage, finding => finding.Contains("this is a different backup", StringComparison.Ordinal));
        Remove(history.Disk, other.Name);
        Assert.Contains(history.Verify(last.Name).Damage, finding => finding.StartsWith($"{other.Name}: this backup is missing", StringComparison.Ordinal));
        await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(last.Name));
    }

    [Fact]
    public async Task A_signed_backup_cannot_be_edited_also_with_all_checksums_made_right()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        history.Keys = new BackupKeys { Signers = [key] };
        Assert.Contains("it is not signed", Assert.Throws<InvalidOperationException>(() => history.Continue()).Message, StringComparison.Ordinal);
        BackupManifest full = history.BackUp(), last = history.Continue();
        Assert.Empty(history.Verify(last.Name).Damage);
        string manifest = Path.Combine(ArchivedHistory.Shelf, full.Name, BackupManifest.FileName);
        byte[] written = history.Disk.Fetch(manifest);
        history.Disk.Place(manifest, (full with { ClusterName = "edited" }).Encode());
        Assert.Contains("is not a valid signature", Assert.Single(history.Verify(full.Name).Damage), StringComparison.Ordinal);
        await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(full.Name));
        Assert.Contains($"{full.Name}/{BackupManifest.FileName}: ", Assert.Single(history.Verify(last.Name).Damage), StringComparison.Ordinal);
        history.Disk.Place(manifest, written);
        history.Keys = new BackupKeys { Signers = [other] };
        Assert.Contains("another key", Assert.Single(history.Verify(last.Name).Damage), StringComparison.Ordinal);
        history.Keys = new BackupKeys { Signers = [other, key] };
        Assert.Equal(history.Moments[^1].Rows, await history.RestoreAsync(last.Name));
        history.Disk.Delete(Path.Combine(ArchivedHistory.Shelf, last.Name, BackupManifest.SignatureName));
        Assert.Contains("it is not signed", Assert.Single(history.Verify(last.Name).Damage), StringComparison.Ordinal);
        await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(last.Name));
    }

    [Fact]
    public async Task What_a_later_backup_needs_is_neither_deleted_nor_pruned()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest old = history.BackUp(), older = history.Continue(), full = history.BackUp(), middle = history.Continue(), last = history.Continue();
        Assert.Contains($"{middle.Name}, {last.Name}", Assert.Throws<BackupException>(() => Delete(full)).Message, StringComparison.Ordinal);
        new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None).Run(ArchivedHistory.Shelf, new(1), []);
        Assert.Equal([full.Name, middle.Name, last.Name], BackupShelf.List(history.Disk, ArchivedHistory.Shelf).Select(backup => backup.Name));
        Assert.Empty(history.Verify(last.Name).Damage);
        Delete(last);
        Delete(middle);
        Delete(full);
        Assert.Empty(BackupShelf.List(history.Disk, ArchivedHistory.Shelf));
        Assert.NotEqual(old.Name, older.Name);

        void Delete(BackupManifest backup) => BackupShelf.Delete(history.Disk, Path.Combine(ArchivedHistory.Shelf, backup.Name));
    }

    [Fact]
    public async Task Where_a_backup_cannot_be_continued_the_reason_is_told()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        Refuses("no backup of this cluster yet");
        history.BackUp("r2");
        Refuses("has no part for each replicaset");
        ModelledDisk replica = history.Disk.AfterKill();
        long kept = history.Database.LogLsn;
        history.BackUp();
        history.Put((1, 1));
        BackupManifest last = history.Continue();
        string log = Path.Combine(ArchivedHistory.Shelf, last.Name, last.Files[0].Name);
        byte[] bytes = history.Disk.Fetch(log);
        history.Disk.Place(log, bytes[..^1]);
        Refuses($"{last.Name}, is damaged");
        history.Disk.Place(log, bytes);

        // as with replication_mode: async, where the next primary never got the rows of the last backups
        ArchivedHistory.CopyFiles(history.Disk, replica, ArchivedHistory.Shelf);
        await history.GoOnAsync(replica, kept);
        Refuses("has diverged from");

        void Refuses(string reason) => Assert.Contains(reason, Assert.Throws<InvalidOperationException>(() => history.Continue()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_is_kept_for_the_next_incremental_backup_once_there_was_one()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Database.Reconfigure(options => options with { CopyGraceMinFree = 2 });
        history.Create();
        BackupManifest full = history.BackUp();
        await CheckpointAsync();
        Assert.Throws<LogGoneException>(() => history.Continue());
        Assert.Equal([full.Name], BackupShelf.List(history.Disk, ArchivedHistory.Shelf).Select(backup => backup.Name));
        history.BackUp();
        history.Continue();
        await CheckpointAsync();
        history.Continue();
        history.BackUp();
        await CheckpointAsync();
        Assert.Equal(history.Moments[^1].Rows, await history.RestoreAsync(history.Continue().Name));

        async Task CheckpointAsync()
        {
            for (int i = 0; i < 4; i++)
            {
                history.Put((i, i));
                await history.Database.CheckpointAsync(CancellationToken.None);
            }
        }
    }

    [Fact]
    public Task An_incremental_backup_is_whole_or_none_whenever_the_power_goes() => LosePowerAsync(step: 7);

    [Fact]
    [Trait("speed", "long")]
    public Task So_it_is_at_every_operation() => LosePowerAsync(step: 1);

    [Fact]
    public async Task A_full_disk_or_a_cancellation_leaves_nothing_of_it()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest full = history.BackUp();
        history.Put((1, 1));
        int failures = 0;
        for (int fails = 1; fails <= 16; fails++)
        {
            int left = fails;
            history.Disk.Faults = operation => operation.Path.StartsWith(ArchivedHistory.Shelf, StringComparison.Ordinal) && operation.Kind is DiskOperationKind.Write or DiskOperationKind.Sync && --left == 0 ? DiskFault.Full : DiskFault.None;
            Exception? failure = Record.Exception(() => history.Continue());
            history.Disk.Faults = null;
            if (failure is null)
                break;
            Assert.IsAssignableFrom<IOException>(failure);
            failures++;
            Assert.Equal([full.Name], BackupShelf.List(history.Disk, ArchivedHistory.Shelf).Select(backup => backup.Name));
        }
        Assert.InRange(failures, 5, 15);
        using var cancelled = new CancellationTokenSource();
        cancelled.Cancel();
        int before = BackupShelf.List(history.Disk, ArchivedHistory.Shelf).Count;
        Assert.Throws<OperationCanceledException>(() => history.Continue(cancelled.Token));
        Assert.Equal(before, BackupShelf.List(history.Disk, ArchivedHistory.Shelf).Count);
    }

    private static async Task LosePowerAsync(int step)
    {
        int whole = 0, none = 0;
        for (int at = 1; at <= 50; at += step)
        {
            var disk = new ModelledDisk(at);
            await using ArchivedHistory history = await ArchivedHistory.BeginAsync(disk);
            history.Create();
            BackupManifest full = history.BackUp();
            history.Put((1, 1));
            history.Reign();
            history.Put((1, 2));
            disk.PowerLossAt = disk.Operations + at;
            if (Record.Exception(() => history.Continue()) is { } dark)
                Assert.True(disk.IsDark, dark.ToString());
            ModelledDisk found = disk.AfterPowerLoss((Survival)(at / step % 4), at);
            Assert.Empty(BackupCheck.Run(found, Path.Combine(ArchivedHistory.Shelf, full.Name), (_, _) => { }, CancellationToken.None).Damage);
            ShelvedBackup? made = BackupShelf.List(found, ArchivedHistory.Shelf).SingleOrDefault(backup => backup.Name != full.Name && backup.Manifest is not null);
            (whole, none) = made is null ? (whole, none + 1) : (whole + 1, none);
            await history.GoOnAsync(found);
            history.Put((1, 3));
            if (made is not null)
                Assert.Equal(2, (await history.RestoreAsync(made.Name))![1]);
            BackupManifest next = history.Continue();
            Assert.Equal(made?.Name ?? full.Name, next.Parent!.Name);
            Assert.Equal(3, (await history.RestoreAsync(next.Name))![1]);
            Assert.DoesNotContain(BackupShelf.List(found, ArchivedHistory.Shelf), left => left.Manifest is null && found.List(Path.Combine(ArchivedHistory.Shelf, left.Name)).Any(entry => entry.Name.Contains(".xlog", StringComparison.Ordinal)));
        }
        Assert.True(whole > 10 / step && none > 10 / step, $"{whole} whole, {none} none");
    }

    private static void Remove(ModelledDisk disk, string name)
    {
        string directory = Path.Combine(ArchivedHistory.Shelf, name);
        foreach (FileEntry entry in disk.List(directory))
            disk.Delete(Path.Combine(directory, entry.Name));
        disk.DeleteDirectory(directory);
    }

    private static void Copy(ModelledDisk disk, string from, string to)
    {
        Remove(disk, to);
        disk.CreateDirectory(Path.Combine(ArchivedHistory.Shelf, to));
        foreach (FileEntry entry in disk.List(Path.Combine(ArchivedHistory.Shelf, from)))
            disk.Place(Path.Combine(ArchivedHistory.Shelf, to, entry.Name), disk.Fetch(Path.Combine(ArchivedHistory.Shelf, from, entry.Name)));
    }
}
