using Picodata.Cluster;
using Picodata.Replication;
using Picodata.Sharding;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// What <c>picodata recover</c> would put together although it does not fit: the rows of owners, and a home of another time whose
/// bucket maps or definitions differ from theirs.
/// </summary>
internal sealed class RecoverMisfits
{
    private const int MostLines = 20;

    private readonly List<(string Replicaset, LayoutMisfit Misfit)> found = [];

    /// <param name="holders">One member of each replicaset with rows.</param>
    /// <param name="isBehind">True for a member that may lack commits of its replicaset.</param>
    public RecoverMisfits(IEnumerable<RecoveryVoice> holders, Func<RecoveryVoice, bool> isBehind)
    {
        RecoveryVoice[] told = [.. holders.Where(holder => !holder.Sight!.Layout.IsEmpty)];
        if (Array.Find(told, holder => ReplicasetOf(holder) == holder.Sight!.Model.DataReplicaset) is not { } home)
        {
            return;
        }

        StoredLayout layout = StoredLayout.Decode(home.Sight!.Layout.Span);
        bool getsMaps = Membership.AllKnow(home.Sight.Model, ClusterFeature.ClusterRestores);

        // A stray row may be the only one of its bucket: if the home's map is the older one, or the bucket's owner lacks its rows.
        bool mayDelete = !isBehind(home) && !home.Sight.Model.OtherHolders.Except(told.Select(ReplicasetOf)).Any();
        foreach (RecoveryVoice owner in told.Where(holder => holder != home && (isBehind(holder) || isBehind(home))))
        {
            (string name, StoredLayout own) = (ReplicasetOf(owner), StoredLayout.Decode(owner.Sight!.Layout.Span));
            bool isOlder = LogComparison.Continues(layout.Reigns, layout.Position.Lsn, own.Position);
            found.AddRange(own.MisfitsWith(layout, name, isOlder, getsMaps).Select(misfit => (name, misfit)));
            mayDelete &= isOlder;
        }

        mayDelete &= !found.Exists(one => one.Misfit.IsMissing);
        Strayed = mayDelete ? [.. found.Where(one => one.Misfit.IsStray).Select(one => one.Replicaset).Distinct()] : [];
    }

    public bool IsEmpty => found.Count == 0;

    /// <inheritdoc cref="RecoveryOrder.Strayed"/>
    public IReadOnlyList<string> Strayed { get; } = [];

    public string Text() => IsEmpty ? "" : $"""

         ROWS DO NOT FIT: buckets have moved, or tables have changed, between the times of the replicasets
        {string.Concat(found.Take(MostLines).Select(one => $" {one.Misfit.Text}\n"))}{More}
         This concerns rows that were committed long before. With a backup, use `picodata settle` for an owner, or `picodata restore`.
         With {RewindPlan.KeepFlag}, missing rows stay missing.
         Rows of others' buckets {Fate}.
         Repair changed tables by hand. Until all rows fit, no new backup can be restored.

        """;

    private string More => found.Count > MostLines ? $" and {found.Count - MostLines} more\n" : "";

    private string Fate => Strayed.Count > 0 ? "are deleted" : "stay, because they may be the only copy; scans may count them twice";

    private static string ReplicasetOf(RecoveryVoice voice) => voice.Sight!.Model.FindInstance(voice.Sight.Uuid)!.ReplicasetName;
}
