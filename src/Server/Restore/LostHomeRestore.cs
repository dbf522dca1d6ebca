using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// <c>picodata restore --with-directory</c>: the home's backup and the other replicasets' directories become one directory.
/// </summary>
internal sealed class LostHomeRestore(IFileSystem files, RestoreWish wish, Restoration restoration, Action<string, long, long> progress)
{
    /// <summary>Throws <see cref="BackupException"/> if it cannot be done, or if the caller has not accepted the loss.</summary>
    /// <param name="place">Where the files are written.</param>
    /// <param name="directory">The directory that they will be in.</param>
    public async Task<DirectoryOutcome> RunAsync(PointInTimeSearch search, string place, string directory, CancellationToken stop)
    {
        PointInTime point = search.Find(wish.Moment);
        foreach (string survivor in wish.Directories)
        {
            if (InstanceIdentity.Load(files, survivor).ClusterUuid != point.Cluster)
            {
                throw new BackupException(
                    $"{survivor} is not the directory of an instance of cluster {point.Cluster:D}; nothing was changed");
            }
        }

        DirectoryOutcome done;
        using (Salvage salvage = Salvage.Load(files, search, point, wish.Directories, new SalvageRules(), progress, stop))
        {
            string[] leftOut = [.. salvage.LeftOut, .. UnreadOf(point)];
            if (!wish.AcceptsLess)
            {
                throw new BackupException(
                    $"nothing was changed. The restore would use:{Lines(salvage.Origins)}\nIt would leave out:{Lines(leftOut)}\n"
                    + "Add --incomplete to restore what is available, with exit code 3");
            }

            long rows = await restoration.RunAsync(new RestoreOrder(point.Backup, place), salvage, stop);
            string text = $"{directory} holds what is left of cluster {point.Manifest.ClusterName}, {rows} rows:{Lines(salvage.Origins)}";
            (string, string)[] facts = [("role", "begins"), ("origins", string.Join("; ", salvage.Origins))];
            done = new DirectoryOutcome(false, false, text, facts, []) { LeftOut = leftOut };
        }

        await using LocalSql sql = await LocalSql.OpenAsync(await restoration.OpenAsync(place, stop), stop);
        (string[] moved, string[] unknown) = await SequenceAdvance.RunAsync(sql, stop);
        string report = $"\nThese sequences were moved past the values in their columns: {string.Join(", ", moved)}";
        string warning = $"these sequences fill no known column, and may repeat values; check them: {string.Join(", ", unknown)}";
        return done with { Text = done.Text + (moved.Length > 0 ? report : ""), Remarks = unknown.Length > 0 ? [warning] : [] };
    }

    /// <summary>The archives and backups that could not be used.</summary>
    private IEnumerable<string> UnreadOf(PointInTime point) =>
    [
        .. wish.Archives.Where(root => !files.DirectoryExists(root)).Select(root => $"the archive {root}: there is no such directory"),
        .. point.Remarks,
    ];

    private static string Lines(IEnumerable<string> lines) => string.Concat(lines.Select(line => $"\n  {line}"));
}
