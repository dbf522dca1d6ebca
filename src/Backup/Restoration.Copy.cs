using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>What a copy of an instance's directory has led to.</summary>
/// <param name="Lsn">Of the newest commit in it.</param>
/// <param name="Time">When that was made; null when the copy's logs do not tell.</param>
/// <param name="Instance">Name of the instance; empty when it belonged to no cluster.</param>
/// <param name="Others">Names of the cluster's other instances.</param>
public sealed record RestoredCopy(long Rows, long Lsn, DateTimeOffset? Time, string Instance, IReadOnlyList<string> Others);

/// <summary>Copies of an instance's directory, made by any tool at any moment, are backups too.</summary>
public sealed partial class Restoration
{
    private const string Opened = "copy";

    /// <summary>True for a directory with an instance's data and without a manifest.</summary>
    public static bool IsCopy(IFileSystem files, string directory) => InstanceData.IsIn(files, directory) && !files.FileExists(Path.Combine(directory, BackupManifest.FileName));

    /// <summary>
    /// Recovers the copy as a start does, in a copy of its own, and lays down what that leads to. Nothing of the original is changed. Throws <see cref="CorruptionException"/> where a start would refuse,
    /// <see cref="BackupException"/> for rows that are not all there.
    /// </summary>
    public async Task<RestoredCopy> RunCopyAsync(RestoreOrder order, CancellationToken cancel)
    {
        InstanceData.Require(Files, order.Backup);
        FileEntry[] entries = [.. Files.List(order.Backup).Where(entry => !entry.IsDirectory && LogFileName.TryParse(entry.Name, out _, out _, out _))];
        Files.CreateDirectory(order.Directory);
        RequireRoom(order.Directory, entries.Sum(entry => entry.Length) * 2);
        string opened = Path.Combine(order.Directory, Opened);
        Files.CreateDirectory(opened);
        long done = 0, total = entries.Sum(entry => entry.Length);
        foreach (FileEntry entry in entries)
        {
            Copy(Path.Combine(order.Backup, entry.Name), Path.Combine(opened, entry.Name), read => progress("copying", done + read, total), cancel);
            done += entry.Length;
        }
        RestoredCopy found;
        IReadOnlyList<BackedTable> tables;
        Database database = await Database.OpenAsync(OptionsOf(opened, WalMode.None), environment with { OnRecoveryProgress = (read, all) => progress("loading", read, all) }, cancel).ConfigureAwait(false);
        await using (database.ConfigureAwait(false))
        {
            found = Describe(database);
            using DatabaseImage image = database.OpenImage();
            tables = LayDown(order, image, database.LogLsn, cancel);
        }
        FileTree.Remove(Files, opened);
        await CompareAsync(order.Directory, tables, hadCookie: false, cancel).ConfigureAwait(false);
        return found with { Rows = tables.Sum(table => table.Rows) };
    }

    private void Copy(string from, string to, Action<long> report, CancellationToken cancel)
    {
        using IFile source = Files.OpenRead(from), target = Files.Create(to);
        byte[] buffer = new byte[1 << 20];
        for (long at = 0; source.Read(at, buffer) is > 0 and var read; report(at += read))
        {
            cancel.ThrowIfCancellationRequested();
            target.Write(at, buffer.AsSpan(0, read));
        }
    }

    /// <summary>Whose directory it was, by the catalog that is applied in it. Refuses it when tables have rows elsewhere.</summary>
    private static RestoredCopy Describe(Database database)
    {
        using DatabaseImage image = database.OpenImage();
        (string name, string replicaset, string? home, IReadOnlyList<string> others) = DirectoryOwner.Read(image, database.InstanceUuid);
        if (replicaset.Length > 0 && home is not null && home != replicaset)
        {
            throw new BackupException($"this copy of {name} lacks the rows of {home}, because {name} is a member of {replicaset}: restore a backup, or a copy of a member of {home} if no sharded table has rows on other replicasets");
        }

        while (image.MoveNext() && image.SpaceId <= SystemSpaces.Schema)
        {
            if (SchemaKeys.SpreadsBeyond(replicaset, image.SpaceId, image.Tuple))
                throw new BackupException(
                    $"sharded tables have rows on replicasets other than {replicaset}, and this copy of {name} lacks them: "
                    + "restore a backup, or start a copy from each replicaset and run `picodata recover --plan`");
        }
        return new RestoredCopy(0, database.LogLsn, database.NewestSharedTime(), name, others);
    }
}
