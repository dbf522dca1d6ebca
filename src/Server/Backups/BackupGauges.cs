using Picodata.Backup;
using Picodata.Core;
using Picodata.Replication;

namespace Picodata.Server;

/// <summary>
/// What monitoring hears of the backups that there are. Only scrapes have the directory read, and seldom. It is read beside them, for it may be far away or hang. Thread-safe.
/// </summary>
internal sealed class BackupGauges(InstanceContext here, Membership member, InstanceRows rows)
{
    /// <summary>How long a scrape waits for a look that it has begun.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan DirectoryInterval = TimeSpan.FromMinutes(1), BucketInterval = TimeSpan.FromMinutes(10);

    private readonly Lock gate = new();
    private Task? looking;
    private long lookedAt;
    private volatile bool isOutdated = true, hasFailed;
    private volatile Shelf? known;

    private sealed record Shelf(int Count, BackupManifest? Newest, BackupManifest? Proved);

    /// <summary>A backup was made: the next scrape looks again.</summary>
    public void Outdate() => isOutdated = true;

    /// <summary>Shows something on the home's primary only, which makes the backups.</summary>
    public void Measure(Scrape scrape)
    {
        if (rows.Data is not { Node.Role: ReplicationRole.Primary, IsStandby: false } || member.CatalogIfOpen is null || !member.IsHome)
        {
            (isOutdated, known) = (true, null);
            return;
        }

        bool hangs = LookIfDue();
        if (known is null && !hasFailed && !hangs)
        {
            return;
        }

        scrape.Set("pico_backup_dir_readable", hasFailed || hangs ? 0 : 1);
        if (known is not { } shelf)
        {
            return;
        }

        DateTimeOffset now = here.Time.GetUtcNow();
        scrape.Set("pico_backups", shelf.Count);
        if (shelf.Newest is { } newest)
        {
            scrape.Set("pico_backup_age_seconds", (now - newest.Moment).TotalSeconds);
            scrape.Set("pico_backup_size_bytes", newest.Bytes);
        }

        if (shelf.Proved is { } proved)
        {
            scrape.Set("pico_backup_proved_age_seconds", (now - proved.Moment).TotalSeconds);
        }
    }

    /// <summary>True when an earlier look has had its time and is not over.</summary>
    private bool LookIfDue()
    {
        Task begun;
        lock (gate)
        {
            TimeSpan age = here.Time.GetElapsedTime(lookedAt);
            if (looking is { IsCompleted: false })
            {
                return age > BackupShelfView.Limit;
            }

            if (!isOutdated && age < (BackupPath.IsInBucket(here.Config.BackupDir) && !hasFailed ? BucketInterval : DirectoryInterval))
            {
                return false;
            }

            (isOutdated, lookedAt) = (false, here.Time.GetTimestamp());
            begun = looking = Task.Run(Look);
        }

        Task.WaitAny([begun], Patience);
        return false;
    }

    private void Look()
    {
        bool isRead = false;
        try
        {
            IFileSystem files = here.Reachable;
            string root = here.Config.BackupDir;
            ShelvedBackup[] own =
            [
                .. KnownDamage.Restorable(files, root, BackupShelf.List(files, root, passesOver: true))
                    .Where(backup => backup.Manifest!.ClusterUuid == member.Identity.ClusterUuid),
            ];
            known = new Shelf(own.Length, own.LastOrDefault()?.Manifest, own.Reverse().FirstOrDefault(backup => BackupProof.Read(files, Path.Combine(root, backup.Name)) is not null)?.Manifest);
            isRead = true;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or BackupException)
        {
            // the metric tells; SELECT from _pico_backup gives the reason
        }
        finally
        {
            hasFailed = !isRead;
        }
    }
}
