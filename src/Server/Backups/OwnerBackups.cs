using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Sharding;
using Picodata.Sql.Commands;

namespace Picodata.Server;

/// <summary>Makes the backups of BACKUP DATABASE in their owner's directory, and deletes the expired ones.</summary>
internal sealed class OwnerBackups(InstanceContext here, Membership member, BackupMaker maker)
{
    public async ValueTask<BackupAnswer> MakeAsync(Coordinator coordinator, BackupWish wish, BackupOwner owner, CancellationToken cancel)
    {
        var shelves = new OwnerShelves(here.Reachable, here.Config.BackupDir, member.Identity.ClusterUuid);
        BackupAnswer made = await maker.MakeAsync(coordinator, wish with { Root = shelves.DirectoryOf(owner.Id) }, cancel);

        // A cancellation does not stop the deletion, or backups would pile up.
        await Task.Run(() => PruneAsync(shelves, owner, wish.User), CancellationToken.None).WaitAsync(cancel);
        return made;
    }

    private async Task PruneAsync(OwnerShelves shelves, BackupOwner owner, string user)
    {
        try
        {
            shelves.Sync();
            foreach (string backup in shelves.Expired(owner.Keep, owner.UserExists).ToArray())
            {
                await AuditedWork.RunAsync(
                    here.Audit, "backup_delete", user, [("backup", backup)],
                    () => Task.Run(() => BackupShelf.Delete(here.Reachable, backup)));
            }
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or BackupException)
        {
            here.Log.LogWarning("an owner's expired backup stays until the next BACKUP DATABASE: {Reason}", failed.Message);
        }
    }
}
