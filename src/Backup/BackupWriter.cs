using System.Security.Cryptography;
using System.Text;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>An instance that the cluster has, and its configuration when it could be asked.</summary>
public sealed record InstanceConfiguration(BackedInstance Instance, string? Text);

/// <summary>A backup that is to be made.</summary>
/// <param name="Root">Directory in which it gets its own, by its name.</param>
/// <param name="About">All that is not found while writing.</param>
/// <param name="Owner">UUID of the instance that writes.</param>
public sealed record BackupOrder(string Root, BackupManifest About, Guid Owner, IReadOnlyList<InstanceConfiguration> Configurations)
{
    /// <summary>What else belongs to it.</summary>
    public IReadOnlyList<BackedFolder> Folders { get; init; } = [];

    /// <summary>The other replicasets, each of which writes its own rows.</summary>
    public IReadOnlyList<PartSource> Parts { get; init; } = [];

    /// <summary>No incremental backup will continue it, so the logs stay kept from the backup before it.</summary>
    public bool IsCopyOnly { get; init; }

    /// <summary>Who makes it: a copy of a directory keeps the UUID of its instance, and becomes another cluster.</summary>
    internal byte[] MarkText => Encoding.ASCII.GetBytes($"{Owner:D}\n{About.ClusterUuid:D}");
}

/// <summary>Another backup has the name, or is getting it: take the next second.</summary>
public sealed class BackupNameTakenException(string directory) : IOException($"{directory} is taken by another backup");

/// <summary>
/// Writes one backup (docs/internals/backup.md). Nobody waits for it: it reads an image that was opened before.
///
/// K1 A directory is a backup from the moment at which <c>manifest.json</c> has its name; all it names is synced by then.
/// K2 Whatever goes wrong before, also a cancellation, leaves nothing. What a killed process leaves is removed by the next backup of the same instance.
/// K6 A name belongs to one backup, also when several clusters have one shelf: who finds it taken touches nothing there.
/// K5 An incremental backup holds every row of the log between its parent's cut and its own, and the fingerprints of all rows at its own.
/// </summary>
public sealed class BackupWriter(IFileSystem files, Func<Guid> newUuid)
{
    /// <summary>Signs the manifest; null: nobody does.</summary>
    public ECDsa? Signer { get; init; }

    /// <summary>Public keys: backups are encrypted for their owners, and this writer cannot read them. None: nothing is encrypted.</summary>
    public IReadOnlyList<RSA> Recipients { get; init; } = [];

    /// <summary>Of the database whose rows are read; null: the work goes at full speed.</summary>
    public CommitPace? Pace { get; init; }

    /// <summary>Writes a full one.</summary>
    /// <param name="image">Only commits that nobody can take back any more.</param>
    public BackupManifest Write(BackupOrder order, DatabaseImage image, CancellationToken cancel) => Write(order, (directory, seal) =>
    {
        var census = new TableCensus();
        using var parts = new PartCollector(files, order, seal, null, cancel);
        using var file = new BackupFile(files.Create(PathOfSnapshot(directory, image)), seal);
        bool isOneOfSeveral = order.About.IsPartial || order.Parts.Any(part => part.TableIds.Count > 0);
        BackedFile snapshot = new SnapshotCopy(newUuid, order.About.Moment, Pace) { KeepsSharding = isOneOfSeveral }.Write(file, image, census.Add, cancel);
        return parts.AddTo(order.About with { Files = [snapshot], Lsn = image.Lsn, Continues = census.Continues }, census);
    }, cancel);

    /// <summary>Writes one that continues another. Throws <see cref="LogGoneException"/> when the log does not lead from there to the image, which was not read then.</summary>
    /// <param name="image">Only commits that nobody can take back any more.</param>
    public BackupManifest Write(BackupOrder order, LogSince log, DatabaseImage image, CancellationToken cancel) => Write(order, (directory, seal) =>
    {
        BackupManifest parent = log.Parent.Manifest;
        List<BackedFile> logs = log.Write(files, directory, seal, image.Lsn, cancel);
        using var parts = new PartCollector(files, order, seal, parent, cancel);
        BackupManifest made = parts.AddTo(order.About with { Files = logs }, TableCensus.OfRows(image, cancel, Pace));
        if (BackupChain.Read(files, log.Parent.Directory) is not { Problem: null } chain || chain.Links[^1].Manifest.Sha256 != parent.Sha256)
            throw new IOException($"backup {parent.Name}, the parent of this backup, was removed while this backup was being made");
        return made with { Parent = new ParentBackup(parent.Name, parent.Sha256), Lsn = image.Lsn, Continues = parent.Continues };
    }, cancel);

