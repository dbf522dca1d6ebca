using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// The home's primary scrubs the cluster's backups, and repairs them from their parity and from the other repositories.
/// No incremental backup continues one that stays damaged.
/// </summary>
internal sealed class BackupsCheck(InstanceContext here, Membership member, SqlInRole sql, Func<long> rate)
    : RepositoryCheck(here, member, rate)
{
    public override string Subject => ScrubResult.Backups;

    public override bool Applies => sql.Writes;

    protected override (string[] Roots, Guid Owner) Place => (Here.Config.BackupDirs, Member.Identity.ClusterUuid);

    protected override List<string> FindDamage(IFileSystem files, BackupProof proof, CancellationToken cancel)
    {
        var remaining = new List<string>();
        foreach (string root in Place.Roots)
        {
            foreach ((string directory, string damage) in new ShelfScrub(files, cancel).FindDamage(root, Place.Owner))
            {
                if (TryRepair(files, root, Path.GetFileName(directory), cancel))
                {
                    Here.Scrubs.FoundDamage(Subject, $"{directory}: {damage}");
                    Here.Scrubs.Repaired(Subject, $"rebuilt {directory} from its copies and parity");
                    continue;
                }

                Store(proof with { Damage = damage }, directory, BackupProof.Verified);
                remaining.Add($"{directory}: {damage}");
            }
        }

        return remaining;
    }

    private bool TryRepair(IFileSystem files, string root, string name, CancellationToken cancel)
    {
        try
        {
            return new BackupCopy(files, [root, .. Place.Roots], root, static _ => { }, cancel).Run(name) is null;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            Here.Scrubs.Failed(Subject, refused.Message);
            return false;
        }
    }
}
