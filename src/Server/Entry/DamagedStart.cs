using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Scrubbing;

namespace Picodata.Server;

/// <summary>
/// Lets an instance start although its snapshots or logs are damaged, if <see cref="RepairRules"/> allow it. The instance sets them
/// aside, and starts without rows. It then gets the catalog and the rows as one that has lost its logs does.
///
/// The identity file says that the rows are old before the first file moves. So after a crash at any point, the instance is never
/// elected, and the next start continues the repair.
/// </summary>
internal sealed class DamagedStart(InstanceContext here, Membership member, PeerLooks peers)
{
    /// <summary>Long enough for a failover. If the others take longer to load, the service manager repeats the start.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10), Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Opens the directory's rows, or empty ones in place of damaged ones. Null for a directory without data.</summary>
    public async Task<Database?> OpenAsync(CancellationToken stop)
    {
        try
        {
            if (here.Files.HasData)
            {
                return await here.Files.OpenDatabaseAsync(null, null, stop);
            }
        }
        catch (CorruptionException damage)
        {
            if (await TryRepairAsync(FileDamage.Describe(damage), stop) is { } empty)
            {
                return empty;
            }

            throw;
        }

        return await TryRepairAsync("all snapshots and logs are missing", stop);
    }

    private async Task<Database?> TryRepairAsync(string damage, CancellationToken stop)
    {
        // An operator who has put a copy here, or who orders a rescue, wants these very rows.
        InstanceIdentity directory = InstanceIdentity.Load(here.Files.Disk, here.Files.Directory);
        if (directory.Verdict != IdentityVerdict.Own || here.Files.Rescue is not null || directory.ClusterUuid == Guid.Empty
            || directory.Voters.All(voter => voter == here.Config.IprotoAdvertise))
        {
            return null;
        }

        here.Log.LogWarning("looking for an in-sync member to copy the rows from, because of damage: {Damage}", damage);
        member.Introduce(member.Identity with { ClusterUuid = directory.ClusterUuid, InstanceUuid = directory.InstanceUuid });
        if (await FindSourceAsync(directory, stop) is not { } source)
        {
            return null;
        }

        here.Scrubs.FoundDamage(ScrubResult.Files, damage);
        string folder = Path.Combine(here.Files.Directory, $"damaged-{here.Time.GetUtcNow():yyyyMMdd'T'HHmmss}");
        directory.DistrustRows();
        new DamagedFiles(here.Files.Disk, here.Files.Directory).MoveAllTo(folder);
        here.Scrubs.Repaired(ScrubResult.Files, $"moved the files to {folder} for a new copy of the rows, because of {damage}");
        Guid replicaset = source.Model.FindInstance(directory.InstanceUuid)!.ReplicasetUuid;
        return await here.Files.OpenDatabaseAsync(directory.InstanceUuid, replicaset, stop);
    }

    private async Task<RecoverySight?> FindSourceAsync(InstanceIdentity directory, CancellationToken stop)
    {
        string own = here.Config.IprotoAdvertise;
        LastPosition? noted = LastPosition.Read(here.Files.Disk, here.Files.Directory);
        var damaged = new DamagedMember(directory.InstanceUuid, own, directory.HighestIndex, noted?.End);
        HashSet<string> addresses = [.. directory.Voters, .. here.Config.Peers];
        for (long began = here.Time.GetTimestamp(); ; await here.Time.WaitAsync(Pause, stop))
        {
            RecoveryVoice[] voices = await Task.WhenAll(addresses.Except([own]).Select(address => peers.AskAsync(address, stop)));
            if (RepairRules.FindSource(damaged, voices, out string reason) is { } source)
            {
                return source;
            }

            if (here.Time.GetElapsedTime(began) > Patience)
            {
                here.Log.LogError("the damage cannot be repaired from another instance: {Reason}", reason);
                return null;
            }

            addresses.UnionWith(voices.Select(voice => voice.Sight).OfType<RecoverySight>().SelectMany(sight => Others(sight, damaged)));
        }
    }

    /// <summary>The addresses of the voters and of the own replicaset, as another instance knows them.</summary>
    private static IEnumerable<string> Others(RecoverySight sight, DamagedMember damaged) =>
        sight.Model.FindInstance(damaged.Uuid) is { } self && sight.Model.ReignOf(self.ReplicasetName) is { } reign
            ? sight.Voters.Concat(reign.Members.Select(other => other.Address))
            : sight.Voters;
}