    private BackupManifest Write(BackupOrder order, Func<string, BackupSeal?, BackupManifest> writeRows, CancellationToken cancel)
    {
        string directory = Path.Combine(order.Root, order.About.Name);
        BackupShelf.RemoveLeftovers(files, order);
        Take(order, directory);
        try
        {
            RequireOwn(order, directory);
            files.SyncDirectory(directory);
            BackupSeal? seal = Recipients.Count == 0 ? null : BackupSeal.Draw();
            BackupManifest manifest = writeRows(directory, seal);
            var written = new List<BackedFile>(manifest.Files);
            var instances = new List<BackedInstance>();
            foreach (InstanceConfiguration configuration in order.Configurations)
                instances.Add(WriteConfiguration(directory, configuration, seal, written));
            foreach (BackedFolder folder in order.Folders)
                written.Add(WriteFolder(directory, folder, seal, cancel));
            bool hasParts = manifest.Parts.Count > 0 || manifest.IsPartial;
            manifest = manifest with { Files = written, Instances = instances, Format = hasParts ? BackupManifest.KnownFormat : manifest.Format };
            if (seal is not null)
                written.Add(WriteNew(Path.Combine(directory, BackupManifest.TablesName), manifest.EncodeTables(), seal));
            cancel.ThrowIfCancellationRequested();
            RequireOwn(order, directory);
            BackupManifest stored = seal is null ? manifest
                : manifest with { Tables = [], Omitted = manifest.Omitted?.WithoutNames(), Encryption = seal.For(Recipients) };
            return Complete(directory, stored) with { Tables = manifest.Tables };
        }
        catch (Exception failed) when (failed is not BackupNameTakenException)
        {
            RemoveQuietly(directory);
            throw;
        }
    }

    /// <summary>Clusters that make their backups at the same second want the same name: the directory is whose mark stands in it, and nobody else touches it (K6).</summary>
    private void Take(BackupOrder order, string directory)
    {
        string mark = Path.Combine(directory, BackupManifest.Mark);
        MakeDirectory(order.Root, directory);
        IFile file;
        try
        {
            file = files.Create(mark);
        }
        catch (IOException) when (files.FileExists(mark))
        {
            throw new BackupNameTakenException(directory);
        }
        catch
        {
            RemoveQuietly(directory);
            throw;
        }
        try
        {
            using (file)
            {
                file.Write(0, order.MarkText);
                file.Sync();
            }
        }
        catch
        {
            RemoveQuietly(directory);
            throw;
        }
    }

    /// <summary>In a bucket the last one who puts a mark has it.</summary>
    private void RequireOwn(BackupOrder order, string directory)
    {
        if (!BackupPath.IsInBucket(directory))
            return;
        byte[] found = BackupManifest.ReadWhole(files, Path.Combine(directory, BackupManifest.Mark));
        if (found.AsSpan().SequenceEqual(order.MarkText))
            return;
        throw Guid.TryParse(Encoding.ASCII.GetString(found).Split('\n')[^1], out _) ? new BackupNameTakenException(directory) : new IOException($"{directory}: the object storage returned different data than was written");
    }

    private void MakeDirectory(string root, string directory)
    {
        if (files.DirectoryExists(directory))
            throw new BackupNameTakenException(directory);
        bool isNewRoot = !files.DirectoryExists(root);
        files.CreateDirectory(directory);
        files.SyncDirectory(root);
        if (isNewRoot && BackupPath.Parent(root) is { Length: > 0 } parent)
            files.SyncDirectory(parent);
    }

    private static string PathOfSnapshot(string directory, DatabaseImage image) => Path.Combine(directory, LogFileName.Of(LogFileKind.Snap, image.Clock.Signature));

    private BackedInstance WriteConfiguration(string directory, InstanceConfiguration configuration, BackupSeal? seal, List<BackedFile> written)
    {
        if (configuration.Text is not { } text)
            return configuration.Instance;
        string name = $"{configuration.Instance.Uuid:D}.yaml";
        written.Add(WriteNew(Path.Combine(directory, name), Encoding.UTF8.GetBytes(text), seal));
        return configuration.Instance with { Configuration = name };
    }

    private BackedFile WriteFolder(string directory, BackedFolder folder, BackupSeal? seal, CancellationToken cancel)
    {
        using var file = new BackupFile(files.Create(Path.Combine(directory, folder.Name)), seal);
        file.Expect(folder.Bytes);
        using (var stream = new BackupFileStream(file, cancel))
            folder.Write(stream);
        return file.Complete();
    }

    /// <summary>The manifest is whole and synced before it gets its name, and so are the names of all other files (K1).</summary>
    private BackupManifest Complete(string directory, BackupManifest manifest)
    {
        string name = Path.Combine(directory, BackupManifest.FileName), working = Path.Combine(directory, BackupManifest.InProgress);
        byte[] bytes = manifest.Encode();
        if (Signer is not null)
            WriteNew(Path.Combine(directory, BackupManifest.SignatureName), Signer.SignData(bytes, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence), null);
        WriteNew(BackupPath.IsInBucket(name) ? name : working, bytes, null); // in a bucket nothing is seen before it is whole
        files.SyncDirectory(directory);
        if (!BackupPath.IsInBucket(name))
            files.Rename(working, name);
        files.SyncDirectory(directory);
        files.Delete(Path.Combine(directory, BackupManifest.Mark));
        return BackupManifest.Decode(bytes);
    }

    private BackedFile WriteNew(string path, byte[] bytes, BackupSeal? seal)
    {
        using var file = new BackupFile(files.Create(path), seal);
        file.Write(0, bytes);
        return file.Complete();
    }

    private void RemoveQuietly(string directory)
    {
        try
        {
            BackupShelf.Remove(files, directory);
        }
        catch (IOException)
        {
            // the disk is why the backup failed, or fails now: what is left has no manifest, and goes with the next backup
        }
    }
}
