using System.Security.Cryptography;
using System.Text;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>Encrypted backups (docs/reference/backup-format.md): who has the key restores them, nobody else reads them, and no chunk can be moved, doubled or left out.</summary>
public sealed class SealedBackupTests
{
    private const string Path = "/sealed";

    /// <summary>The holder of the new key could not restore the incremental backup.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_key_continues_no_backup_that_is_not_encrypted_for_it(bool wasEncrypted)
    {
        using RSA former = ReaderKeys.Get(), added = ReaderKeys.Get(1);
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.Keys = new BackupKeys { Readers = wasEncrypted ? [former] : [] };
        BackupManifest full = history.BackUp();

        history.Keys = new BackupKeys { Readers = [former, added] };

        string reason = Assert.Throws<InvalidOperationException>(() => history.Continue()).Message;
        Assert.Contains($"{full.Name} is not encrypted for every key", reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_private_key_opens_an_encrypted_chain()
    {
        using var key = ReaderKeys.Get();
        using var second = ReaderKeys.Get(1);
        using var stranger = ReaderKeys.Get(2);
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.Put([.. Enumerable.Range(0, 500).Select(i => ((long)i, (long)i))]);
        history.Keys = new BackupKeys { Readers = [key, second] };
        BackupManifest full = history.BackUp();
        history.Put((1, 11));
        Moment between = history.Moments[^1];
        history.Put((1, 12));
        BackupManifest last = history.Continue();
        foreach (string directory in new[] { full.Name, last.Name }.Select(name => System.IO.Path.Combine(ArchivedHistory.Shelf, name)))
        {
            foreach (FileEntry file in history.Disk.List(directory))
                Assert.Equal(-1, history.Disk.Fetch(System.IO.Path.Combine(directory, file.Name)).AsSpan().IndexOf("t2000"u8));
        }
        history.Keys = BackupKeys.None;
        Assert.Empty(history.Verify(last.Name).Damage);
        Assert.NotNull(history.Verify(last.Name).Unread);
        Assert.Contains("the private key is needed", (await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(last.Name))).Message, StringComparison.Ordinal);
        history.Keys = new BackupKeys { Readers = [stranger] };
        Assert.Contains("does not open it", Assert.Single(history.Verify(full.Name).Damage), StringComparison.Ordinal);
        await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(full.Name));
        history.Keys = new BackupKeys { Readers = [second] };
        Assert.Null(history.Verify(last.Name).Unread);
        Assert.Empty(history.Verify(last.Name).Damage);
        Assert.Equal(history.Moments[^1].Rows, await history.RestoreAsync(last.Name));
        await history.CheckAsync(RecoveryTarget.AtLsn(between.LastLsn), between);
        using ReplayedRows single = new Restoration(new StorageEnvironment(history.Disk), Guid.NewGuid, (_, _, _) => { }) { Keys = history.Keys }
            .LoadTables(history.Find(RecoveryTarget.Newest), [ArchivedHistory.Table], CancellationToken.None);
        using DatabaseImage image = single.OpenImage();
        var rows = new SortedDictionary<long, long>();
        while (image.MoveNext())
        {
            if (image.SpaceId == ArchivedHistory.Table)
            {
                var row = new Picodata.Storage.Files.MsgPackReader(image.Tuple);
                row.ReadArrayHead();
                rows.Add(row.ReadInt64(), row.ReadInt64());
            }
        }

        Assert.Equal(history.Moments[^1].Rows, rows);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(BackupSeal.ChunkBytes - 1)]
    [InlineData(BackupSeal.ChunkBytes)]
    [InlineData(BackupSeal.ChunkBytes + 1)]
    [InlineData(BackupSeal.ChunkBytes * 3)]
    public void What_was_written_is_read_and_nothing_shorter_longer_or_in_another_order(int length)
    {
        const int Chunk = BackupSeal.ChunkBytes + BackupSeal.TagBytes, Head = 16;
        using var key = ReaderKeys.Get();
        byte[] content = new byte[length];
        new Random(length).NextBytes(content);
        var disk = new ModelledDisk();
        disk.CreateDirectory(Path);
        BackupSeal seal = BackupSeal.Draw();
        string path = System.IO.Path.Combine(Path, "content");
        using (var file = new BackupFile(disk.Create(path), seal))
        {
            for (int at = 0; at < length; at += 10_007)
                file.Write(at, content.AsSpan(at, Math.Min(10_007, length - at)));
            BackedFile entry = file.Complete();
            Assert.Equal((disk.Fetch(path).Length, Convert.ToHexStringLower(SHA256.HashData(disk.Fetch(path)))), (entry.Length, entry.Sha256));
        }
        var about = new BackupManifest { Name = "x", Version = "1", Moment = default, ClusterName = "x", ClusterUuid = default, Instance = "x", Replicaset = "x", Encryption = seal.For([key]) };
        disk.Place(System.IO.Path.Combine(Path, BackupManifest.FileName), about.Encode());
        byte[] written = disk.Fetch(path);
        Assert.Equal(content, Read(written));
        List<byte[]> others = [written[..^1], [.. written, 0], [.. written[..^1], (byte)(written[^1] ^ 1)]];
        if (length > BackupSeal.ChunkBytes)
        {
            others.Add(written[..(Head + Chunk)]);
            others.Add([.. written[..Head], .. written[(Head + Chunk)..]]);
            others.Add([.. written[..(Head + Chunk)], .. written[Head..]]);
        }
        if (length == BackupSeal.ChunkBytes * 3)
            others.Add([.. written[..Head], .. written[(Head + Chunk)..(Head + (2 * Chunk))], .. written[Head..(Head + Chunk)], .. written[(Head + (2 * Chunk))..]]);
        Assert.All(others, other => Assert.Throws<CorruptionException>(() => Read(other)));
        disk.Place(System.IO.Path.Combine(Path, "other name"), written);
        Assert.Throws<CorruptionException>(() => ReadAs("other name"));

        byte[] Read(byte[] bytes)
        {
            disk.Place(path, bytes);
            return ReadAs("content");
        }

        byte[] ReadAs(string name)
        {
            using IFile file = new UnsealedFiles(disk, new BackupKeys { Readers = [key] }).OpenRead(System.IO.Path.Combine(Path, name));
            byte[] read = new byte[length + 100];
            return read[..file.Read(0, read)];
        }
    }

