using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Scrubs backups or an archive. The result is stored beside them, so that a restart or a failover does not read everything again.
/// </summary>
/// <param name="rate">Gives the limit in bytes a second.</param>
internal abstract class RepositoryCheck(InstanceContext here, Membership member, Func<long> rate) : IScrubCheck
{
    private const string Ending = ".scrubbed";
    private const int FindingsShown = 5;

    public abstract string Subject { get; }

    public abstract bool Applies { get; }

    /// <summary>The directory that is checked, and the UUID that names the stored result in it.</summary>
    protected abstract (string Root, Guid Owner) Place { get; }

    /// <summary>A mounted disk may hang. A stop then leaves the thread behind.</summary>
    public async Task<DateTimeOffset?> RunAsync(DateTimeOffset recentEnough, CancellationToken cancel) => await Task.Factory
        .StartNew(() => Run(recentEnough, cancel), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancel);

    /// <param name="proof">Says who checks, and when the check began.</param>
    protected abstract List<string> FindDamage(IFileSystem files, BackupProof proof, CancellationToken cancel);

    /// <summary>A repository may be read-only or full. The finding counts all the same.</summary>
    protected void Store(BackupProof proof, string path, string ending)
    {
        try
        {
            proof.Write(here.Reachable, path, ending);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            here.Log.LogWarning("the result of scrubbing could not be saved in {Path}: {Reason}", path + ending, refused.Message);
        }
    }

    private DateTimeOffset? Run(DateTimeOffset recentEnough, CancellationToken cancel)
    {
        var files = new RateLimitedFiles(here.Config.Buckets.Files(cancel), new ByteRate(rate(), here.Time, cancel));
        string stored = Path.Combine(Place.Root, $"{Place.Owner:D}");
        if (!files.DirectoryExists(Place.Root))
        {
            here.Scrubs.Forget(Subject);
            return null;
        }

        DateTimeOffset began = here.Time.GetUtcNow();
        if (BackupProof.Read(files, stored, Ending) is not { Damage: null } proof || proof.At <= recentEnough || proof.At > began)
        {
            proof = new BackupProof(began, 0, member.Self.Name);
            List<string> damage = FindDamage(files, proof, cancel);
            string more = damage.Count > FindingsShown ? $"; and {damage.Count - FindingsShown} more" : "";
            proof = proof with
            {
                Seconds = Math.Round((here.Time.GetUtcNow() - began).TotalSeconds, 1),
                Damage = damage.Count == 0 ? null : string.Join("; ", damage.Take(FindingsShown)) + more,
            };
            Store(proof, stored, Ending);
        }

        if (proof.Damage is null)
        {
            here.Scrubs.FoundWhole(Subject, proof.At);
        }
        else
        {
            here.Scrubs.FoundDamage(Subject, proof.Damage);
        }

        return proof.At;
    }
}

/// <summary>The home's primary scrubs the cluster's backups. No incremental backup continues one that it finds damaged.</summary>
internal sealed class BackupsCheck(InstanceContext here, Membership member, SqlInRole sql, Func<long> rate)
    : RepositoryCheck(here, member, rate)
{
    private readonly Membership member = member;
    private readonly string root = here.Config.BackupDir;

    public override string Subject => ScrubResult.Backups;

    public override bool Applies => member.IsHome && sql.IsOpen;

    protected override (string Root, Guid Owner) Place => (root, member.Identity.ClusterUuid);

    protected override List<string> FindDamage(IFileSystem files, BackupProof proof, CancellationToken cancel)
    {
        List<(string Directory, string Damage)> damaged = new ShelfScrub(files, cancel).FindDamage(Place.Root, Place.Owner);
        damaged.ForEach(backup => Store(proof with { Damage = backup.Damage }, backup.Directory, BackupProof.Verified));
        return damaged.ConvertAll(backup => $"{backup.Directory}: {backup.Damage}");
    }
}

/// <summary>Each primary scrubs the archive of its own replicaset.</summary>
internal sealed class ArchiveCheck(InstanceContext here, Membership member, LogArchive archive, Func<long> rate)
    : RepositoryCheck(here, member, rate)
{
    public override string Subject => ScrubResult.Archive;

    public override bool Applies => archive.Written is not null;

    protected override (string Root, Guid Owner) Place => archive.Written ?? throw new IOException("this instance is no longer primary");

    protected override List<string> FindDamage(IFileSystem files, BackupProof proof, CancellationToken cancel) =>
        new ArchiveScrub(files).FindDamage(Path.Combine(Place.Root, $"{Place.Owner:D}"));
}
