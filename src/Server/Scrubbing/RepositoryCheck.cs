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

    protected InstanceContext Here => here;

    protected Membership Member => member;

    /// <summary>The directories that are checked, and the UUID that names the stored result in the first.</summary>
    protected abstract (string[] Roots, Guid Owner) Place { get; }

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
        IFileSystem files = here.ReachableAt(rate(), cancel);
        string stored = Path.Combine(Place.Roots[0], $"{Place.Owner:D}");
        if (!Place.Roots.Any(files.DirectoryExists))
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
