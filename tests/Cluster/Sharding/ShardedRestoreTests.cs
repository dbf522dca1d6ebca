using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// What a restore of a sharded cluster reaches, and what it says about the rest. The cluster is at rest between the steps.
/// </summary>
public sealed class ShardedRestoreTests : IAsyncLifetime
{
    private static readonly SpreadTable Table = SpreadBank.Tables[0];
    private static readonly CancellationToken Never = CancellationToken.None;

    private SpreadBank bank = null!;

    private BankBackups Backups => bank.Backups;

    public async ValueTask InitializeAsync()
    {
        bank = await SpreadBank.StartAsync(1, isReplicated: false, failoverTime: TimeSpan.Zero);

        // The home deletes the decisions of the bucket moves in the background, and that is a commit too.
        await Leftovers.CheckAsync(bank, "after the bucket moves");
    }

    public ValueTask DisposeAsync() => bank.DisposeAsync();

    [Fact]
    public async Task The_newest_point_has_commits_that_the_home_took_no_part_in()
    {
        await BackUpAsync();
        await SetAsync(KeyAt("east"), 1);
        await SetAsync(KeyAt("west"), 2);
        await MarkAsync();

        PointInTime point = await FindAsync(RecoveryTarget.Newest);

        Assert.Empty(point.LeftOut);
        Assert.Equal(RowsNow(), RowsAt(point));
    }

    [Fact]
    public async Task Commits_after_the_last_mark_are_reported_as_left_out()
    {
        await BackUpAsync();
        await MarkAsync();
        SortedDictionary<long, long> marked = RowsNow();
        await SetAsync(KeyAt("east"), 1);

        PointInTime point = await FindAsync(RecoveryTarget.Newest);

        Assert.Contains("1 commits of replicasets after the mark", Assert.Single(point.LeftOut));
        Assert.Equal(marked, RowsAt(point));
    }

    [Fact]
    public async Task A_missing_archive_is_named_by_the_restore_and_by_the_window()
    {
        BackupManifest backup = await BackUpAsync();
        await SetAsync(KeyAt("west"), 1);
        await MarkAsync();
        await BackUpAsync();
        await Backups.ShipAsync(except: "west");

        PointInTime point = Backups.Search(Path.Combine(BankBackups.Shelf, backup.Name)).Find(RecoveryTarget.Newest);

        Assert.Contains("no archive of replicaset west", Assert.Single(point.LeftOut));
        Assert.True(point.IsCutOfBackup);
        Assert.Equal([backup.Lsn, backup.Lsn], [Window()[0].FromLsn, Window()[0].ToLsn]);
        Assert.Contains("replicaset west", Window()[1].Note);
    }

    [Fact]
    public async Task The_window_ends_with_the_last_mark()
    {
        BackupManifest backup = await BackUpAsync();
        await SetAsync(KeyAt("west"), 1);
        ClusterMark mark = await MarkAsync();
        await SetAsync(KeyAt("home"), 1);
        await Backups.ShipAsync();

        RecoveryStretch only = Assert.Single(Window());

        Assert.Equal((backup.Name, backup.Lsn, mark.Home.Lsn), (only.Backup, only.FromLsn, only.ToLsn));
    }

    [Fact]
    public async Task No_mark_is_logged_while_nothing_is_committed()
    {
        ClusterMark first = await MarkAsync();
        Assert.Same(first, await MarkAsync());
        await SetAsync(KeyAt("east"), 1);
        Assert.NotSame(first, await MarkAsync());
    }

    [Theory]
    [InlineData("east", "east")]
    [InlineData("home", "home")]
    [InlineData("east", null)]
    public async Task A_time_between_marks_is_exact_if_one_replicaset_commits_or_none_after_it(string before, string? after)
    {
        await BackUpAsync();
        await SetAsync(KeyAt(before), 1);
        (DateTimeOffset time, SortedDictionary<long, long> wanted) = (await PassTimeAsync(), RowsNow());
        await (after is null ? Task.CompletedTask : SetAsync(KeyAt(after), 2));
        await MarkAsync();

        PointInTime point = await FindAsync(RecoveryTarget.AtTime(time));

        Assert.Empty(point.LeftOut.Concat(point.Remarks));
        Assert.Equal(wanted, RowsAt(point));
    }

