using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>The archive and restoring to a point in time (docs/internals/backup.md) on the modelled disk, compared with a model that remembers every moment.</summary>
public sealed class PointInTimeTests
{
    [Fact]
    public async Task The_moment_before_a_mistake_comes_back()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.Put((1, 10), (2, 20));
        history.BackUp();
        history.Put((1, 11));
        history.Name("before the migration");
        history.Put((3, 30));
        Moment before = history.Moments[^1];
        history.Drop();
        Moment mistake = history.Moments[^1];
        history.Create();
        history.Ship();
        await history.CheckAsync(RecoveryTarget.Before(mistake.LastLsn), before);
        await history.CheckAsync(RecoveryTarget.Before(mistake.FirstLsn), before);
        await history.CheckAsync(RecoveryTarget.AtLsn(mistake.LastLsn - 1), before);
        await history.CheckAsync(RecoveryTarget.At("before the migration"), history.Moments.Single(moment => moment.Name is not null));
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
        history.EndRun(cleanly: true);
        Assert.Equal(history.Moments[^1].Time, RecoveryWindow.Of(history.Disk, ArchivedHistory.Shelf, [history.Archive], ArchivedHistory.Cluster)[^1].To);
    }

    [Fact]
    public Task Any_moment_is_what_it_was() => RandomMomentsAsync(seed: 1, moments: 25);

    [Fact]
    [Trait("speed", "long")]
    public async Task Three_hundred_moments_are_what_they_were()
    {
        for (int seed = 2; seed < 12; seed++)
            await RandomMomentsAsync(seed, 30);
    }

    [Fact]
    public Task What_was_archived_stays_so_when_the_power_goes() => LosePowerArchivingAsync(step: 4);

    [Fact]
    public Task A_directory_holds_the_old_rows_or_the_moment_when_the_power_goes() => LosePowerRestoringAsync(step: 3);

    [Fact]
    [Trait("speed", "long")]
    public async Task So_it_is_at_every_operation()
    {
        await LosePowerArchivingAsync(step: 1);
        await LosePowerRestoringAsync(step: 1);
    }

    [Fact]
    public async Task A_sealed_archive_keeps_what_was_archived_too()
    {
        using var signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var reader = ReaderKeys.Get();
        await LosePowerArchivingAsync(step: 4, new BackupKeys { Signers = [signer], Readers = [reader] });
    }

    private static async Task LosePowerArchivingAsync(int step, BackupKeys? keys = null)
    {
        int before = 0, after = 0;
        for (int at = 1; at <= 40; at += step)
        {
            var disk = new ModelledDisk(at);
            await using ArchivedHistory history = await ArchivedHistory.BeginAsync(disk);
            history.Keys = keys ?? BackupKeys.None;
            history.Create();
            LogPlace cut = history.BackUp().Place;
            Fill(history, 6);
            history.Ship(bytes: 10, fileBytes: 250);
            history.Name("middle");
            Fill(history, 6);
            disk.PowerLossAt = disk.Operations + at;
            if (Record.Exception(() => history.Ship(bytes: 10, fileBytes: 250)) is { } dark)
                Assert.IsAssignableFrom<IOException>(dark);
            long archived = history.ArchivedLsn;
            ModelledDisk found = disk.AfterPowerLoss((Survival)(at / step % 4), at);
            long held = ArchiveIndex.Read(found, [history.Archive], ArchivedHistory.Cluster).Follow(cut).Place.Lsn;
            Assert.True(held >= archived, $"operation {at}: LSN {archived} was archived, {held} is found");
            (before, after) = disk.PowerLossAt > disk.Operations ? (before, after + 1) : (before + 1, after);
            await history.GoOnAsync(found);
            Fill(history, 2);
            history.Ship();
            await history.CheckAsync(RecoveryTarget.At("middle"), history.Moments.Single(moment => moment.Name is not null));
            await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
        }
        Assert.True(before > 25 / step, $"the power went {before} times while it was archived, {after} times later");
    }

    private static async Task LosePowerRestoringAsync(int step)
    {
        int old = 0, restored = 0;
        for (int at = 1; at <= 30; at += step)
        {
            var disk = new ModelledDisk(at);
            await using ArchivedHistory history = await ArchivedHistory.BeginAsync(disk);
            history.Create();
            history.Put((1, 7));
            history.BackUp();
            history.Put((1, 8));
            Moment moment = history.Moments[^1];
            history.Put((1, 999));
            history.Ship();
            await history.Database.DisposeAsync();
            PointInTime point = history.Find(RecoveryTarget.AtLsn(moment.LastLsn));
            disk.PowerLossAt = disk.Operations + at;
            await Record.ExceptionAsync(() => history.RestoreAsync(point, ArchivedHistory.Data));
            ModelledDisk found = disk.AfterPowerLoss(at % 2 == 0 ? Survival.Random : Survival.Nothing, at);
            long value = (await ArchivedHistory.ReadAsync(found, ArchivedHistory.Data))![1];
            Assert.Contains(value, new[] { 8L, 999L });
            (old, restored) = value == 8 ? (old, restored + 1) : (old + 1, restored);
            history.Disk = found;
            await history.RestoreAsync(history.Find(RecoveryTarget.AtLsn(moment.LastLsn)), ArchivedHistory.Data);
            Assert.Equal(8, (await ArchivedHistory.ReadAsync(found, ArchivedHistory.Data))![1]);
            Assert.Equal([RestorePlace.Kept], found.List(ArchivedHistory.Data).Where(entry => entry.IsDirectory).Select(entry => entry.Name));
        }
        Assert.True(old > 6 / step && restored > 6 / step, $"{old} times the old rows, {restored} times the restored ones");
    }

    [Fact]
    public async Task A_full_or_failing_archive_leaves_no_gap_when_it_works_again()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        for (int fails = 1; fails <= 24; fails++)
        {
            Fill(history, 3);
            int left = fails;
            history.Disk.Faults = operation => operation.Path.StartsWith(history.Archive, StringComparison.Ordinal) && --left == 0 ? fails % 2 == 0 ? DiskFault.Full : DiskFault.IoError : DiskFault.None;
            if (Record.Exception(() => history.Ship(bytes: 100, fileBytes: 500)) is { } failure)
            {
                Assert.IsAssignableFrom<IOException>(failure);
                history.EndRun();
            }
            history.Disk.Faults = null;
            history.Ship();
            await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
        }
        Assert.All(RecoveryWindow.Of(history.Disk, ArchivedHistory.Shelf, [history.Archive], ArchivedHistory.Cluster), stretch => Assert.NotNull(stretch.Backup));
    }

    [Fact]
    public async Task A_moment_in_a_gap_is_refused_with_its_neighbours()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest first = history.BackUp();
        Fill(history, 3);
        history.Ship();
        Moment last = history.Moments[^1];
        history.EndRun();
        Fill(history, 5);
        long lost = history.Database.LogLsn;
        Fill(history, 2);
        history.Ship(from: lost);
        Fill(history, 2);
        BackupManifest second = history.BackUp();
        Fill(history, 2);
        history.Ship();
        string refusal = Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtLsn(lost + 1))).Message;
        Assert.Contains($"{RecoveryTarget.Format(last.Time)}, LSN {last.LastLsn};", refusal, StringComparison.Ordinal);
        Assert.Contains($"LSN {second.Lsn}: backup {second.Name}", refusal, StringComparison.Ordinal);
        Assert.Contains("No backup is older", Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtLsn(first.Lsn - 1))).Message, StringComparison.Ordinal);
        Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtTime(history.Moments[^1].Time.AddSeconds(1))));
        await history.CheckAsync(RecoveryTarget.AtLsn(last.LastLsn), last);
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
        Assert.Equal(
            [(first.Lsn, last.LastLsn, first.Name), (last.LastLsn + 1, second.Lsn - 1, null), (second.Lsn, history.Database.LogLsn, second.Name)],
            RecoveryWindow.Of(history.Disk, ArchivedHistory.Shelf, [history.Archive], ArchivedHistory.Cluster).Select(stretch => (stretch.FromLsn, stretch.ToLsn, stretch.Backup)));
    }

    /// <summary>As with <c>replication_mode: async</c>: an old primary had archived what its successor never got.</summary>
    [Fact]
    public async Task Rows_that_no_later_primary_kept_are_in_no_moment()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        Fill(history, 4);
        ModelledDisk replica = history.Disk.AfterKill();
        long kept = history.Database.LogLsn;
        history.Put((1, 777));
        BackupManifest forgotten = history.BackUp();
        history.Put((2, 777));
        history.Ship();
        ModelledDisk former = history.Disk;
        ArchivedHistory.CopyFiles(former, replica, history.Archive);
        ArchivedHistory.CopyFiles(former, replica, ArchivedHistory.Shelf);
        await history.GoOnAsync(replica, kept);
        history.Put((3, 3));
        history.Ship();
        Assert.True(history.ArchivedLsn > kept);
        Assert.Contains(history.Find(RecoveryTarget.Newest).Remarks, remark => remark.Contains(forgotten.Name, StringComparison.Ordinal));
        for (int back = 1; back <= 4; back++)
            await history.CheckAsync(RecoveryTarget.AtLsn(history.Moments[^back].LastLsn), history.Moments[^back]);
    }

    [Fact]
    public async Task Archives_of_several_machines_are_one_and_each_helps_where_another_is_damaged()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        Fill(history, 4);
        history.Archive = "/first";
        history.Ship(bytes: 10);
        history.Reign();
        Fill(history, 4);
        history.Archive = "/second";
        history.Ship(bytes: 10, upTo: history.Moments[^2].LastLsn, fileBytes: 250);
        history.Reign();
        Fill(history, 4);
        history.Archive = "/third";
        history.Ship(from: history.Moments[^7].LastLsn);
        string[] all = ["/first", "/second", "/third"];
        Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtLsn(history.Database.LogLsn), "/first", "/third"));
        Assert.Equal(history.Database.LogLsn, history.Find(RecoveryTarget.Newest, all).Place.Lsn);
        string damaged = ArchiveIndex.Read(history.Disk, ["/first"], ArchivedHistory.Cluster).Logs[^1].Path;
        byte[] bytes = history.Disk.Fetch(damaged);
        bytes[^150] ^= 1;
        history.Disk.Place(damaged, bytes);
        PointInTime point = history.Find(RecoveryTarget.Newest, all);
        Assert.Equal(history.Database.LogLsn, point.Place.Lsn);
        Assert.Contains(point.Remarks, remark => remark.Contains(damaged, StringComparison.Ordinal));
        await history.RestoreAsync(point);
        Assert.Equal(history.Moments[^1].Rows, await ArchivedHistory.ReadAsync(history.Disk, ArchivedHistory.Restored));
        Assert.Contains(damaged, Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtLsn(history.Moments[^10].LastLsn), "/first")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_backup_is_passed_over_for_an_older_one()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest old = history.BackUp();
        Fill(history, 3);
        BackupManifest damaged = history.BackUp();
        Fill(history, 3);
        history.Ship();
        string snapshot = Path.Combine(ArchivedHistory.Shelf, damaged.Name, damaged.Files[0].Name);
        history.Disk.Place(snapshot, history.Disk.Fetch(snapshot)[..^30]);
        PointInTime point = history.Find(RecoveryTarget.Newest);
        Assert.Contains("itself", (await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(point, point.Backup))).Message, StringComparison.Ordinal);
        Assert.Equal((old.Name, history.Database.LogLsn), (point.Manifest.Name, point.Place.Lsn));
        Assert.Contains(point.Remarks, remark => remark.Contains(damaged.Name, StringComparison.Ordinal));
    }

    /// <summary>As 0.2.0 has left it: the rows of spread tables are in logs that it did not archive.</summary>
    [Fact]
    public async Task Without_marks_there_are_no_moments_from_the_first_spread_table_on()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        Fill(history, 2);
        WriteMap(history, "pico:shards:2000", "r");
        Fill(history, 1);
        Moment last = history.Moments[^1];
        WriteMap(history, "pico:shards:2001", "r", "other");
        Fill(history, 2);
        history.Ship();
        await history.CheckAsync(RecoveryTarget.AtLsn(last.LastLsn), last);
        string refusal = Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.Newest).RequireAll("")).Message;
        Assert.Contains("no mark follows them", refusal, StringComparison.Ordinal);
        Assert.Contains($"LSN {last.LastLsn}", refusal, StringComparison.Ordinal);
        history.BackUp("r2");
        Fill(history, 1);
        history.Ship();
        Assert.Contains("a version before 0.3.0", Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.Newest)).Message, StringComparison.Ordinal);
    }

    /// <summary>As after a failover in an asynchronous tier, the newer backup has the lower LSN.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Pruning_keeps_the_newest_backup_and_its_logs_after_the_log_has_gone_back(int keep)
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        (ModelledDisk replica, long kept) = (history.Disk.AfterKill(), history.Database.LogLsn);
        Fill(history, 40);
        BackupManifest lost = history.BackUp();
        ArchivedHistory.CopyFiles(history.Disk, replica, ArchivedHistory.Shelf);
        await history.GoOnAsync(replica, kept);
        history.Database.TakeBackupSecond(lost.Moment.ToUnixTimeSeconds() + 1);
        BackupManifest newest = history.BackUp();
        Fill(history, 10);
        history.Ship(bytes: 10, fileBytes: 300);

        new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None).Run(ArchivedHistory.Shelf, new(keep), [history.Archive]);

        Assert.True(newest.Lsn < lost.Lsn);
        Assert.Equal(newest.Name, BackupShelf.List(history.Disk, ArchivedHistory.Shelf)[^1].Name);
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
    }

    [Theory]
    [InlineData(14, 0)]
    [InlineData(0, 14)]
    public async Task A_primary_that_sees_only_its_own_backup_prunes_no_log(int count, int days)
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        string elsewhere = Path.Combine(ArchivedHistory.Shelf, history.BackUp().Name);
        Fill(history, 10);
        history.Ship(bytes: 10, fileBytes: 300);
        history.BackUp();
        BackupShelf.Delete(history.Disk, elsewhere);
        var removed = new List<string>();
        var retention = new ArchiveRetention(history.Disk, removed.Add, CancellationToken.None);

        retention.Run(ArchivedHistory.Shelf, new(count, days), [history.Archive]);
        Assert.Empty(removed);

        retention.Run(ArchivedHistory.Shelf, new(1), [history.Archive]);
        Assert.NotEmpty(removed);
    }

    [Fact]
    public async Task Pruning_keeps_the_notes_of_marks_that_are_in_a_run_without_logs()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        Fill(history, 3);
        history.Ship();
        string notes = Path.Combine(ArchiveRun.DirectoryOf(history.Archive, ArchivedHistory.Cluster), "0", MarkNotes.FileName);
        ClusterMark[] marks = [new(DateTimeOffset.UnixEpoch, new LogPlace(1, 1, history.Database.LogLsn), [], ["east"])];
        history.Disk.CreateDirectory(Path.GetDirectoryName(notes)!);
        history.Disk.Place(notes, System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(marks, MarkJson.Default.ClusterMarkArray));
        var retention = new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None);

        retention.Run(ArchivedHistory.Shelf, new(1), [history.Archive]);
        Assert.True(history.Disk.FileExists(notes));

        history.BackUp();
        retention.Run(ArchivedHistory.Shelf, new(1), [history.Archive]);
        Assert.False(history.Disk.FileExists(notes));
    }

    [Fact]
    public async Task The_window_of_a_copy_shows_what_was_pruned_between_its_runs()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        void CopyAfterWrites(bool copies)
        {
            Fill(history, 10);
            history.Ship(bytes: 10, fileBytes: 300);
            Assert.Empty(copies ? new ArchiveCopy(history.Disk, _ => { }, CancellationToken.None).Run(history.Archive, "/copy") : []);
        }

        history.Create();
        BackupPin.Set(history.Disk, Path.Combine(ArchivedHistory.Shelf, history.BackUp().Name), true);
        CopyAfterWrites(true);
        CopyAfterWrites(false);
        history.BackUp();
        new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None).Run(ArchivedHistory.Shelf, new(1), [history.Archive]);
        CopyAfterWrites(true);

        IReadOnlyList<RecoveryStretch> window = RecoveryWindow.Of(history.Disk, ArchivedHistory.Shelf, ["/copy"], ArchivedHistory.Cluster);

        Assert.Equal([true, false, true], window.Select(stretch => stretch.Backup is not null));
    }

    [Fact]
    public async Task Pruning_keeps_every_moment_since_the_oldest_backup_that_stays()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        var backups = new List<BackupManifest>();
        for (int i = 0; i < 4; i++)
        {
            backups.Add(history.BackUp());
            Fill(history, 5);
            history.Ship(bytes: 10, fileBytes: 300);
            if (i == 1)
                history.Reign();
        }
        var retention = new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None);
        string oldest = Path.Combine(ArchivedHistory.Shelf, backups[2].Name, backups[2].Files[0].Name);
        byte[] whole = history.Disk.Fetch(oldest);
        history.Disk.Place(oldest, whole[..^30]);
        Assert.Throws<BackupException>(() => retention.Run(ArchivedHistory.Shelf, new(2), [history.Archive]));
        Assert.Equal(4, BackupShelf.List(history.Disk, ArchivedHistory.Shelf).Count);
        history.Disk.Place(oldest, whole);
        int logs = ArchiveIndex.Read(history.Disk, [history.Archive], ArchivedHistory.Cluster).Logs.Count;
        retention.Run(ArchivedHistory.Shelf, new(2), [history.Archive]);
        Assert.Equal(backups[2..].Select(backup => backup.Name), BackupShelf.List(history.Disk, ArchivedHistory.Shelf).Select(backup => backup.Name));
        Assert.InRange(ArchiveIndex.Read(history.Disk, [history.Archive], ArchivedHistory.Cluster).Logs.Count, 2, logs - 4);
        foreach (Moment moment in history.Moments.Where(moment => moment.LastLsn >= backups[2].Lsn))
            await history.CheckAsync(RecoveryTarget.AtLsn(moment.LastLsn), moment);
        history.Reign();
        Fill(history, 1);
        history.Ship();
        retention.Run(ArchivedHistory.Shelf, new(1), [history.Archive]);
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
    }

    private static void WriteMap(ArchivedHistory history, string key, params string[] owners) => history.Write(transaction =>
    {
        transaction.BeginStatement();
        var row = new MsgPackWriter();
        row.WriteArrayHead(4);
        row.WriteString(key);
        row.WriteInt64(3000);
        row.WriteArrayHead(owners.Length);
        foreach (string owner in owners)
            row.WriteString(owner);
        row.WriteArrayHead(0);
        TestTables.Done(transaction.Insert(SystemSpaces.Schema, row.ToArray()));
        transaction.EndStatement();
    });

    private static void Fill(ArchivedHistory history, int transactions)
    {
        for (int i = 0; i < transactions; i++)
            history.Put((i, history.Moments.Count), (i + 100, i));
    }

    private static async Task RandomMomentsAsync(int seed, int moments)
    {
        var chance = new Random(seed);
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync(new ModelledDisk(seed));
        history.Create();
        BackupManifest first = history.BackUp();
        for (int i = 0; i < 300; i++)
            await StepAsync(history, chance, i);
        history.Ship();
        List<Moment> reachable = [.. history.Moments.Where(moment => moment.LastLsn >= first.Lsn)];
        for (int i = 0; i < moments; i++)
        {
            int chosen = chance.Next(1, reachable.Count - 1);
            Moment moment = reachable[chosen];
            long inside = chance.NextInt64(reachable[chosen + 1].FirstLsn, reachable[chosen + 1].LastLsn + 1);
            DateTimeOffset time = moment.Time.AddMilliseconds(chance.Next(0, 2));
            Moment atTime = reachable.TakeWhile(other => other.Time <= time).Last();
            Task check = chance.Next(4) switch
            {
                0 => history.CheckAsync(RecoveryTarget.AtLsn(inside == reachable[chosen + 1].LastLsn ? moment.LastLsn : inside), moment),
                1 => history.CheckAsync(RecoveryTarget.Before(inside), moment),
                2 when moment.Name is { } name => history.CheckAsync(RecoveryTarget.At(name), moment),
                _ when atTime != reachable[^1] => history.CheckAsync(RecoveryTarget.AtTime(time), atTime),
                _ => history.CheckAsync(RecoveryTarget.Newest, reachable[^1]),
            };
            await check;
        }
    }

    private static async Task StepAsync(ArchivedHistory history, Random chance, int step)
    {
        switch (chance.Next(40))
        {
            case 0 when history.HasTable:
                history.Drop();
                break;
            case 1:
                history.Name($"point {step}");
                break;
            case 2 when chance.Next(2) == 0:
                history.BackUp();
                break;
            case 2:
                history.Continue();
                break;
            case 3:
                history.Reign();
                break;
            case 4:
                history.EndRun(cleanly: chance.Next(2) == 0);
                break;
            case 5:
                await history.Database.CheckpointAsync(CancellationToken.None);
                break;
            case < 12:
                history.Ship(chance.Next(1, 2000), upTo: history.Moments[chance.Next(history.Moments.Count)].LastLsn, fileBytes: 3000);
                break;
            default:
                if (!history.HasTable)
                    history.Create();
                history.Put([.. Enumerable.Range(0, chance.Next(1, 9)).Select(_ => ((long)chance.Next(200), (long)step))]);
                break;
        }
    }
}
