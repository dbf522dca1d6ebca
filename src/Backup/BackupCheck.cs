using System.Globalization;
using System.Security.Cryptography;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Verifies a backup and all that it is built on, without a server: reads every byte of every file, and every row. Changes nothing.
///
/// L1 Without damage, restoring gives exactly the rows that the manifest counts. For an incremental backup that is proved by doing it, in memory: it needs as much as the rows do.
/// L2 Each finding names its file, and what is wrong with it; where other backups need what is damaged, these are named.
/// </summary>
public sealed class BackupCheck
{
    private readonly List<string> damage = [], strangers = [];
    private readonly HashSet<string> damagedLinks = [];
    private readonly IFileSystem files;
    private readonly string directory;
    private readonly BackupKeys keys;
    private readonly Action<long, long> progress;
    private readonly CancellationToken cancel;

    private BackupCheck(IFileSystem files, string directory, BackupKeys keys, Action<long, long> progress, CancellationToken cancel)
    {
        this.files = files;
        this.directory = Path.TrimEndingDirectorySeparator(directory); // shells complete names with one, and the name matters
        this.keys = keys;
        this.progress = progress;
        this.cancel = cancel;
    }

    private enum Depth { Bytes, StoredRows, ReplayedRows }

    /// <summary>Null when not even that can be read.</summary>
    public BackupManifest? Manifest { get; private set; }

    /// <summary>What is wrong, one finding a line; nothing when the backup is as it was written.</summary>
    public IReadOnlyList<string> Damage => damage;

    /// <summary>Names of the backups in the chain whose own files are damaged. A missing key or signature damages none.</summary>
    public IReadOnlyCollection<string> DamagedLinks => damagedLinks;

    /// <summary>What stands in the backup's directory, does not belong there, and does no harm, one finding a line.</summary>
    public IReadOnlyList<string> Strangers => strangers;

    /// <summary>Why the rows were not looked at, but every byte was; null when they were.</summary>
    public string? Unread { get; private set; }

    /// <summary>Names of other backups beside it that cannot be restored either, because they continue what is damaged.</summary>
    public IReadOnlyList<string> Affected { get; private set; } = [];

    /// <param name="progress">Bytes done and bytes to do; files are read twice, as bytes and as rows.</param>
    /// <param name="replays">False: the rows of an incremental backup are not made; whoever makes them anyway compares them himself.</param>
    public static BackupCheck Run(IFileSystem files, string directory, Action<long, long> progress, CancellationToken cancel, bool replays = true, BackupKeys? keys = null) =>
        new BackupCheck(files, directory, keys ?? BackupKeys.None, progress, cancel).Run(replays ? Depth.ReplayedRows : Depth.StoredRows);

    /// <summary>Checks every byte and no row. For a caller that reads all rows anyway, and compares them with the manifest.</summary>
    internal static BackupCheck RunOnBytes(IFileSystem files, string directory, Action<long, long> progress, BackupKeys keys, CancellationToken cancel) =>
        new BackupCheck(files, directory, keys, progress, cancel).Run(Depth.Bytes);

    /// <summary>What tells the rows of two censuses apart; nothing when they are the same.</summary>
    internal static IEnumerable<string> Differences(IEnumerable<BackedTable> wanted, IEnumerable<BackedTable> found)
    {
        Dictionary<uint, BackedTable> left = found.ToDictionary(table => table.Id);
        foreach (BackedTable table in wanted)
        {
            if (!left.Remove(table.Id, out BackedTable? other))
                yield return $"table {table.Name}: all {table.Rows} rows are missing";
            else if (other != table)
                yield return $"table {table.Name}: {other.Rows} rows with fingerprint {other.Fingerprint} instead of {table.Rows} with {table.Fingerprint}";
        }
        foreach (BackedTable table in left.Values)
            yield return $"table {table.Name}: {table.Rows} rows that should not be there";
    }

    private BackupCheck Run(Depth depth)
    {
        if (BackupSource.WhyNone(files, directory) is { } reason)
            damage.Add(reason);
        else
            CheckChain(depth);
        return this;
    }

    private void CheckChain(Depth depth)
    {
        BackupChain chain;
        try
        {
            chain = BackupChain.Read(files, directory, keys);
        }
        catch (InvalidDataException unreadable)
        {
            damage.Add(unreadable.Message);
            FindAffected();
            return;
        }
        Manifest = chain.Links[^1].Manifest;
        if (Path.GetFileName(directory) is var name && BackupName.IsName(name) && name != Manifest.Name)
            damage.Add($"{BackupManifest.FileName}: it belongs to backup {Manifest.Name}, not to {name}");
        long done = 0, total = chain.Links.Sum(link => link.Manifest.Bytes) * (depth == Depth.Bytes ? 1 : 2);
        foreach (BackupLink link in chain.Links)
        {
            CheckFiles(link, done, total);
            done += link.Manifest.Bytes;
        }
        if (chain.Problem is not null)
        {
            damage.Add(chain.Problem);
            damagedLinks.Add(chain.Links[0].Manifest.Parent!.Name);
        }
        Unread = chain.Links.Select(link => keys.Refusal(link.Manifest)).FirstOrDefault(refusal => refusal is not null);
        if (Unread is not null && keys.Readers.Count > 0)
            damage.Add(Unread);
        int findings = damage.Count;
        if (Unread is null && (depth > Depth.Bytes || damage.Count > 0) && Manifest.Parent is null && Manifest.Files.Count(BackupLink.IsSnapshot) == 1)
            CheckRows(chain.Links[0], done, total);
        else if (Unread is null && damage.Count == 0 && depth == Depth.ReplayedRows)
            CheckReplayedRows(chain, done, total);
        if (damage.Count > findings)
            damagedLinks.Add(Path.GetFileName(directory));
        if (damage.Count > 0)
            FindAffected();
    }

