using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql.SystemViews;

namespace Picodata.Server;

/// <summary>What system tables tell of the backups that there are.</summary>
internal sealed class BackupShelfView(InstanceContext here)
{
    /// <summary>How long a session waits for the disk with the backups, which may hang.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    /// <summary>Rows of <c>_pico_backup</c>. Not from a disk that hangs.</summary>
    public IReadOnlyList<BackupEntry> List()
    {
        Task<IReadOnlyList<BackupEntry>> looking = Task.Run(DescribeBackups);
        try
        {
            return looking.Wait(Limit) ? looking.Result : throw new DbException(SqlStates.IoError, $"the backup directory {here.Config.BackupDir} does not respond");
        }
        catch (AggregateException failed) when (failed.InnerException is IOException or UnauthorizedAccessException)
        {
            throw new DbException(SqlStates.IoError, $"the backup directory {here.Config.BackupDir} cannot be read: {failed.InnerException.Message}", cause: failed.InnerException);
        }
    }

    private static string? WhyPartial(BackupManifest manifest) =>
        manifest.IsPartial ? $"partial: it lacks the rows of replicaset {string.Join(", ", manifest.MissingReplicasets)}" : null;

    private IReadOnlyList<BackupEntry> DescribeBackups()
    {
        IFileSystem reachable = here.Reachable;
        IReadOnlyList<ShelvedBackup> all = BackupShelf.List(reachable, here.Config.BackupDir, passesOver: true);
        Dictionary<string, string> damage = KnownDamage.Unusable(reachable, here.Config.BackupDir, all);
        return [.. all.Select(backup => Describe(reachable, backup, damage.GetValueOrDefault(backup.Name)))];
    }

    private BackupEntry Describe(IFileSystem reachable, ShelvedBackup backup, string? damage)
    {
        BackupProof? proof = BackupProof.Read(reachable, Path.Combine(here.Config.BackupDir, backup.Name));
        return backup.Manifest is not { } manifest
            ? new BackupEntry(backup.Name, null, null, null, null, null, null, null, backup.Problem)
            : new BackupEntry(
                backup.Name, manifest.ClusterName, manifest.Moment, manifest.Parent?.Name,
                manifest.Encryption is null ? manifest.Rows : null, manifest.Bytes, proof?.At, proof?.Seconds,
                damage ?? WhyPartial(manifest));
    }
}