    [Fact]
    public async Task Otherwise_it_is_the_mark_before_and_the_restore_says_what_lies_between()
    {
        await BackUpAsync();
        SortedDictionary<long, long> marked = RowsNow();
        await SetAsync(KeyAt("east"), 1);
        DateTimeOffset time = await PassTimeAsync();
        await SetAsync(KeyAt("west"), 2);
        await MarkAsync();

        PointInTime point = await FindAsync(RecoveryTarget.AtTime(time));

        Assert.Contains("1 commits of replicasets after the mark", Assert.Single(point.Remarks.Concat(point.LeftOut)));
        Assert.Equal(marked, RowsAt(point));
    }

    [Fact]
    public async Task A_restore_point_has_what_was_committed_before_it()
    {
        await BackUpAsync();
        await SetAsync(KeyAt("east"), 1);
        await SetAsync(KeyAt("west"), 1);
        SortedDictionary<long, long> wanted = RowsNow();
        bank.Home.MarkRestorePoint("before");
        await MarkAsync();
        await SetAsync(KeyAt("east"), 2);
        await MarkAsync();

        Assert.Equal(wanted, RowsAt(await FindAsync(RecoveryTarget.At("before"))));
    }

    [Fact]
    public async Task When_all_buckets_are_back_at_the_home_its_log_suffices()
    {
        await BackUpAsync();
        foreach (SpreadTable table in SpreadBank.Tables)
        {
            await bank.MoveAsync(table, "home", _ => true);
        }

        Assert.False((await MarkAsync()).IsSharded());
        await SetAsync(0, 7);
        await Backups.ShipAsync(except: ["east", "west"]);

        PointInTime point = Backups.Search().Find(RecoveryTarget.Newest);

        Assert.Empty(point.LeftOut);
        Assert.Equal(RowsNow(), RowsAt(point));
    }

    [Fact]
    public async Task A_new_primary_logs_the_mark_that_the_last_one_owed_for_rows_that_left_and_came_back()
    {
        foreach (SpreadTable table in SpreadBank.Tables)
        {
            await bank.MoveAsync(table, "home", _ => true);
        }

        await MarkAsync();
        await BackUpAsync();
        await bank.MoveAsync(Table, "west", _ => true);
        await bank.MoveAsync(Table, "home", _ => true);
        await bank.BeginReignAsync(Survival.Everything);
        await SetAsync(0, 7);
        await bank.Coordinator.Marks.MarkAsync();

        PointInTime point = await FindAsync(RecoveryTarget.Newest);

        Assert.Null(bank.Coordinator.Marks.State.ExposedSince);
        Assert.Empty(point.LeftOut);
        Assert.Equal(RowsNow(), RowsAt(point));
    }

    /// <summary>No later mark names west, so none shows that its archive lacks its part of a transaction.</summary>
    [Fact]
    public async Task A_time_between_marks_is_not_exact_if_the_archive_of_a_drained_replicaset_ends_before_it()
    {
        await BackUpAsync();
        await MarkAsync();
        await Backups.ShipAsync();
        SortedDictionary<long, long> marked = RowsNow();
        await PassTimeAsync();
        await SetAsync(KeyAt("west"), 1);
        await SetAsync(KeyAt("home"), 2);
        DateTimeOffset time = await PassTimeAsync();
        foreach (SpreadTable table in SpreadBank.Tables)
        {
            await bank.MoveAsync(table, "home", bucket => bucket % 3 == 1);
        }

        await MarkAsync();
        await Backups.ShipAsync(except: "west");

        Assert.Equal(marked, RowsAt(Backups.Search().Find(RecoveryTarget.AtTime(time))));
    }

    [Fact]
    public async Task A_drained_replicaset_is_needed_until_its_archive_reaches_its_last_mark()
    {
        Task<string[]> UnarchivedAsync() => bank.Coordinator.Marks.FindUnarchivedAsync(["west"], Never);
        await SetAsync(KeyAt("west"), 1);
        await MarkAsync();
        long marked = bank.Places["west"].Database.LogLsn;
        foreach (SpreadTable table in SpreadBank.Tables)
        {
            await bank.MoveAsync(table, "home", bucket => bucket % 3 == 1);
        }

        await MarkAsync();
        Backups.Reported = new Dictionary<string, long> { ["west"] = marked - 1 };
        Assert.Equal(["west"], await UnarchivedAsync());
        Backups.Reported = new Dictionary<string, long> { ["west"] = marked };
        Assert.Empty(await UnarchivedAsync());

        // A new replicaset of that name begins with a shorter log.
        Backups.Reported = new Dictionary<string, long> { ["west"] = 1 };
        Assert.Empty(await UnarchivedAsync());
    }

