using System.Collections.Immutable;

namespace Picodata.Cluster;

/// <summary>
/// A cluster whose directories were all put somewhere else: volumes from snapshots, new machines. Nobody has a vote any more, and each directory alone could be an old copy. Together they
/// can prove that nothing is missing; then the cluster goes on by itself, as one of its own: with a new UUID, so that the old machines, should they start again, never meet it. Pure.
///
/// W1 All instances that the newest of their catalogs names answer, and all are copies. One that is where it always was may have acknowledged more, or vote.
/// W2 Each was stopped cleanly, its rows end where they ended then, and none of the catalogs knows of a later start of it.
/// W3 Whoever decides from the same answers decides the same: the one that begins is the home's in-sync member with the highest position, the first by name among equals.
/// </summary>
public sealed class MovedCluster
{
    private MovedCluster(ClusterModel model, RecoveryVoice[] voices)
    {
        Cluster = model.ClusterUuid;
        Lack = string.Join("; ", model.Instances.Values.Where(row => !row.IsExpelled).Select(row => LackOf(model, row, Array.Find(voices, voice => voice.Sight?.Uuid == row.Uuid))).OfType<string>());
        if (Lack.Length > 0)
        {
            return;
        }

        RecoverySight[] sights = [.. voices.Select(voice => voice.Sight!)];
        Begins = Best(model, sights, model.DataReplicaset!);
        if (Begins is null)
        {
            Lack = $"no member of {model.DataReplicaset} is among them";
            return;
        }

        // of each replicaset the one comes first that rules it from now on
        string[] rulers = [.. model.Replicasets.Keys.Where(name => name != model.DataReplicaset).Select(name => Best(model, sights, name)?.Name).OfType<string>()];
        Kept = [.. sights.Where(sight => sight != Begins).OrderBy(sight => !rulers.Contains(sight.Name)).ThenBy(sight => sight.Name, StringComparer.Ordinal)];
    }

    /// <summary>The cluster that was put here.</summary>
    public Guid Cluster { get; }

    /// <summary>What hinders it, for the log; empty when nothing does.</summary>
    public string Lack { get; }

    /// <summary>The one that begins the new cluster; null while something hinders it.</summary>
    public RecoverySight? Begins { get; }

    /// <summary>All others: they go over to it with their rows.</summary>
    public ImmutableArray<RecoverySight> Kept { get; } = [];

    /// <summary>Null when nobody tells of a cluster.</summary>
    public static MovedCluster? Look(IEnumerable<RecoveryVoice> voices)
    {
        RecoveryVoice[] all = [.. voices];
        ClusterModel? newest = all.Select(voice => voice.Sight).OfType<RecoverySight>().MaxBy(sight => sight.Image.Index)?.Model;
        return newest?.DataReplicaset is null ? null : new MovedCluster(newest, [.. all.Where(voice => voice.Sight is null || voice.Sight.Model.ClusterUuid == newest.ClusterUuid)]);
    }

    private static string? LackOf(ClusterModel model, InstanceRow row, RecoveryVoice? voice) =>
        voice?.Sight is not { } sight ? $"{row.Name} does not answer at {model.AddressOf(row)}"
        : sight.HasVote || sight.HasMajority || !sight.AreRowsOld ? $"{row.Name} still runs in its original directory"
        : sight.StoppedInBoot is not { } boot ? $"{row.Name} was killed, or copied while it ran"
        : boot < model.ProcessOf(row.Uuid).BootCounter ? $"{row.Name} was started again after it was copied, and may have acknowledged more commits"
        : null;

    private static RecoverySight? Best(ClusterModel model, RecoverySight[] sights, string replicaset)
    {
        model.Reigns.TryGetValue(replicaset, out ReignRow? reign);
        return sights.Where(sight => model.FindInstance(sight.Uuid)?.ReplicasetName == replicaset && (reign is null || reign.InSync.Contains(sight.Name)))
            .OrderByDescending(sight => sight.Position).ThenBy(sight => sight.Name, StringComparer.Ordinal).FirstOrDefault();
    }
}
