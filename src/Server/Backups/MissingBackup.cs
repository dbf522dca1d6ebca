using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;

namespace Picodata.Server;

/// <summary>
/// A cluster that was restored, or begun on a copy, is another one than before: older backups lead to nothing that it does. Whether it has one of its own is known where backups are made, on the home's primary.
/// </summary>
internal sealed class MissingBackup(InstanceContext here, Membership member, InstanceRows rows)
{
    /// <summary>Asked of the home's primary: what <c>picodata status</c> is to tell, or nothing.</summary>
    public const string Procedure = ".proc_missing_backup";

    private Task<bool> looking = Task.FromResult(false);

    /// <summary>The clusters that this one goes on from; none when it began with nothing. On the home's primary.</summary>
    public IReadOnlyList<FormerCluster> Former => rows.Data is { } path ? FormerCluster.Of(path.Database) : [];

    /// <summary>A line for people, or an empty text; also when the disk with the backups does not answer soon.</summary>
    public async Task<string> DescribeAsync(CancellationToken cancel)
    {
        if (!member.IsHome || rows.Data is not { Node.Role: ReplicationRole.Primary, IsStandby: false } || Former is not [var former, ..])
        {
            return "";
        }

        if (looking.IsCompleted && !(looking.IsCompletedSuccessfully && looking.Result))
        {
            looking = Task.Run(HasBackup, CancellationToken.None);
        }

        try
        {
            return await looking.WaitAsync(PeerLooks.Limit / 2, here.Time, cancel)
                ? ""
                : $"\n NO BACKUP YET: this cluster was created from cluster {former.ClusterUuid:D}"
                    + (former.Until is { } until ? $" at {RecoveryTarget.Format(until)}, and its data can be older" : "")
                    + ". Backups of that cluster do not cover new changes: run BACKUP\n";
        }
        catch (Exception unknown) when (unknown is TimeoutException or IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private bool HasBackup() => BackupShelf.Newest(here.Reachable, here.Config.BackupDir, member.Identity.ClusterUuid) is not null;
}