    [Fact]
    public async Task An_encrypted_incremental_backup_holds_logs_and_leads_to_the_marks_in_them()
    {
        using var reader = ReaderKeys.Get();
        using var signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Backups.Keys = new BackupKeys { Readers = [reader], Signers = [signer] };
        await BackUpAsync();
        await SetAsync(KeyAt("east"), 1);
        await SetAsync(KeyAt("west"), 1);
        (ClusterMark mark, SortedDictionary<long, long> marked) = (await MarkAsync(), RowsNow());
        await SetAsync(KeyAt("west"), 2);

        BackupManifest second = await BackUpAsync(isIncremental: true);

        Assert.DoesNotContain(second.Files, file => file.Name.EndsWith(".snap", StringComparison.Ordinal));
        Assert.Empty(Verify(second).Damage);
        Assert.Equal(RowsNow(), BankBackups.Pairs((await Backups.RestoreAsync(second.Name))(Table.SpaceId)));
        Assert.Equal(marked, RowsAt(Backups.Search(hasArchive: false).Find(RecoveryTarget.AtLsn(mark.Home.Lsn))));
    }

    [Fact]
    public async Task A_changed_byte_in_any_file_of_a_part_is_found()
    {
        BackupManifest backup = await BackUpAsync();
        BackedFile[] files = [.. backup.Files.Where(BackedPart.IsOfPart)];
        Assert.Equal(4, files.Length);
        foreach (BackedFile file in files)
        {
            string path = Path.Combine(BankBackups.Shelf, backup.Name, file.Name);
            byte[] bytes = Backups.Disk.Fetch(path);
            Backups.Disk.Place(path, [.. bytes[..^1], (byte)~bytes[^1]]);
            Assert.Contains(file.Name, Assert.Single(Verify(backup).Damage));
            Backups.Disk.Place(path, bytes);
        }
    }

    [Fact]
    public async Task While_a_member_is_older_a_backup_has_one_snapshot_and_no_later_point_is_claimed()
    {
        bank.KnowsParts = false;
        BackupManifest backup = await BackUpAsync();
        SortedDictionary<long, long> saved = RowsNow();
        await SetAsync(KeyAt("east"), 1);

        Assert.Null(await bank.Coordinator.Marks.MarkAsync());
        Assert.Equal((2, 0), (backup.Format, backup.Parts.Count));
        Assert.Contains("before 0.3.0", Assert.Single((await FindAsync(RecoveryTarget.Newest)).LeftOut));
        Assert.Equal(saved, BankBackups.Pairs((await Backups.RestoreAsync(backup.Name))(Table.SpaceId)));
    }

    [Fact]
    public async Task A_lost_replicaset_is_filled_from_the_merged_rows_of_an_older_version()
    {
        bank.KnowsParts = false;
        await BackUpAsync();
        Guid west = bank.Places["west"].Database.ReplicasetUuid;

        using LostPart lost = LostPart.Open(Backups.Disk, Backups.Search(hasArchive: false), west, (_, _, _) => { }, Never);

        using ReplayedRows definitions = lost.LoadCluster(withRows: false), cluster = lost.LoadCluster(withRows: true);
        using DatabaseImage own = lost.OpenImage(), home = definitions.OpenImage(), all = cluster.OpenImage();
        Assert.Empty(lost.Remarks);
        Assert.Null(TableShape.Of(own, Table.SpaceId));
        Assert.NotNull(TableShape.Of(home, Table.SpaceId));
        Assert.Equal(RowsNow(), BankBackups.Pairs(BankBackups.Read(all)(Table.SpaceId)));
    }

    [Fact]
    public async Task A_partial_backup_has_the_rows_of_the_others_and_says_whose_it_lacks()
    {
        BackupManifest whole = await BackUpAsync();
        await SetAsync(KeyAt("east"), 1);
        await LoseWestAsync();
        Assert.Equal(SqlStates.ConnectionFailure, (await Assert.ThrowsAsync<DbException>(() => BackUpAsync())).SqlState);

        BackupManifest partial = await Backups.BackUpAsync(new CutOrder { IsPartial = true }, false, () => { }, Never);

        PointInTime point = Backups.Search(Path.Combine(BankBackups.Shelf, partial.Name), hasArchive: false).Find(null);
        Assert.Contains("all rows of replicaset west", Assert.Single(point.LeftOut));
        Assert.Equal(RowsNow().Where(row => PlaceOf(row.Key) != "west"), RowsAt(point));

        PointInTime newest = Backups.Search(hasArchive: false).Find(null);
        Assert.Equal(whole.Name, newest.Manifest.Name);
        Assert.Contains(partial.Name, Assert.Single(newest.LeftOut));
    }

