using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage.Files;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>Archives that are signed and encrypted (docs/reference/backup-format.md): who writes them cannot read them, and no frame can be changed, left out, moved, or come from elsewhere.</summary>
public sealed class SealedArchiveTests : IDisposable
{
    private readonly ECDsa signer = ECDsa.Create(ECCurve.NamedCurves.nistP256), otherSigner = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly RSA reader = ReaderKeys.Get(), second = ReaderKeys.Get(1);

    public void Dispose() => Array.ForEach<IDisposable>([signer, otherSigner, reader, second], key => key.Dispose());

    [Fact]
    public async Task Every_moment_comes_back_with_the_key_and_without_it_only_the_window_is_known()
    {
        await using ArchivedHistory history = await BeginAsync(new BackupKeys { Signers = [signer], Readers = [reader, second] });
        foreach (string log in Logs(history))
            Assert.True(history.Disk.Fetch(log).AsSpan().IndexOf("t2000"u8) < 0 && history.Disk.Fetch(log).AsSpan().IndexOf("XLOG"u8) == 0, log);
        IReadOnlyList<RecoveryStretch> blind = RecoveryWindow.Of(history.Disk, ArchivedHistory.Shelf, [history.Archive], ArchivedHistory.Cluster);
        Assert.Equal((history.Moments[^1].LastLsn, history.Moments[^1].Time), (blind[^1].ToLsn, blind[^1].To!.Value));
        Assert.Equal(blind, RecoveryWindow.Of(history.Disk, ArchivedHistory.Shelf, [history.Archive], ArchivedHistory.Cluster, history.Keys));

        history.Keys = new BackupKeys { Signers = [signer], Readers = [second] };
        foreach (Moment moment in history.Moments.Where(moment => moment.FirstLsn > blind[0].FromLsn))
            await history.CheckAsync(RecoveryTarget.AtLsn(moment.LastLsn), moment);
        await history.CheckAsync(RecoveryTarget.At("named"), history.Moments.Single(moment => moment.Name is not null));
        Assert.Contains(Changes().Read(), change => change.Text == "DROP table 2000");
        history.Keys = new BackupKeys { Signers = [otherSigner], Readers = [second] };
        Assert.Contains("is not a valid signature", Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.Newest)).Message, StringComparison.Ordinal);
        history.Keys = BackupKeys.None;
        ArchivedChanges nothing = Changes();
        Assert.Empty(nothing.Read());
        Assert.Contains("the private key is needed", nothing.Damage[0], StringComparison.Ordinal);

        ArchivedChanges Changes() => new(history.Disk, BackupShelf.List(history.Disk, ArchivedHistory.Shelf)[0].Manifest!, [history.Archive], history.Keys);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_changed_byte_is_found_wherever_it_is(bool isEncrypted)
    {
        await using ArchivedHistory history = await BeginAsync(new BackupKeys { Signers = [signer], Readers = isEncrypted ? [reader] : [] });
        history.EndRun(cleanly: true);
        var random = new Random(1);
        foreach (string log in Logs(history)[..^1]) // the last has no rows
        {
            byte[] whole = history.Disk.Fetch(log);
            int end = whole.AsSpan().LastIndexOf(SealedLogFrame.Magic);
            for (int i = 0; i < 40; i++)
            {
                byte[] changed = [.. whole];
                changed[random.Next(end)] ^= (byte)(1 << random.Next(8));
                history.Disk.Place(log, changed);
                AssertFound(history);
            }
            // behind the last row there is only the mark of the log's end
            history.Disk.Place(log, [.. whole[..^1], (byte)(whole[^1] ^ 1)]);
            await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
            history.Disk.Place(log, whole);
        }
        Assert.Empty(history.Find(RecoveryTarget.Newest).Remarks);
    }

    [Fact]
    public async Task A_frame_that_is_missing_or_moved_and_a_log_of_elsewhere_are_found()
    {
        await using ArchivedHistory history = await BeginAsync(new BackupKeys { Signers = [signer], Readers = [reader] });
        await using ArchivedHistory stranger = await BeginAsync(new BackupKeys { Signers = [otherSigner], Readers = [reader] });
        history.EndRun(cleanly: true);
        stranger.EndRun(cleanly: true);
        string log = Logs(history).MaxBy(path => history.Disk.Fetch(path).Length)!;
        byte[] whole = history.Disk.Fetch(log);
        int[] frames = [.. Enumerable.Range(0, whole.Length - 8).Where(at => whole.AsSpan(at).StartsWith(SealedLogFrame.Magic))];
        Assert.True(frames.Length > 4);
        byte[] first = whole[frames[1]..frames[2]], next = whole[frames[2]..frames[3]], rest = whole[frames[3]..];
        foreach (byte[] other in new byte[][]
        {
            [.. whole[..frames[1]], .. next, .. rest], [.. whole[..frames[1]], .. first, .. rest], [.. whole[..frames[1]], .. next, .. first, .. rest], [.. whole[..frames[2]], .. first, .. next, .. rest],
            [.. whole[..frames[0]], .. whole[frames[1]..]], whole[..frames[0]], whole[..frames[3]], stranger.Disk.Fetch(log),
        })
        {
            history.Disk.Place(log, other);
            AssertFound(history);
        }

        // a log of the same writer under another name, and one that nobody has signed
        history.Disk.Place(log, history.Disk.Fetch(Logs(history).First(path => path != log)));
        AssertFound(history);
        history.Disk.Delete(log);
        BackupKeys keys = history.Keys;
        (history.Archive, history.Keys) = ("/clear", BackupKeys.None);
        history.Ship();
        history.Keys = keys;
        Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtLsn(history.Moments[^1].LastLsn), "/archive", "/clear"));
        Assert.Contains(history.Find(RecoveryTarget.Newest, "/archive", "/clear").Remarks, remark => remark.Contains("NOT_SIGNED", StringComparison.Ordinal));
    }

    /// <summary>Wherever the log is believed to end, what leads there is true, and what is missing is told.</summary>
    private static void AssertFound(ArchivedHistory history)
    {
        Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtLsn(history.Moments[^1].LastLsn)));
        PointInTime newest = history.Find(RecoveryTarget.Newest);
        Assert.NotEmpty(newest.Remarks);
        Assert.Contains(history.Moments, moment => moment.LastLsn == newest.Place.Lsn);
    }

    private static async Task<ArchivedHistory> BeginAsync(BackupKeys keys)
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Keys = keys;
        history.Create();
        history.Put((1, 10), (2, 20));
        history.BackUp();
        for (int i = 0; i < 12; i++)
        {
            history.Put((i, i * 100));
            history.Ship(fileBytes: 6_000);
            if (i == 7)
                history.Name("named");
        }
        history.Drop();
        history.Create();
        history.Ship();
        return history;
    }

    private static string[] Logs(ArchivedHistory history)
    {
        string cluster = Path.Combine("/archive", ArchivedHistory.Cluster.ToString("D"));
        return [.. history.Disk.List(cluster).SelectMany(run => history.Disk.List(Path.Combine(cluster, run.Name)).Select(log => Path.Combine(cluster, run.Name, log.Name)))];
    }
}