    /// <summary>A backup's finding; those that are not the one that was asked for are named.</summary>
    private void Add(BackupLink link, string finding)
    {
        damage.Add(link.Directory == directory ? finding : $"{Path.GetFileName(link.Directory)}/{finding}");
        damagedLinks.Add(Path.GetFileName(link.Directory));
    }

    private void FindAffected()
    {
        string own = Path.GetFileName(directory);
        Affected = [.. BackupShelf.BuiltOn(files, BackupPath.Parent(directory), [own, .. damagedLinks]).Where(name => name != own)];
    }

    private void CheckFiles(BackupLink link, long before, long total)
    {
        HashSet<string> names = [BackupManifest.FileName, BackupManifest.SignatureName, BackupManifest.Mark, .. link.Manifest.Files.Select(file => file.Name)];
        foreach (string stranger in files.List(link.Directory).Select(entry => entry.Name).Where(name => !names.Contains(name)))
        {
            // logs and snapshots are read by their names; systems and tools leave other files wherever they look
            if (LogFileName.TryParse(stranger, out _, out _, out _) || stranger.EndsWith(".snap", StringComparison.Ordinal) || stranger.EndsWith(".xlog", StringComparison.Ordinal))
                Add(link, $"{stranger}: it is not part of the backup: remove it");
            else
                strangers.Add($"{Path.Combine(link.Directory, stranger)}: it is not part of the backup, and may be removed");
        }
        foreach (BackedFile file in link.Manifest.Files)
        {
            CheckBytes(link, file, before, total);
            before += file.Length;
        }
        int snapshots = link.Manifest.Files.Count(BackupLink.IsSnapshot);
        if (snapshots != (link.Manifest.Parent is null ? 1 : 0))
            Add(link, $"{BackupManifest.FileName}: it names {snapshots} snapshots");
    }

    private void CheckBytes(BackupLink link, BackedFile file, long before, long total)
    {
        if (FindDamage(files, link.Directory, file, done => progress(before + done, total), cancel) is { } finding)
            Add(link, finding);
    }

    /// <summary>How a file differs from its entry in the manifest; null when it does not.</summary>
    internal static string? FindDamage(IFileSystem files, string backup, BackedFile file, Action<long> progress, CancellationToken cancel)
    {
        string path = Path.Combine(backup, file.Name);
        if (!files.FileExists(path))
            return $"{file.Name}: it is missing";
        long length;
        string found;
        try
        {
            (length, found) = Sum(files, path, progress, cancel);
        }
        catch (BadSectorException unreadable)
        {
            return $"{file.Name}: {unreadable.Message}";
        }
        return length != file.Length ? $"{file.Name}: {length} bytes instead of {file.Length}"
            : found != file.Sha256 ? $"{file.Name}: its contents have changed since it was written (SHA-256 {found} instead of {file.Sha256})"
            : null;
    }

    /// <summary>Length and SHA-256 of what is in a file.</summary>
    internal static (long Length, string Sha256) Sum(IFileSystem files, string path, Action<long> progress, CancellationToken cancel)
    {
        using IFile file = files.OpenRead(path);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        long length = BackedBytes.Read(file, (bytes, done) =>
        {
            hash.AppendData(bytes.Span);
            progress(done);
        }, cancel);
        return (length, Convert.ToHexStringLower(hash.GetCurrentHash()));
    }

    private void CheckRows(BackupLink link, long before, long total)
    {
        string path = link.SnapshotPath;
        if (!files.FileExists(path) || (link.Manifest.Parts.Count > 0 && damage.Count > 0))
            return;
        var census = new TableCensus();
        try
        {
            SnapshotRows.Read(new UnsealedFiles(files, keys), link, census.Add, (done, _) => progress(before + done, total), cancel);
            damage.AddRange(Differences(Manifest!.Tables, census.Tables()).Select(difference => $"{Path.GetFileName(path)}: {difference}"));
        }
        catch (CorruptionException found)
        {
            damage.Add(Describe(found));
        }
        catch (ArgumentException unknown)
        {
            damage.Add(unknown.Message);
        }
    }

    private void CheckReplayedRows(BackupChain chain, long before, long total)
    {
        try
        {
            BackupRows.Prove(new ReplayContext(new UnsealedFiles(files, keys), (_, done, all) => progress(before + (before * done / Math.Max(1, all)), total), cancel), chain);
        }
        catch (RowsDifferException other)
        {
            damage.AddRange(other.Differences.Select(difference => $"{BackupManifest.FileName}: {difference}"));
        }
        catch (CorruptionException found)
        {
            damage.Add(Describe(found));
        }
    }

    /// <summary>What a reader found, without what it advises for an instance's own files.</summary>
    internal static string Describe(CorruptionException found) => string.Create(
        CultureInfo.InvariantCulture, $"{Path.GetFileName(found.File)}: {found.Kind}{(found.Offset < 0 ? "" : $" at offset {found.Offset}")}: {found.Found} instead of {found.Expected}. Use another copy of the backup, or another backup");
}
