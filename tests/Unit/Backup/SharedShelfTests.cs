using Picodata.Backup;
using Picodata.Core;
using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>Whose backup is it: several clusters with one directory of backups and one archive, and clusters that go on from others.</summary>
public sealed class SharedShelfTests
{
    private static readonly Guid Other = Guid.Parse("c0000000-0000-4000-8000-000000000002"), Third = Guid.Parse("c0000000-0000-4000-8000-000000000003");
    private static readonly CancellationToken Never = CancellationToken.None;

    [Fact]
    public async Task Each_cluster_gets_its_own_rows_and_nobody_is_guessed()
    {
        await using ArchivedHistory bank = await BeginAsync("bank", 1);
        await using ArchivedHistory shop = await BesideAsync(bank, "shop", Other, 2);
        bank.Put((1, 11));
        bank.Ship();

        Assert.Equal(2, await ValueAsync(shop, new ClusterWish("shop")));
        Assert.Equal(11, await ValueAsync(shop, new ClusterWish($"{ArchivedHistory.Cluster}")));
        Assert.Equal(11, await ValueAsync(shop, new ClusterWish(Own: ArchivedHistory.Cluster, Configured: "shop")));
        Assert.Equal(2, await ValueAsync(shop, new ClusterWish(Own: Third, Configured: "shop")));
        foreach (ClusterWish unclear in new[] { ClusterWish.Any, new ClusterWish("stock"), new ClusterWish($"{Third}"), new ClusterWish(Configured: "stock") })
        {
            string refusal = Assert.Throws<BackupException>(() => Find(shop, unclear)).Message;
            Assert.Contains($"bank  {ArchivedHistory.Cluster}", refusal, StringComparison.Ordinal);
            Assert.Contains($"shop  {Other}", refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Of_clusters_with_one_name_the_uuid_tells()
    {
        await using ArchivedHistory first = await BeginAsync("demo", 1);
        await using ArchivedHistory second = await BesideAsync(first, "demo", Other, 2);
        Assert.Contains("several clusters called demo", Assert.Throws<BackupException>(() => Find(first, new ClusterWish("demo"))).Message, StringComparison.Ordinal);
        Assert.Equal(2, await ValueAsync(first, new ClusterWish($"{Other}")));
    }

    [Fact]
    public async Task Retention_never_touches_what_is_not_its_own()
    {
        await using ArchivedHistory bank = await BeginAsync("bank", 1);
        await using ArchivedHistory shop = await BesideAsync(bank, "shop", Other, 2);
        for (int i = 0; i < 3; i++)
        {
            foreach (ArchivedHistory each in new[] { bank, shop })
            {
                each.Put((1, i));
                each.Ship(fileBytes: 300);
                each.BackUp();
            }
        }
        string[] before = [.. FilesOf(bank)];
        var retention = new ArchiveRetention(bank.Disk, static _ => { }, Never);
        Assert.Contains("several clusters", Assert.Throws<BackupException>(() => retention.Run(ArchivedHistory.Shelf, new(1), [bank.Archive])).Message, StringComparison.Ordinal);
        retention.Run(ArchivedHistory.Shelf, new(1), [bank.Archive], Other);
        Assert.Equal(before, FilesOf(bank));
        Assert.Single(BackupShelf.List(bank.Disk, ArchivedHistory.Shelf), backup => backup.Manifest!.ClusterUuid == Other);
        retention.Run(ArchivedHistory.Shelf, new(1), [bank.Archive], Third);
        Assert.Equal(before, FilesOf(bank));
    }

    /// <summary>Both go by the clock, and both want the second.</summary>
    [Fact]
    public async Task Backups_of_one_second_do_not_harm_each_other()
    {
        await using ArchivedHistory bank = await BeginAsync("bank", 1);
        await using ArchivedHistory shop = await BesideAsync(bank, "shop", Other, 2);
        BackupManifest taken = bank.BackUp();
        using DatabaseImage image = shop.Database.OpenImage();
        var about = taken with { ClusterUuid = Other, Files = [], Tables = [] };
        var order = new BackupOrder(ArchivedHistory.Shelf, about, ArchivedHistory.Owner, []);
        Assert.Throws<BackupNameTakenException>(() => new BackupWriter(bank.Disk, Guid.NewGuid).Write(order, image, Never));
        Assert.Empty(bank.Verify(taken.Name).Damage);

        // the other one has only just begun, or was killed there; a copy of a directory has its instance's UUID
        string begun = Path.Combine(ArchivedHistory.Shelf, BackupName.Of(BackupName.TimeOf(shop.BackUp().Name)!.Value.ToUnixTimeSeconds() + 60));
        bank.Disk.CreateDirectory(begun);
        shop.BackUp();
        Assert.True(bank.Disk.DirectoryExists(begun));
        bank.Disk.Place(Path.Combine(begun, "unfinished"), System.Text.Encoding.ASCII.GetBytes($"{shop.Database.InstanceUuid}\n{ArchivedHistory.Cluster}"));
        shop.BackUp();
        Assert.True(bank.Disk.DirectoryExists(begun));
        bank.Disk.Place(Path.Combine(begun, "unfinished"), System.Text.Encoding.ASCII.GetBytes($"{shop.Database.InstanceUuid}\n{Other}"));
        shop.BackUp();
        Assert.False(bank.Disk.DirectoryExists(begun));
    }

    /// <summary>A hot copy was put back, and is another cluster from then on; what it has done is archived, and led to by the backup before.</summary>
    [Fact]
    public async Task What_was_done_behind_a_copy_that_was_put_back_is_not_lost()
    {
        await using ArchivedHistory history = await BeginAsync("demo", 1);
        history.Put((2, 2));
        await history.Database.WaitDurableAsync(history.Database.AppliedLsn, Never);
        ArchivedHistory.CopyFiles(history.Disk, history.Disk, ArchivedHistory.Data, "/copy");
        Moment copied = history.Moments[^1];
        history.Put((3, 666));
        history.Ship();
        Moment mistake = history.Moments[^1];
        await using ArchivedHistory next = await history.BeginOtherAsync("/copy", Other, copied, isCopy: true);
        next.Put((4, 4));
        next.Ship();

        await next.CheckAsync(RecoveryTarget.Newest, next.Moments[^1]);
        await next.CheckAsync(RecoveryTarget.AtTime(mistake.Time), mistake);
        Assert.Equal(666, (await RowsAsync(next, new ClusterWish($"{ArchivedHistory.Cluster}")))![3]);
        var clusters = ShelfClusters.Read(next.Disk, ArchivedHistory.Shelf, [next.Archive]);
        RecoveryStretch window = Assert.Single(RecoveryWindow.Of(next.Disk, ArchivedHistory.Shelf, [next.Archive], clusters, clusters.Find(Other)!));
        Assert.Equal((true, next.Database.LogLsn), (window.Backup is not null, window.ToLsn));
        Assert.Equal(next.Database.LogLsn, ArchivedChanges.Of(next.Disk, ArchivedHistory.Shelf, [next.Archive], clusters, clusters.Find(Other)!, DateTimeOffset.MinValue, BackupKeys.None)!.Read().Last().LastLsn);

        // the backup that leads there stays, though its own cluster has newer ones
        history.BackUp();
        new ArchiveRetention(next.Disk, static _ => { }, Never).Run(ArchivedHistory.Shelf, new(1), [next.Archive], ArchivedHistory.Cluster);
        Assert.Equal(next.Moments[^1].Rows, await RowsAsync(next, new ClusterWish($"{Other}")));
    }

    [Fact]
    public async Task A_restored_cluster_goes_on_from_the_one_before()
    {
        await using ArchivedHistory history = await BeginAsync("demo", 1);
        Moment good = history.Moments[^1];
        history.Put((1, 666));
        history.Ship();
        Moment mistake = history.Moments[^1];
        history.Clock.Advance(TimeSpan.FromMinutes(1));
        await using ArchivedHistory next = await RestoredAsync(history, good);
        FormerCluster former = Assert.Single(FormerCluster.Of(next.Database));
        Assert.Equal((ArchivedHistory.Cluster, good.LastLsn), (former.ClusterUuid, former.Lsn));
        next.Put((5, 5));
        next.Ship();

        // archived, and nothing leads there yet: all that is left is what it began with
        PointInTime less = next.Find(RecoveryTarget.Newest);
        Assert.Equal(good.LastLsn, less.Place.Lsn);
        Assert.Contains($"{Other}", Assert.Single(less.LeftOut), StringComparison.Ordinal);

        BackupManifest own = next.BackUp();
        Assert.Equal(former, Assert.Single(own.Continues));
        Assert.Equal(former, Assert.Single(BackupManifest.Read(next.Disk, Path.Combine(ArchivedHistory.Shelf, next.Continue().Name)).Continues));
        next.Put((5, 55));
        next.Ship();
        await next.CheckAsync(RecoveryTarget.Newest, next.Moments[^1]);
        await next.CheckAsync(RecoveryTarget.AtTime(mistake.Time), mistake);
        await next.CheckAsync(RecoveryTarget.AtLsn(good.LastLsn), good);
        Assert.Equal(next.Database.LogLsn, Find(next, new ClusterWish("demo")).Place.Lsn);

        // a third one that goes on from the second names both
        Moment last = next.Moments[^1];
        await next.RestoreAsync(next.Find(RecoveryTarget.Newest), "/third");
        await using ArchivedHistory third = await next.BeginOtherAsync("/third", Third, last);
        Assert.Equal([Other, ArchivedHistory.Cluster], FormerCluster.Of(third.Database).Select(cluster => cluster.ClusterUuid));
    }

    /// <summary>As where a backup was restored beside its cluster, to try something out.</summary>
    [Fact]
    public async Task Where_the_cluster_before_lives_on_nobody_is_its_successor()
    {
        await using ArchivedHistory history = await BeginAsync("demo", 1);
        await using ArchivedHistory trial = await RestoredAsync(history, history.Moments[^1]);
        trial.Put((1, 2));
        trial.BackUp();
        trial.Ship();
        history.Clock.Advance(TimeSpan.FromMinutes(1));
        history.Put((1, 3));
        history.Ship();
        Assert.Contains("several clusters called demo", Assert.Throws<BackupException>(() => Find(history, new ClusterWish("demo"))).Message, StringComparison.Ordinal);
        Assert.Equal(3, await ValueAsync(history, new ClusterWish(Own: ArchivedHistory.Cluster)));
        Assert.Equal(2, await ValueAsync(history, new ClusterWish($"{Other}")));
    }

    private static PointInTime Find(ArchivedHistory history, ClusterWish whose) => history.Search(ArchivedHistory.Shelf, [history.Archive], whose).Find(RecoveryTarget.Newest);

    private static async Task<SortedDictionary<long, long>?> RowsAsync(ArchivedHistory history, ClusterWish whose)
    {
        PointInTime found = Find(history, whose);
        Assert.Empty(found.LeftOut);
        await history.RestoreAsync(found);
        return await ArchivedHistory.ReadAsync(history.Disk, ArchivedHistory.Restored);
    }

    private static async Task<long> ValueAsync(ArchivedHistory history, ClusterWish whose) => (await RowsAsync(history, whose))![1];

    private static async Task<ArchivedHistory> RestoredAsync(ArchivedHistory history, Moment moment)
    {
        await history.RestoreAsync(history.Find(RecoveryTarget.AtLsn(moment.LastLsn)), "/next");
        return await history.BeginOtherAsync("/next", Other, moment);
    }

    private static async Task<ArchivedHistory> BeginAsync(string name, long value)
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync();
        return Fill(history, name, value);
    }

    /// <summary>Another cluster that has nothing to do with the first one but its shelf and its archive.</summary>
    private static async Task<ArchivedHistory> BesideAsync(ArchivedHistory first, string name, Guid uuid, long value)
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync(first.Disk, $"/{uuid}");
        history.Uuid = uuid;
        history.Clock.Advance(TimeSpan.FromHours(2));
        return Fill(history, name, value);
    }

    private static ArchivedHistory Fill(ArchivedHistory history, string name, long value)
    {
        history.ClusterName = name;
        history.Create();
        history.Put((1, value));
        history.BackUp();
        history.Put((9, 9));
        history.Ship();
        return history;
    }

    private static IEnumerable<string> FilesOf(ArchivedHistory history)
    {
        IEnumerable<string> backups = BackupShelf.List(history.Disk, ArchivedHistory.Shelf).Where(backup => backup.Manifest!.ClusterUuid == history.Uuid).Select(backup => Path.Combine(ArchivedHistory.Shelf, backup.Name));
        string archive = Path.Combine(history.Archive, $"{history.Uuid}");
        return backups.Concat(history.Disk.List(archive).Select(run => Path.Combine(archive, run.Name)))
            .SelectMany(directory => history.Disk.List(directory).Select(file => Path.Combine(directory, file.Name))).Select(path => $"{path} {Convert.ToHexString(history.Disk.Fetch(path))}");
    }
}
