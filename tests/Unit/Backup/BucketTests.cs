using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>Backups in an object storage: all that a directory can, and every call that may go wrong. What is not whole is never taken for a backup, and what was begun does not stay.</summary>
public sealed class BucketTests(ITestOutputHelper output)
{
    private const string Place = "s3://safe/night", Prefix = "night/";
    private const int LeastPart = 2048;

    private static readonly int Faults = Enum.GetValues<BucketFault>().Length;

    [Fact]
    public async Task Whatever_a_directory_holds_a_bucket_does()
    {
        using var signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var reader = ReaderKeys.Get();
        var bucket = new ModelledBucket();
        await using ArchivedHistory history = await BeginAsync(bucket);
        history.Keys = new BackupKeys { Signers = [signer], Readers = [reader] };
        Put(history, 1);
        string old = history.BackUp().Name;
        Put(history, 2);
        string full = history.BackUp().Name;
        Put(history, 3);
        history.Reign();
        string last = history.Continue().Name;
        Assert.Empty(bucket.Uploads);
        Assert.DoesNotContain(bucket.Keys, key => key.EndsWith(".uploading", StringComparison.Ordinal) || key.EndsWith(".inprogress", StringComparison.Ordinal) || key.EndsWith("unfinished", StringComparison.Ordinal));
        Assert.Empty(history.Verify(last).Damage);
        Assert.Equal(history.Moments[^1].Rows, await history.RestoreAsync(last));
        IFileSystem files = history.Through!;
        Assert.Equal([old, full, last], BackupShelf.List(files, Place).Select(backup => backup.Name));
        Assert.Contains(last, Assert.Throws<BackupException>(() => BackupShelf.Delete(files, $"{Place}/{full}")).Message, StringComparison.Ordinal);
        new ArchiveRetention(files, _ => { }, CancellationToken.None).Run(Place, new(1), []);
        Assert.Equal([full, last], BackupShelf.List(files, Place).Select(backup => backup.Name));
        new BackupProof(default, 1, "i").Write(files, $"{Place}/{last}");
        Assert.NotNull(BackupProof.Read(files, $"{Place}/{last}"));
        BackupShelf.Delete(files, $"{Place}/{last}");
        BackupShelf.Delete(files, $"{Place}/{full}");
        Assert.Empty(bucket.Keys);
    }

