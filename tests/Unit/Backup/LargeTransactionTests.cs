using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Harness;
using Picodata.Storage.Files;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>A large transaction goes from the log to the archive and to an incremental backup without copies, and is restored.</summary>
[Trait("speed", "slow")]
public sealed class LargeTransactionTests
{
    private const int Rows = 40, RowBytes = 900_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_is_restored_whole_or_not_at_all(bool isSealed)
    {
        using ECDsa signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using RSA reader = ReaderKeys.Get();
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Keys = isSealed ? new BackupKeys { Signers = [signer], Readers = [reader] } : BackupKeys.None;
        history.Create();
        history.BackUp();
        history.Put((100, 100));
        WriteLarge(history);
        history.Put((101, 101));
        history.Ship();
        history.EndRun();
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);

        // The archiver crashed in the middle of the large block. Its successor writes the transaction again.
        string cluster = Path.Combine(history.Archive, history.Uuid.ToString());
        string run = Path.Combine(cluster, history.Disk.List(cluster).Single().Name);
        string log = Path.Combine(run, history.Disk.List(run).MaxBy(file => file.Length).Name);
        history.Disk.Place(log, history.Disk.Fetch(log)[..(Rows / 2 * RowBytes)]);
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^3]);
        history.Ship();
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);

        Assert.Equal(history.Moments[^1].Rows, await history.RestoreAsync(history.Continue().Name));
    }

    [Fact]
    public async Task It_is_read_from_the_log_into_one_buffer()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        WriteLarge(history);
        GC.Collect(); // The history has read the commit too, and the next reader would share that buffer.
        using var log = history.Database.OpenCatchUp(history.Moments[^3].LastLsn)!;

        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.True(log.TryRead(int.MaxValue, out _));
        Assert.Equal(history.Moments[^2].LastLsn, log.LastLsn);
        Assert.True(log.TryRead(int.MaxValue, out ReadOnlyMemory<byte> rows));
        Assert.Equal(history.Moments[^1].LastLsn, log.LastLsn);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, rows.Length, rows.Length * 5L / 4);
    }

    private static void WriteLarge(ArchivedHistory history) => history.Change(
        transaction =>
        {
            transaction.BeginStatement();
            var row = new MsgPackWriter();
            for (int key = 0; key < Rows; key++, row.Clear())
            {
                row.WriteArrayHead(3);
                row.WriteInt64(key);
                row.WriteInt64(key);
                row.WriteBinary(new byte[RowBytes]);
                transaction.Insert(ArchivedHistory.Table, row.ToArray());
            }

            transaction.EndStatement();
        },
        model => Enumerable.Range(0, Rows).ToList().ForEach(key => model![key] = key));
}
