using System.Security.Cryptography;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Log;

namespace Picodata.Backup;

/// <summary>The log behind a backup's cut, for the next one that continues it.</summary>
/// <param name="Parent">That backup.</param>
/// <param name="Origin">Whose log it is.</param>
/// <param name="Open">Reads the log from one LSN to another; null when it does not reach back so far.</param>
public sealed record LogSince(BackupLink Parent, ArchiveOrigin Origin, Func<long, long, LogCatchUp?> Open)
{
    /// <summary>
    /// Finds the newest backup of a shelf that an incremental one can continue. Null when there is none, and then why not.
    /// </summary>
    /// <param name="reigns">All reigns of the log, by term: what a backup holds must be a part of it.</param>
    /// <param name="keys">Who signs a backup vouches for all that it continues.</param>
    /// <param name="recipients">The keys that the new backup is encrypted for. Each must open all that it continues.</param>
    public static BackupLink? FindParent(
        IFileSystem files, string shelf, Guid cluster, IReadOnlyList<ReignRow> reigns, BackupKeys keys, IReadOnlyList<RSA> recipients, out string reason)
    {
        reason = $"{shelf} has no backup of this cluster yet";
        if (BackupShelf.Newest(files, shelf, cluster) is not var (directory, newest))
            return null;
        BackupChain chain;
        try
        {
            chain = BackupChain.Read(files, directory, keys);
        }
        catch (InvalidDataException refused)
        {
            reason = $"the previous backup, {newest.Name}, cannot be used as a parent: {refused.Message}";
            return null;
        }
        string? problem = chain.Problem ?? chain.Links.Select(link => Lacks(files, link)).FirstOrDefault(lack => lack is not null)
            ?? KnownDamage.In(files, chain);
        reason = problem is not null ? $"the previous backup, {newest.Name}, is damaged: {problem}"
            : newest.IsMerged ? $"backup {newest.Name} was made while an instance ran a version before 0.3.0, and has no part for each replicaset"
            : newest.IsPartial ? $"backup {newest.Name} is partial"
            : !IsPartOf(reigns, newest.Place) ? $"the log has diverged from backup {newest.Name}, which ends at LSN {newest.Lsn} of term {newest.Term}"
            : chain.Links.FirstOrDefault(link => !recipients.All(key => IsFor(link.Manifest, key))) is { } closed
                ? $"backup {closed.Manifest.Name} is not encrypted for every key of backup_encryption_key"
            : "";
        return reason.Length == 0 ? chain.Links[^1] : null;
    }

    /// <summary>Writes all rows up to an LSN into a backup's directory, as a run of an archive.</summary>
    internal List<BackedFile> Write(IFileSystem files, string directory, BackupSeal? seal, long upTo, CancellationToken cancel) =>
        new LogExcerpt(Origin, Open, Parent.Manifest.Lsn, upTo, $"backup {Parent.Manifest.Name}").Write(files, directory, path => new BackupFile(files.Create(path), seal), cancel);

    private static bool IsFor(BackupManifest backup, RSA key) =>
        backup.Encryption?.Keys.Any(one => one.Recipient == BackupSeal.NameOf(key)) == true;

    /// <summary>A file that is missing or has another length; its bytes are not read.</summary>
    private static string? Lacks(IFileSystem files, BackupLink link)
    {
        Dictionary<string, long> found = files.List(link.Directory).ToDictionary(entry => entry.Name, entry => entry.Length);
        return link.Manifest.Files.FirstOrDefault(file => found.GetValueOrDefault(file.Name, -1) != file.Length) is { } lacking ? $"{link.Manifest.Name}/{lacking.Name} is missing, or has the wrong size" : null;
    }

    /// <summary>X1 and X2 of <see cref="ArchiveIndex"/>, for a log that goes on.</summary>
    internal static bool IsPartOf(IReadOnlyList<ReignRow> reigns, LogPlace place) =>
        reigns.Any(reign => (reign.Term, reign.StartLsn) == (place.Term, place.TermStart)) && !reigns.Any(later => later.Term > place.Term && later.StartLsn <= place.Lsn);
}

/// <summary>The log does not lead from an older backup to a new one: a full one is needed.</summary>
public sealed class LogGoneException(string message) : Exception(message);
