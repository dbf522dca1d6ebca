using System.Security.Cryptography;
using Picodata.Backup;
using Xunit;

namespace Picodata.Unit.Backup;

public sealed class KnownDamageTests
{
    [Fact]
    public async Task A_damaged_chain_is_not_continued_even_after_the_verified_backup_is_deleted()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest full = history.BackUp(), incremental = history.Continue();
        FlipBit(history, full);
        Verify(history, incremental);
        BackupShelf.Delete(history.Disk, Path.Combine(ArchivedHistory.Shelf, incremental.Name));

        string reason = Assert.Throws<InvalidOperationException>(() => history.Continue()).Message;
        Assert.Contains($"the verification of {full.Name}", reason, StringComparison.Ordinal);
        BackupManifest next = history.BackUp();
        Assert.Equal(next.Name, history.Continue().Parent!.Name);
    }

    [Fact]
    public async Task A_repaired_chain_is_continued_after_a_clean_verification()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest full = history.BackUp(), incremental = history.Continue();
        FlipBit(history, full);
        Verify(history, full);
        FlipBit(history, full);
        Assert.Throws<InvalidOperationException>(() => history.Continue());
        Verify(history, incremental);
        Assert.Equal(incremental.Name, history.Continue().Parent!.Name);
    }

    [Fact]
    public async Task A_verification_with_the_wrong_key_records_no_damage()
    {
        using var stranger = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest full = history.BackUp();
        history.Keys = new BackupKeys { Signers = [stranger] };
        Assert.NotEmpty(Verify(history, full).Damage);
        history.Keys = BackupKeys.None;
        Assert.Equal(full.Name, history.Continue().Parent!.Name);
    }

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(2, 0, false)]
    public async Task A_damaged_backup_does_not_take_the_place_of_an_intact_one(int count, int months, bool isFirstDamaged)
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest[] all = [history.BackUp(), history.BackUp(), history.BackUp()];
        (BackupManifest damaged, BackupManifest intact) = isFirstDamaged ? (all[0], all[1]) : (all[2], all[0]);
        FlipBit(history, damaged);
        Verify(history, damaged);

        new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None).Run(ArchivedHistory.Shelf, new(count, Months: months), []);

        Assert.Contains(intact.Name, BackupShelf.Names(history.Disk, ArchivedHistory.Shelf));
    }

    [Fact]
    public async Task A_damaged_backup_stays_while_nothing_replaces_it_but_opens_no_window()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest damaged = history.BackUp();
        history.Put((1, 11));
        BackupManifest intact = history.BackUp();
        history.Ship();
        FlipBit(history, damaged);
        Verify(history, damaged);

        new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None).Run(ArchivedHistory.Shelf, new(3), []);

        Assert.Equal([damaged.Name, intact.Name], BackupShelf.Names(history.Disk, ArchivedHistory.Shelf));
        Assert.Equal(
            intact.Name, RecoveryWindow.Of(history.Disk, ArchivedHistory.Shelf, [history.Archive], ArchivedHistory.Cluster)[0].Backup);
    }

    [Fact]
    public async Task A_repair_withdraws_the_record()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        BackupManifest full = history.BackUp();
        string? Copy(string[] from, string to) => new BackupCopy(history.Disk, from, to, _ => { }, CancellationToken.None).Run(full.Name);
        Assert.Null(Copy([ArchivedHistory.Shelf], "/second"));
        FlipBit(history, full);
        Verify(history, full);

        Assert.Null(Copy([ArchivedHistory.Shelf, "/second"], ArchivedHistory.Shelf));

        Assert.Equal(full.Name, history.Continue().Parent!.Name);
    }

    private static BackupCheck Verify(ArchivedHistory history, BackupManifest backup)
    {
        BackupCheck check = history.Verify(backup.Name);
        var proof = new BackupProof(history.Clock.GetUtcNow(), 0, "test");
        KnownDamage.Record(history.Disk, Path.Combine(ArchivedHistory.Shelf, backup.Name), check, proof);
        return check;
    }

    private static void FlipBit(ArchivedHistory history, BackupManifest backup)
    {
        string path = Path.Combine(ArchivedHistory.Shelf, backup.Name, backup.Files[0].Name);
        byte[] bytes = history.Disk.Fetch(path);
        bytes[^150] ^= 1;
        history.Disk.Place(path, bytes);
    }
}