    [Fact]
    public async Task Marks_go_on_while_a_replicaset_is_away()
    {
        await BackUpAsync();
        await SetAsync(KeyAt("west"), 1);
        await MarkAsync();
        await LoseWestAsync();
        await SetAsync(KeyAt("east"), 2);
        ClusterMark partial = await MarkAsync();
        SortedDictionary<long, long> wanted = RowsNow();

        PointInTime point = await FindAsync(RecoveryTarget.Newest);

        Assert.Equal(["west"], partial.Absent);
        Assert.Contains("the newest commits of replicaset west", Assert.Single(point.LeftOut));
        Assert.Equal(wanted, RowsAt(point));

        bank.Places["west"].Network.Mend("home2:1", bank.Places["west"].Address);
        await Poll.UntilAsync(async () => await bank.Coordinator.Marks.MarkAsync() is { Absent.Count: 0 }, "a mark with west");
        PointInTime proved = await FindAsync(RecoveryTarget.AtLsn(partial.Home.Lsn));
        Assert.Empty(proved.LeftOut);
        Assert.Equal(wanted, RowsAt(proved));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("home")]
    [InlineData("west")]
    public async Task A_replicaset_that_stops_first_is_missed_only_if_a_commit_follows_its_last_mark(string? committer)
    {
        await BackUpAsync();
        await SetAsync(KeyAt("west"), 1);
        await MarkAsync();
        await (committer is null ? Task.CompletedTask : SetAsync(KeyAt(committer), 2));
        await LoseWestAsync();
        Assert.Equal(["west"], (await MarkAsync()).Absent);

        PointInTime point = await FindAsync(RecoveryTarget.Newest);

        Assert.Equal(committer is null ? 0 : 1, point.LeftOut.Count);
        Assert.Equal(RowsNow(), RowsAt(point));
    }

    [Fact]
    public async Task A_lost_replicaset_is_read_to_the_end_of_its_own_archive()
    {
        await BackUpAsync();
        await MarkAsync();
        await SetAsync(KeyAt("west"), 5);
        await Backups.ShipAsync();
        Database west = bank.Places["west"].Database;

        using LostPart lost = LostPart.Open(Backups.Disk, Backups.Search(), west.ReplicasetUuid, (_, _, _) => { }, Never);

        using DatabaseImage image = lost.OpenImage();
        Assert.Equal(TestTables.Read(west, Table.SpaceId), BankBackups.Pairs(BankBackups.Read(image)(Table.SpaceId)));
    }

