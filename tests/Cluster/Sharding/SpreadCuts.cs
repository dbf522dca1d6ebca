using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Harness.Histories;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// Makes backups and marks of a <see cref="SpreadBank"/> while its clients work. When these have stopped, each of them is restored. It must
/// hold a state that the bank was in, with everything that was acknowledged before. For the lists it counts as one more view.
/// </summary>
internal sealed class SpreadCuts(SpreadBank bank, SpreadLists lists, SpreadSchema schema, BankStandby standby)
{
    private const int MostPause = 6, MostCuts = 3;

    private readonly List<TakenCut> taken = [];

    /// <summary>What was acknowledged before some times of the clock that the logs go by.</summary>
    private readonly List<(DateTimeOffset Time, IReadOnlyCollection<long> Transfers)> acknowledged = [];

    /// <param name="Backup">Null for a mark.</param>
    /// <param name="Began">By the clock of the history.</param>
    private sealed record TakenCut(string? Backup, ClusterMark? Mark, IReadOnlyCollection<long> Acknowledged, long Began, long Ended);

    /// <summary>Backups that were restored.</summary>
    public int Restored { get; private set; }

    /// <summary>Points in time that were restored.</summary>
    public int Points { get; private set; }

    private BankBackups Backups => bank.Backups;

    private bool HasBackup => BackupShelf.Newest(Backups.Disk, BankBackups.Shelf, TestOwner.Cluster) is not null;

    /// <summary>A failure is one that BACKUP answers with an error, or one that leaves the mark to the next round.</summary>
    public async Task WorkAsync(int seed, CancellationToken end)
    {
        var chance = new Random(seed);
        for (bool wantsBackup = !HasBackup || chance.Next(2) == 0; taken.Count < MostCuts && !end.IsCancellationRequested;)
        {
            await Surroundings.DelayAsync(chance.Next(MostPause));
            try
            {
                taken.AddRange(await TakeAsync(wantsBackup, chance.Next(3) != 0, end) is { } cut ? [cut] : []);
                wantsBackup = false;
            }
            catch (DbException)
            {
                // a place was away, or has lost what the cut had seen
            }
            catch (PowerLossException)
            {
                // The home has died while an incremental backup read its log.
                return;
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Everybody has stopped. To be called before the lists are checked.</summary>
    public async Task CheckAsync(string when, Random chance)
    {
        if (HasBackup && await TakeAsync(false, false, CancellationToken.None) is { } last)
        {
            taken.Add(last);
        }

        await Backups.ShipAsync();
        foreach (TakenCut cut in taken)
        {
            string told = $"{when}, {(cut.Backup is null ? $"the mark at LSN {cut.Mark!.Home.Lsn}" : $"backup {cut.Backup}")}";
            if ((cut.Backup is null ? RestoreMark(cut.Mark!, told) : await Backups.RestoreAsync(cut.Backup)) is { } rows)
            {
                Check(cut, rows, told);
            }
        }

        if (taken.Count > 1 && !Backups.HasGap)
        {
            CheckTimeBetween(acknowledged[^taken.Count].Time, acknowledged[^1].Time, chance, when);
        }

        await CheckStandbyAsync($"{when}, the standby", chance);
        Restored += taken.Count(cut => cut.Backup is not null);
        taken.Clear();
    }

    private async Task CheckStandbyAsync(string told, Random chance)
    {
        await standby.FollowAsync(told, restarts: chance.Next(2) == 0);
        if (!Backups.HasGap && taken.FindLast(cut => cut.Mark is not null) is { } last)
        {
            Assert.True(standby.Replay.Position.Place.Lsn >= last.Mark!.Home.Lsn, $"{told} is behind: {standby.Replay.Obstacle()}");
            bank.CheckRows(BankBackups.Pairs(standby.Read(SpreadBank.Tables[0].SpaceId)), last.Acknowledged, told);
        }
    }

    private Func<uint, List<byte[]>>? RestoreMark(ClusterMark mark, string told)
    {
        PointInTime point = Backups.Search(verifies: false).Find(RecoveryTarget.AtLsn(mark.Home.Lsn));
        if (Backups.HasGap && point.LeftOut.Count > 0)
        {
            return null;
        }

        Assert.True(point.LeftOut.Count == 0 && point.Place == mark.Home, $"{told}: reached {point.Place}; {string.Join("; ", point.LeftOut)}");
        Points++;
        return Backups.Read(point);
    }

    private void Check(TakenCut cut, Func<uint, List<byte[]>> rows, string told)
    {
        bank.CheckRows(BankBackups.Pairs(rows(SpreadBank.Tables[0].SpaceId)), cut.Acknowledged, told);
        schema.Check(table => rows(table).Count, cut.Began, cut.Ended, told);
        List<SeenList> seen = [.. rows(SpreadLists.Spread.SpaceId).Concat(rows(SpreadLists.Whole)).Select(row => SpreadLists.Read(row))];
        HistoryTransaction view = lists.History.Begin(isRepeatable: true);
        view.Note(cut.Began, SpreadLists.WithEmpty(seen), [], cut.Ended);
        view.Ends(TransactionEnd.Committed);
    }

    /// <summary>Whatever time a restore says that it reaches, it has all that was acknowledged before that time.</summary>
    private void CheckTimeBetween(DateTimeOffset first, DateTimeOffset last, Random chance, string when)
    {
        DateTimeOffset oldest = BackupShelf.List(Backups.Disk, BankBackups.Shelf).Min(backup => backup.Manifest?.Moment)!.Value;
        DateTimeOffset time = first + ((last - first) * chance.NextDouble());
        PointInTime point = Backups.Search(verifies: false).Find(RecoveryTarget.AtTime(time < oldest ? oldest : time));

        // logs round their times to milliseconds
        IReadOnlyCollection<long> before = acknowledged.LastOrDefault(sample => sample.Time.AddMilliseconds(1) < point.Time).Transfers ?? [];
        bank.CheckRows(BankBackups.Pairs(Backups.Read(point)(SpreadBank.Tables[0].SpaceId)), before, $"{when}, the time {time:O}");
        Points++;
    }

    private async Task<TakenCut?> TakeAsync(bool isBackup, bool isIncremental, CancellationToken end)
    {
        Database home = bank.Home;
        IReadOnlyCollection<long> before = bank.AcknowledgedNow();
        acknowledged.Add((Surroundings.Time.GetUtcNow(), before));
        long began = lists.History.Now(), ended = 0;
        if (isBackup)
        {
            BackupManifest made = await Backups.BackUpAsync(new CutOrder(), isIncremental, () => ended = lists.History.Now(), end);
            return new TakenCut(made.Name, null, before, began, ended);
        }

        ClusterMark? mark = await bank.Coordinator.Marks.MarkAsync();
        ended = lists.History.Now();
        await home.WaitDurableAsync(home.AppliedLsn, CancellationToken.None);
        return mark is null ? null : new TakenCut(null, mark, before, began, ended);
    }
}
