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