    [Fact]
    public async Task Rows_are_sent_in_parts_and_what_is_changed_there_is_found()
    {
        var bucket = new ModelledBucket();
        await using ArchivedHistory history = await BeginAsync(bucket);
        Put(history, 1);
        string name = history.BackUp().Name;
        string snapshot = bucket.Keys.Single(key => key.EndsWith(".snap", StringComparison.Ordinal));
        Assert.True(bucket.Fetch(snapshot).Length > 3 * LeastPart);
        byte[] bytes = [.. bucket.Fetch(snapshot)];
        bytes[^100] ^= 1;
        bucket.Place(snapshot, bytes);
        Assert.Contains(history.Verify(name).Damage, finding => finding.Contains("have changed since it was written", StringComparison.Ordinal));
        await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(name));
    }

    /// <summary>Storages take 10,000 parts at most, and some only such as are all of a size, but for the last.</summary>
    [Theory]
    [InlineData(5_000, 0)]
    [InlineData(160_000, 160_000)]
    [InlineData(2_000_000, 2_000_000)]
    [InlineData(2_000_000, 1_200_000)]
    public void A_file_of_any_size_goes_in_equal_parts(int length, int expected)
    {
        const string Place = "s3://safe/large";
        var bucket = new ModelledBucket();
        var files = new ReachableFiles(new ModelledDisk(), _ => bucket, CancellationToken.None) { LeastPart = 16 };
        byte[] bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        using (IFile file = files.Create(Place))
        {
            file.Reserve(0, expected);
            for (int done = 0; done < length; done += 4099)
                file.Write(done, bytes.AsSpan(done, Math.Min(4099, length - done)));
            file.Sync();
        }
        Assert.Equal(bytes, bucket.Fetch("large"));
        Assert.InRange(bucket.PartSizes.Count, 2, 10_000);
        Assert.Single(bucket.PartSizes.SkipLast(1).Distinct());
        Assert.True(bucket.PartSizes[^1] <= bucket.PartSizes[0]);
    }

    /// <summary>Nobody has said how large it becomes: that costs the equal size, and not the backup.</summary>
    [Fact]
    public void A_file_that_outgrows_what_was_expected_goes_in_all_the_same()
    {
        var bucket = new ModelledBucket();
        var files = new ReachableFiles(new ModelledDisk(), _ => bucket, CancellationToken.None) { LeastPart = 16 };
        byte[] bytes = new byte[350_000];
        new Random(1).NextBytes(bytes);
        using (IFile file = files.Create("s3://safe/large"))
        {
            file.Write(0, bytes);
            file.Sync();
        }
        Assert.Equal(bytes, bucket.Fetch("large"));
        Assert.InRange(bucket.PartSizes.Count, 9_000, 10_000);
    }

    [Fact]
    public async Task A_cancelled_backup_leaves_nothing()
    {
        var bucket = new ModelledBucket();
        await using ArchivedHistory history = await BeginAsync(bucket);
        Put(history, 1);
        using var cancel = new CancellationTokenSource();
        history.Through = new ReachableFiles(history.Disk, _ => bucket, cancel.Token) { LeastPart = LeastPart };
        bucket.OnCall = call =>
        {
            if (call == 8)
                cancel.Cancel();
        };
        Assert.ThrowsAny<OperationCanceledException>(() => history.BackUp());
        Assert.Empty(bucket.Uploads);
        Assert.Empty(bucket.Keys);
    }

    /// <summary>One way for every third call, another one for the next.</summary>
    [Fact]
    public Task A_call_that_goes_wrong_makes_no_wrong_backup() => FailAsync(step: 3, call => [(BucketFault)(call % Faults)]);

    [Fact]
    [Trait("speed", "long")]
    public Task Nor_does_it_in_any_other_way() => FailAsync(step: 1, _ => Enum.GetValues<BucketFault>());

    /// <summary>Each call of a backup, and of a restore, goes wrong.</summary>
    private async Task FailAsync(int step, Func<int, BucketFault[]> choose)
    {
        var ends = new SortedDictionary<string, int>(StringComparer.Ordinal);
        var bucket = new ModelledBucket();
        await using ArchivedHistory history = await BeginAsync(bucket);
        Put(history, 1);
        string first = history.BackUp().Name;
        SortedDictionary<long, long>? old = history.Moments[^1].Rows;
        bool isOver = false;
        for (int call = 1; !isOver; call += step)
        {
            isOver = true;
            foreach (BucketFault fault in choose(call))
            {
                history.Put((call, call)); // little: the log behind the first backup must not grow faster than the calls are counted
                foreach (string what in new[] { "full", "incremental", "restore" })
                {
                    string end = await FailAsync(history, bucket, what, first, old, call, fault);
                    isOver &= end == "not struck";
                    ends[$"{what} {end}"] = ends.GetValueOrDefault($"{what} {end}") + 1;
                }
                // whatever was left is gone behind the next backup
                BackupShelf.Delete(history.Through!, $"{Place}/{history.BackUp().Name}");
                AssertNothingLeft(bucket, first, $"behind {fault} at call {call}");
            }
        }
        output.WriteLine(string.Join(", ", ends.Select(pair => $"{pair.Value} {pair.Key}")));
    }

    /// <summary>Tells how one ends, and fails when wrong rows are taken for right ones.</summary>
    private static async Task<string> FailAsync(ArchivedHistory history, ModelledBucket bucket, string what, string first, SortedDictionary<long, long>? old, int call, BucketFault fault)
    {
        string made = "";
        SortedDictionary<long, long>? restored = null;
        bucket.Arm(call, fault);
        Exception? failure = await Record.ExceptionAsync(async () =>
        {
            if (what == "restore")
                restored = await history.RestoreAsync(first);
            else
                made = (what == "full" ? history.BackUp() : history.Continue()).Name;
        });
        bool isStruck = bucket.HasStruck;
        bucket.Disarm();
        string when = $"{what}, {fault} at call {call}";
        if (failure is not null)
        {
            Assert.True(isStruck && failure is (IOException or BackupException or CorruptionException or InvalidDataException or InvalidOperationException), $"{when}: {failure}");
            if (fault == BucketFault.Killed)
                RemoveWhole(history, first);
            else if (what != "restore")
                AssertNothingLeft(bucket, first, when);
            return "refused";
        }
        if (what == "restore")
        {
            Assert.Equal(old, restored);
            return isStruck ? "right" : "not struck";
        }
        bool isFound = history.Verify(made).Damage.Count > 0;
        Assert.True(isStruck || !isFound, $"{when}: damaged without a reason");
        if (isStruck && !isFound)
            Assert.Equal(history.Moments[^1].Rows, await history.RestoreAsync(made));
        BackupShelf.Delete(history.Through!, $"{Place}/{made}");
        return !isStruck ? "not struck" : isFound ? "found" : "right";
    }

    /// <summary>Who is killed behind the manifest has made a backup (K1).</summary>
    private static void RemoveWhole(ArchivedHistory history, string first)
    {
        foreach (ShelvedBackup whole in BackupShelf.List(history.Through!, Place).Where(backup => backup.Manifest is not null && backup.Name != first))
        {
            Assert.Empty(history.Verify(whole.Name).Damage);
            BackupShelf.Delete(history.Through!, $"{Place}/{whole.Name}");
        }
    }

    private static void AssertNothingLeft(ModelledBucket bucket, string first, string when)
    {
        Assert.True(bucket.Uploads.Count == 0, $"{when}: parts of {string.Join(", ", bucket.Uploads)} are left");
        string[] left = [.. bucket.Keys.Where(key => !key.StartsWith(Prefix + first, StringComparison.Ordinal))];
        Assert.True(left.Length == 0, $"{when}: {string.Join(", ", left)} are left");
    }

    private static async Task<ArchivedHistory> BeginAsync(ModelledBucket bucket)
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync(bucket, LeastPart);
        history.Place = Place;
        return history;
    }

    /// <summary>Values that do not compress well.</summary>
    private static void Put(ArchivedHistory history, int seed)
    {
        var chance = new Random(seed);
        history.Put([.. Enumerable.Range(0, 800).Select(key => ((long)key, chance.NextInt64(1L << 62)))]);
    }
}
