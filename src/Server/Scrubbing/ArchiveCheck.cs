using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Each primary scrubs the archives of its own replicaset, and repairs them from each other.</summary>
internal sealed class ArchiveCheck(InstanceContext here, Membership member, LogArchive archive, Func<long> rate)
    : RepositoryCheck(here, member, rate)
{
    public override string Subject => ScrubResult.Archive;

    public override bool Applies => archive.Written is not null;

    protected override (string[] Roots, Guid Owner) Place => archive.Written ?? throw new IOException("this instance is no longer primary");

    protected override List<string> FindDamage(IFileSystem files, BackupProof proof, CancellationToken cancel)
    {
        (string[] roots, Guid owner) = Place;
        var repair = new ArchiveRepair(files, roots, owner, cancel);
        IEnumerable<ArchiveFinding> found = roots.SelectMany(root => new ArchiveScrub(files).FindDamage(Path.Combine(root, $"{owner:D}")));
        return [.. found.Where(finding => !TryRepair(repair, finding)).Select(finding => finding.Text)];
    }

    private bool TryRepair(ArchiveRepair repair, ArchiveFinding finding)
    {
        try
        {
            if (repair.TryRepair(finding))
            {
                Here.Scrubs.FoundDamage(Subject, finding.Text);
                Here.Scrubs.Repaired(Subject, $"rewrote LSN {finding.Start + 1} to {finding.End} in {finding.Run}");
                return true;
            }
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            Here.Scrubs.Failed(Subject, refused.Message);
        }

        return false;
    }
}
