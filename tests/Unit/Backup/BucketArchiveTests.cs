using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Storage.Files;
using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>The archive in an object storage: what was said to be archived can be restored, whatever goes wrong there, and while small logs are put together into larger ones.</summary>
public sealed class BucketArchiveTests(ITestOutputHelper output)
{
    private const string Root = "s3://safe/log", Prefix = "log/";
    private const int LeastPart = 1024, FileBytes = 6000;

    private readonly ModelledBucket bucket = new();

    private int Logs => bucket.Keys.Count(key => key.StartsWith(Prefix, StringComparison.Ordinal));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("speed", "slow")]
    public async Task Small_logs_become_large_ones_and_every_moment_stays(bool isSealed)
    {
        using var signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var reader = ReaderKeys.Get();
        await using ArchivedHistory history = await BeginAsync();
        history.Keys = isSealed ? new BackupKeys { Signers = [signer], Readers = [reader] } : BackupKeys.None;
        LogPlace cut = history.BackUp().Place;
        var files = new UnsealedFiles(history.Through!, history.Keys);
        ArchiveCursor? slow = null;
        for (int i = 0; i < 600; i++)
        {
            history.Put((i % 50, i));
            if (i % 100 == 99)
                history.Name($"after {i}");
            history.Ship(fileBytes: FileBytes);
            slow ??= new ArchiveCursor(files, ArchiveIndex.Read(files, [Root], ArchivedHistory.Cluster), cut);
        }
        Assert.InRange(Logs, 2, 300);
        // whose list is as old as the first log, and reads on: no log of that list is there any more
        using (slow)
        {
            while (slow!.MoveNext(out LogTransaction transaction))
                Assert.Equal(slow.Place.Lsn, transaction.Rows[^1].Header.Lsn);
            Assert.Equal(history.Database.LogLsn, slow.Place.Lsn);
        }
        foreach (Moment moment in history.Moments.Where((moment, i) => i % 150 == 5).Skip(1))
            await history.CheckAsync(RecoveryTarget.AtLsn(moment.LastLsn), moment);
        await history.CheckAsync(RecoveryTarget.At("after 299"), history.Moments.Single(moment => moment.Name == "after 299"));
        history.EndRun(cleanly: true);
        Assert.InRange(Logs, 2, 30);
        Assert.Empty(bucket.Uploads);
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);

        history.BackUp();
        int before = Logs;
        new ArchiveRetention(history.Through!, _ => { }, CancellationToken.None).Run(ArchivedHistory.Shelf, new(1), [Root]);
        Assert.InRange(Logs, 1, before - 1);
        history.Reign();
        history.Put((1, 1));
        history.Ship(fileBytes: FileBytes);
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
    }

    /// <summary>One way for every third call, another one for the next.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public Task Whatever_a_call_does_nothing_archived_is_lost() => FailAsync(step: 3, call => [Ways[call % Ways.Length]]);

    [Fact]
    [Trait("speed", "long")]
    public Task Nor_is_it_when_each_call_goes_wrong_in_each_way() => FailAsync(step: 1, _ => Ways);

    /// <summary>What a storage may do that refuses other bytes than were sent.</summary>
    private static readonly BucketFault[] Ways = [BucketFault.Refused, BucketFault.AnswerLost, BucketFault.Swallowed, BucketFault.Half, BucketFault.Killed];

    private async Task FailAsync(int step, Func<int, BucketFault[]> choose)
    {
        int failed = 0, tried = 0;
        bool isOver = false;
        for (int call = 1; !isOver; call += step)
        {
            isOver = true;
            foreach (BucketFault fault in choose(call))
            {
                (bool isStruck, bool hasFailed) = await FailAsync(call, fault);
                isOver &= !isStruck;
                tried++;
                failed += hasFailed ? 1 : 0;
            }
        }
        output.WriteLine($"{failed} of {tried} runs failed");
        Assert.InRange(failed, tried / 4, tried - 1);
    }

    /// <summary>Archives while one call goes wrong, and goes on behind that.</summary>
    private async Task<(bool IsStruck, bool HasFailed)> FailAsync(int call, BucketFault fault)
    {
        string when = $"{fault} at call {call}";
        bucket.Clear();
        await using ArchivedHistory history = await BeginAsync();
        LogPlace cut = history.BackUp().Place;
        bucket.Arm(call, fault);
        Exception? failure = Record.Exception(() => Write(history, call));
        long archived = history.ArchivedLsn;
        Assert.True(failure is null || (bucket.HasStruck && failure is IOException or CorruptionException), $"{when}: {failure}");
        if (!bucket.HasStruck && fault is (BucketFault.Swallowed or BucketFault.Half))
            bucket.Disarm(); // only removals follow, and of a storage that says yes and keeps the parts nobody can know
        history.EndRun();
        bool isStruck = bucket.HasStruck;
        bucket.Disarm();
        ArchiveIndex index = ArchiveIndex.Read(history.Through!, [Root], ArchivedHistory.Cluster);
        long found = index.Follow(cut).Place.Lsn;
        Assert.True(found >= archived, $"{when}: archived up to {archived}, and there up to {found}: {string.Join("\n", index.Damage)}");
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments.Single(moment => moment.LastLsn == found));

        Write(history, call + 1);
        history.EndRun(cleanly: true);
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
        history.BackUp();
        history.Reign();
        Write(history, call + 2);
        new ArchiveRetention(history.Through!, _ => { }, CancellationToken.None).Run(ArchivedHistory.Shelf, new(1), [Root]);
        Assert.True(bucket.Uploads.Count <= 1, $"{when}: parts of {string.Join(", ", bucket.Uploads)} are left");
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
        return (isStruck, failure is not null);
    }

    /// <summary>Enough for three large logs, sent in parts.</summary>
    private static void Write(ArchivedHistory history, int seed)
    {
        var chance = new Random(seed);
        for (int i = 0; i < 12; i++)
        {
            history.Put([.. Enumerable.Range(0, 100).Select(key => ((long)key, chance.NextInt64(1L << 62)))]);
            history.Ship(fileBytes: FileBytes);
        }
    }

    private async Task<ArchivedHistory> BeginAsync()
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync(bucket, LeastPart);
        history.Archive = Root;
        return history;
    }
}
