using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Harness.Histories;
using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// Makes backups of a <see cref="SpreadBank"/> as BACKUP does, by cuts while its clients work. When these have stopped each backup is restored: it must hold a state that the bank was in, with everything that was acknowledged
/// before, and for the lists it counts as one more view, of a moment while the cut was made.
/// </summary>
internal sealed class SpreadCuts(SpreadBank bank, SpreadLists lists)
{
    private const string Shelf = "/backup";
    private const int MostPause = 12;

    private readonly ModelledDisk disk = new();
    private readonly List<TakenCut> taken = [];
    private int drawn;

    /// <param name="Began">By the clock of the history.</param>
    private sealed record TakenCut(string Name, IReadOnlyCollection<long> Acknowledged, HistoryTransaction Noted, long Began, long Ended);

    /// <summary>Backups that were restored.</summary>
    public int Restored { get; private set; }

    /// <summary>Makes one at some moment before the end, if it can; a failure is one that BACKUP answers with an error.</summary>
    public async Task WorkAsync(int seed, CancellationToken end)
    {
        var chance = new Random(seed);
        for (bool isMade = false; !isMade && !end.IsCancellationRequested;)
        {
            await Task.Delay(chance.Next(MostPause), CancellationToken.None);
            try
            {
                taken.Add(await TakeAsync(end));
                isMade = true;
            }
            catch (DbException)
            {
                // a place was away, or has lost what the cut had seen
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Everybody has stopped. To be called before the lists are checked.</summary>
    public async Task CheckAsync(string when)
    {
        foreach (TakenCut cut in taken)
        {
            string directory = $"/restored/{cut.Name}", told = $"{when}, backup {cut.Name}";
            var storage = new StorageEnvironment(disk) { Time = new QuietTime(), Random = new Random(1) };
            await new Restoration(storage, Draw, (_, _, _) => { }).RunAsync(new RestoreOrder(Path.Combine(Shelf, cut.Name), directory), CancellationToken.None);
            await using Database found = await Database.OpenAsync(new StorageOptions { Directory = directory, CheckpointInterval = TimeSpan.Zero }, storage, CancellationToken.None);
            bank.CheckRows(TestTables.Read(found, SpreadBank.Tables[0].SpaceId), cut.Acknowledged, told);
            cut.Noted.Note(cut.Began, ReadLists(found), [], cut.Ended);
            cut.Noted.Ends(TransactionEnd.Committed);
            Restored++;
        }
        taken.Clear();
    }

    private static List<SeenList> ReadLists(Database found)
    {
        using Transaction transaction = found.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        transaction.BeginStatement();
        var seen = new List<SeenList>();
        foreach (uint table in (uint[])[SpreadLists.Spread.SpaceId, SpreadLists.Whole])
        {
            using IndexCursor rows = transaction.OpenCursor(table, 0, KeyRange.All, descending: false);
            while (rows.MoveNext())
                seen.Add(SpreadLists.Read(rows.Current));
        }
        return SpreadLists.WithEmpty(seen);
    }

    private async Task<TakenCut> TakeAsync(CancellationToken end)
    {
        Database home = bank.Home;
        (long second, long number) = home.TakeBackupSecond(DateTimeOffset.UnixEpoch.ToUnixTimeSeconds());
        await home.WaitDurableAsync(number, end);
        IReadOnlyCollection<long> acknowledged = bank.AcknowledgedNow();
        HistoryTransaction noted = lists.History.Begin(isRepeatable: true);
        long began = lists.History.Now();
        using ClusterCut cut = await bank.Coordinator.CutAsync(new CutOrder(), end);
        long ended = lists.History.Now();
        await home.WaitDurableAsync(cut.Image.Number, end);
        var about = new BackupManifest
        {
            Name = BackupName.Of(second), Version = "1", Moment = DateTimeOffset.UnixEpoch, ClusterName = "bank", ClusterUuid = TestOwner.Cluster, Instance = "home", Replicaset = "home", OtherReplicasets = [.. cut.Owners],
        };
        BackupManifest made = await Task.Run(() => new BackupWriter(disk, Draw).Write(new BackupOrder(Shelf, about, home.InstanceUuid, []), cut.Image, end), end);
        return new TakenCut(made.Name, acknowledged, noted, began, ended);
    }

    private Guid Draw() => new(Interlocked.Increment(ref drawn), 0, 0x4000, 0x80, 0, 0, 0, 0, 0, 0, 1);
}
