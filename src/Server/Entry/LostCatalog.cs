using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// A directory whose instance is a member of a cluster, and that lacks the cluster's catalog: its logs were deleted, or not copied with the rest. The others know the catalog still; with it the instance comes back as any
/// other whose rows may be old.
/// </summary>
internal sealed class LostCatalog(InstanceContext here, Membership member, PeerLooks peers)
{
    /// <summary>The refusal behind the time limit, which follows it.</summary>
    public const string NoAnswer = $"{Remedy}. No instance with the catalog has answered";

    /// <summary>The log and <c>picodata recover</c> tell it during the wait.</summary>
    private const string Remedy = "this directory has lost its logs, and the cluster's catalog with them: start another member first, or restore a backup if none is left";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), WordsInterval = TimeSpan.FromSeconds(10);

    /// <summary>Waits for somebody who knows the catalog, and takes it into the database. The rows count as old from then on.</summary>
    public async Task<CatalogImage> TakeAsync(InstanceIdentity directory, Database database, AppliedCatalog applied, CancellationToken stop)
    {
        here.Log.LogWarning(
            "{Directory} belongs to cluster {Cluster}, but has lost its logs and the catalog: the catalog will be copied from other instances, then the rows from the primary", here.Files.Directory, directory.ClusterUuid);
        member.Introduce(member.Identity with { ClusterUuid = directory.ClusterUuid, InstanceUuid = database.InstanceUuid });
        here.Services.Postpone(RecoverySight.Procedure, $"the instance at this address is waiting; {Remedy}");
        CatalogImage image = await member.WithinBootAsync(NoAnswer, limited => AskAsync(directory, database, limited), stop);
        here.Services.Remove(RecoverySight.Procedure);
        InstanceRow row = ClusterModel.From(image).FindInstance(database.InstanceUuid)!;
        if (database.Schema.Space("_raft_state") is null)
        {
            await (await here.Files.OpenEngineAsync(database, directory.ClusterUuid, row.Name, row.ReplicasetName, stop)).DisposeAsync();
        }

        directory.DistrustRows();
        await applied.SaveAsync(image, stop);
        return image;
    }

    private async Task<CatalogImage> AskAsync(InstanceIdentity directory, Database database, CancellationToken cancel)
    {
        string[] addresses = [.. directory.Voters.Concat(here.Config.Peers).Where(address => address != here.Config.IprotoAdvertise).Distinct()];
        for (long told = here.Time.GetTimestamp(); ; await Task.Delay(Pause, here.Time, cancel))
        {
            string reason = "";
            foreach (string address in addresses)
            {
                RecoveryVoice voice = await peers.AskAsync(address, cancel);
                if (voice.Sight is { } sight)
                {
                    return sight.Model.FindInstance(database.InstanceUuid) is not null
                        ? sight.Image
                        : throw new ConfigException($"{here.Files.Directory} belongs to instance {database.InstanceUuid:D}, which cluster {directory.ClusterUuid:D} does not list as a member");
                }

                reason = $"{address}: {voice.Silence}";
            }

            if (here.Time.GetElapsedTime(told) > WordsInterval)
            {
                told = here.Time.GetTimestamp();
                here.Log.LogWarning("the instance is waiting for one of {Addresses}; {Reason}; {Remedy}", string.Join(", ", addresses), reason, Remedy);
            }
        }
    }
}
