using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// Damage that a verification has found, recorded in the file <c>NAME.verified</c> beside the backup (<see cref="BackupProof"/>).
///
/// G3 No incremental backup continues a chain in which a link has such a record, until a later check finds that link intact.
/// </summary>
public static class KnownDamage
{
    private const int MaxLength = 2000;

    /// <summary>
    /// Records a check's result beside each link that it found damaged. The links themselves carry the record, so it survives when the
    /// backup that was checked is deleted. A complete check without findings withdraws the records of its whole chain.
    /// </summary>
    public static void Record(IFileSystem files, string backup, BackupCheck check, BackupProof proof)
    {
        string shelf = BackupPath.Parent(Path.TrimEndingDirectorySeparator(backup));
        string findings = string.Join('\n', check.Damage);
        foreach (string link in check.DamagedLinks.Select(name => Path.Combine(shelf, name)).Where(files.DirectoryExists))
        {
            (proof with { Damage = findings[..Math.Min(findings.Length, MaxLength)] }).Write(files, link, BackupProof.Verified);
        }

        if (check.Damage.Count > 0 || check.Unread is not null)
        {
            return;
        }

        foreach (BackupLink link in BackupChain.Read(files, backup).Links.Where(link => Of(files, link.Directory) is not null))
        {
            proof.Write(files, link.Directory, BackupProof.Verified);
        }
    }

    /// <summary>Removes the record of a backup whose files have all been checked or rebuilt.</summary>
    public static void Withdraw(IFileSystem files, string backup)
    {
        if (BackupProof.Read(files, backup, BackupProof.Verified)?.Damage is not null)
        {
            BackupProof.Remove(files, backup, BackupProof.Verified);
        }
    }

    /// <summary>Describes the recorded damage of the first link that has any; null if none has.</summary>
    public static string? In(IFileSystem files, BackupChain chain) =>
        chain.Links.Select(link => Of(files, link.Directory)).FirstOrDefault(damage => damage is not null);

    /// <summary>The backups with recorded damage, and those that continue them. Gives the reason for each name.</summary>
    /// <param name="backups">Oldest first.</param>
    public static Dictionary<string, string> Unusable(IFileSystem files, string shelf, IEnumerable<ShelvedBackup> backups)
    {
        // One listing spares a bucket a request for each backup without a record.
        HashSet<string> present = files.DirectoryExists(shelf) ? [.. files.List(shelf).Select(entry => entry.Name)] : [];
        Dictionary<string, string> reasons = [];
        foreach (ShelvedBackup backup in backups)
        {
            string? own = present.Contains(backup.Name + BackupProof.Verified) ? Of(files, Path.Combine(shelf, backup.Name)) : null;
            if ((own ?? reasons.GetValueOrDefault(backup.Manifest?.Parent?.Name ?? "")) is { } reason)
            {
                reasons[backup.Name] = reason;
            }
        }

        return reasons;
    }

    /// <summary>The backups from which a restore can bring back the whole cluster, as far as anybody knows.</summary>
    /// <param name="backups">Oldest first.</param>
    public static IEnumerable<ShelvedBackup> Restorable(IFileSystem files, string shelf, IReadOnlyList<ShelvedBackup> backups)
    {
        Dictionary<string, string> unusable = Unusable(files, shelf, backups);
        return backups.Where(backup => backup.Manifest is { IsPartial: false } && !unusable.ContainsKey(backup.Name));
    }

    private static string? Of(IFileSystem files, string backup)
    {
        string name = Path.GetFileName(backup);
        try
        {
            return BackupProof.Read(files, backup, BackupProof.Verified) is { Damage: { } damage } check
                && !(BackupProof.Read(files, backup)?.At > check.At)
                ? $"the verification of {name} at {RecoveryTarget.Format(check.At)} found damage: {damage.Split('\n')[0]}"
                : null;
        }
        catch (UnauthorizedAccessException)
        {
            return $"{name}{BackupProof.Verified} may record damage, and this user cannot read it";
        }
    }
}