    [Fact]
    public void Keys_are_taken_for_what_they_are()
    {
        using var rsa = ReaderKeys.Get();
        using var ecdsa = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string one = rsa.ExportSubjectPublicKeyInfoPem(), both = new StringBuilder(one).Append("\nand another\n").Append(one).ToString();
        Assert.Equal([1, 2], new[] { one, both }.Select(pem => BackupKeys.ReadRecipients(pem, "file").Count));
        Assert.Contains("holds a private key", Assert.Throws<BackupException>(() => BackupKeys.ReadRecipients(rsa.ExportPkcs8PrivateKeyPem(), "file")).Message, StringComparison.Ordinal);
        Assert.Throws<BackupException>(() => BackupKeys.ReadRecipients("", "file"));
        using var weak = RSA.Create(1024);
        Assert.Contains("1024 bits", Assert.Throws<BackupException>(() => BackupKeys.ReadRecipients(weak.ExportSubjectPublicKeyInfoPem(), "file")).Message, StringComparison.Ordinal);
        Assert.Throws<BackupException>(() => BackupKeys.ReadRecipients(ecdsa.ExportSubjectPublicKeyInfoPem(), "file"));
        Assert.Throws<BackupException>(() => BackupKeys.ReadSigner(one, "file"));
        Assert.Throws<BackupException>(() => BackupKeys.ReadReader("no key", "file"));
    }
}