    [Fact]
    public async Task Pruning_removes_the_logs_of_all_replicasets_that_no_backup_needs()
    {
        await BackUpAsync();
        await SetAsync(KeyAt("west"), 1);
        await Backups.ShipAsync();
        await BackUpAsync();
        await SetAsync(KeyAt("west"), 2);
        await MarkAsync();
        await Backups.ShipAsync();
        var removed = new List<string>();

        new ArchiveRetention(Backups.Disk, removed.Add, Never).Run(BankBackups.Shelf, new(1), [BankBackups.Archive]);

        Assert.Contains(removed, path => path.Contains($"{bank.Places["west"].Database.ReplicasetUuid:D}/", StringComparison.Ordinal));
        Assert.Equal(RowsNow(), RowsAt(Backups.Search().Find(RecoveryTarget.Newest).RequireAll("")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_without_parts_frees_the_logs_of_a_replicaset_that_is_expelled(bool isExpelled)
    {
        BackupManifest first = await BackUpAsync();
        await Backups.ShipAsync();
        await SetAsync(KeyAt("west"), 1);
        await Backups.ShipAsync();
        Database west = bank.Places["west"].Database;
        Database[] members = isExpelled ? [bank.Home] : [bank.Home, west];
        BackupManifest about = first with
        {
            Name = BackupName.Of(DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeSeconds()),
            Moment = DateTimeOffset.UtcNow.AddDays(1),
            Parts = [],
            OtherReplicasets = [],
        };
        using DatabaseImage image = bank.Home.OpenImage();
        new BackupWriter(Backups.Disk, Guid.NewGuid).Write(
            new BackupOrder(BankBackups.Shelf, about, bank.Home.InstanceUuid, [.. members.Select(Describe)]), image, Never);
        var removed = new List<string>();

        new ArchiveRetention(Backups.Disk, removed.Add, Never).Run(BankBackups.Shelf, new(1), [BankBackups.Archive]);

        Assert.Equal(isExpelled, removed.Exists(path => path.Contains($"{west.ReplicasetUuid:D}/", StringComparison.Ordinal)));

        static InstanceConfiguration Describe(Database member) => new(new BackedInstance("i", member.InstanceUuid, "r", "t", null), null);
    }

    [Fact]
    public async Task A_backup_tells_the_memory_that_the_rows_of_the_other_replicasets_take()
    {
        BackupManifest made = await BackUpAsync();

        BackupManifest read = BackupManifest.Read(Backups.Disk, Path.Combine(BankBackups.Shelf, made.Name));

        Assert.Equal(2, read.Parts.Count(part => part.Memory > 0));
        Assert.Equal(read.Parts.Sum(part => part.Memory), read.MemoryElsewhere(atHome: 1));
    }

    [Fact]
    public async Task The_writer_of_a_part_has_ended_when_its_stop_is_answered()
    {
        Database west = bank.Places["west"].Database;
        bool hasEnded = false;
        await using var cut = new BranchCut(west, west.OpenImage(), new PartOptions
        {
            Maker = (_, _, _, cancel) => hasEnded = cancel.WaitHandle.WaitOne(),
        });

        await Assert.ThrowsAsync<DbException>(async () => await cut.NextAsync(default, Never, new CancellationToken(canceled: true)));

        Assert.True(hasEnded);
    }

    /// <summary>The marks that west has given up name higher LSNs than the later ones.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Points_after_a_replicaset_has_gone_back_are_restored(bool hasLaterBackup)
    {
        BackupManifest first = await BackUpAsync();
        TestOwner west = ((SinglePlace)bank.Places["west"]).Owner;
        ModelledDisk copy = west.Disk.AfterKill();
        await MarkAsync();
        for (int value = 1; value < 30; value++)
        {
            await SetAsync(KeyAt("west"), value);
        }

        ClusterMark lost = await MarkAsync();
        await (hasLaterBackup ? BackUpAsync() : Task.CompletedTask);
        await Backups.ShipAsync();
        await west.GoBackToAsync(copy);
        await MarkAsync();
        await SetAsync(KeyAt("west"), 77);
        (ClusterMark mark, SortedDictionary<long, long> wanted) = (await MarkAsync(), RowsNow());
        await SetAsync(KeyAt("west"), 78);
        await MarkAsync();

        foreach (RecoveryTarget target in (RecoveryTarget[])[RecoveryTarget.AtLsn(mark.Home.Lsn), RecoveryTarget.Newest])
        {
            PointInTime point = await FindAsync(target);
            Assert.Equal((first.Name, 0), (point.Manifest.Name, point.LeftOut.Count));
            Assert.Equal(target == RecoveryTarget.Newest ? RowsNow() : wanted, RowsAt(point));
        }

        const string Reason = "replicaset west has continued from an earlier state";
        Assert.Contains(Reason, Assert.Single((await FindAsync(RecoveryTarget.AtLsn(lost.Home.Lsn))).LeftOut));
        Assert.Contains(Window(), stretch => stretch.Note.Contains(Reason, StringComparison.Ordinal));

        new ArchiveRetention(Backups.Disk, _ => { }, Never).Run(BankBackups.Shelf, new(1), [BankBackups.Archive]);
        Assert.Equal(RowsNow(), RowsAt(await FindAsync(RecoveryTarget.Newest)));
    }

    [Fact]
    public async Task A_replicaset_that_has_just_got_its_first_buckets_adds_no_commit_after_the_target()
    {
        foreach (SpreadTable table in SpreadBank.Tables)
        {
            await bank.MoveAsync(table, "home", bucket => bucket % 3 == 1);
        }

        await Leftovers.CheckAsync(bank, "after west is drained");
        await BackUpAsync();
        await MarkAsync();
        await bank.MoveAsync(Table, "west", bucket => bucket % 3 == 1);
        await Leftovers.CheckAsync(bank, "after the move");
        (DateTimeOffset time, SortedDictionary<long, long> wanted) = (await PassTimeAsync(), RowsNow());
        await SetAsync(KeyAt("west"), 1);
        await MarkAsync();

        Assert.Equal(wanted, RowsAt(await FindAsync(RecoveryTarget.AtTime(time))));
    }

    /// <summary>The list of transactions names the one at west by the home's LSN at the first mark after it.</summary>
    [Fact]
    public async Task The_point_before_a_transaction_lacks_it_although_a_backup_before_its_mark_has_it()
    {
        await BackUpAsync();
        await MarkAsync();
        SortedDictionary<long, long> wanted = RowsNow();
        await SetAsync(KeyAt("west"), 1);
        await BackUpAsync();
        await SetAsync(KeyAt("home"), 1);
        ClusterMark mark = await MarkAsync();

        Assert.Equal(wanted, RowsAt(await FindAsync(RecoveryTarget.Before(mark.Home.Lsn))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_point_before_a_transaction_names_others_that_share_its_lsn(int commits)
    {
        await BackUpAsync();
        await MarkAsync();
        for (int value = 1; value <= commits; value++)
        {
            await SetAsync(KeyAt("west"), value);
        }

        PointInTime point = await FindAsync(RecoveryTarget.Before((await MarkAsync()).Home.Lsn));

        Assert.Equal(commits - 1, point.Remarks.Count(remark => remark.StartsWith("2 commits of", StringComparison.Ordinal)));
    }

    private static string PlaceOf(long key) => (BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) % 3) switch
    {
        0 => "east",
        1 => "west",
        _ => "home",
    };

    private static long KeyAt(string place) => Enumerable.Range(0, 16).First(key => PlaceOf(key) == place);

    /// <summary>Returns a time after all commits so far, and before all later ones.</summary>
    private static async Task<DateTimeOffset> PassTimeAsync()
    {
        DateTimeOffset time = DateTimeOffset.UtcNow.AddMilliseconds(2);
        await Poll.UntilAsync(() => DateTimeOffset.UtcNow > time.AddMilliseconds(2), "the clock");
        return time;
    }

    /// <summary>The home gets a new reign, which cannot reach west and does not wait for it.</summary>
    private async Task LoseWestAsync()
    {
        bank.Places["west"].Network.Cut("home2:1", bank.Places["west"].Address);
        await bank.BeginReignAsync(Survival.Everything);

        // A short limit would also leave out a replicaset that is only slow.
        Assert.Null(await bank.Coordinator.Marks.MarkAsync());
        bank.CoordinatorTime.Skip(SpreadBank.AbsentAfter);
    }

    private Task<BackupManifest> BackUpAsync(bool isIncremental = false) =>
        Backups.BackUpAsync(new CutOrder(), isIncremental, () => { }, Never);

    private async Task<ClusterMark> MarkAsync()
    {
        ClusterMark? mark = null;
        await Poll.UntilAsync(async () => (mark = await bank.Coordinator.Marks.MarkAsync()) is not null, "a mark");

        // A test may take the home's power next, and the mark's row has to survive that.
        await bank.Home.WaitDurableAsync(bank.Home.AppliedLsn, Never);
        return mark!;
    }

    private async Task<PointInTime> FindAsync(RecoveryTarget target)
    {
        await Backups.ShipAsync();
        return Backups.Search().Find(target);
    }

    private BackupCheck Verify(BackupManifest backup) =>
        BackupCheck.Run(Backups.Disk, Path.Combine(BankBackups.Shelf, backup.Name), (_, _) => { }, Never, keys: Backups.Keys);

    private IReadOnlyList<RecoveryStretch> Window() =>
        RecoveryWindow.Of(Backups.Disk, BankBackups.Shelf, [BankBackups.Archive], TestOwner.Cluster);

    private SortedDictionary<long, long> RowsAt(PointInTime point) => BankBackups.Pairs(Backups.Read(point)(Table.SpaceId));

    private SortedDictionary<long, long> RowsNow() =>
        new(bank.Places.Values.Select(
            place => place.Database).Append(bank.Home).SelectMany(place => TestTables.Read(place, Table.SpaceId)).ToDictionary());

    private Task SetAsync(long key, long value) => Task.Run(async () =>
    {
        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await SpreadBank.RunAsync(
            home, sharded, Never, () => sharded.LockRow(Table, TestTables.Tuple(key), out _) is { Outcome: not WriteOutcome.Done } wait
            ? wait
            : sharded.Update(Table, TestTables.Tuple(key), TestTables.Tuple(key, value)));
        await bank.Home.WaitDurableAsync(await sharded.CommitAsync(), Never);
    });
}
