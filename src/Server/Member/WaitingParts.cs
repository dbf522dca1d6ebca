using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Sql.SystemViews;

namespace Picodata.Server;

/// <summary>Asks the primaries of all replicasets that may have rows for their prepared parts, as <c>_pico_in_doubt</c> does.</summary>
internal sealed class WaitingParts(InstanceContext here, Membership member)
{
    /// <summary>Also reaches this instance itself, where it is such a primary.</summary>
    public DoubtCalls Calls => new(here.Network, AddressOf, here.Time);

    /// <summary>Replicasets that do not answer are left out: the view is needed just when one is lost.</summary>
    public async Task<IReadOnlyList<PartInDoubt>> ListAsync(CancellationToken cancel)
    {
        ClusterModel model = member.Model;
        IEnumerable<string> versions = model.OtherHolders.SelectMany(model.MembersOf).Select(row => row.PicodataVersion);
        if (!MemberVersions.Know(versions, ClusterFeature.ClusterRestores))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported,
                $"_pico_in_doubt needs all instances to run version {ClusterFeature.ClusterRestores.Since} or later");
        }

        (List<OwnerDoubts> heard, _) = await Calls.AskAsync(model.OtherHolders, "", cancel).ConfigureAwait(false);
        return
        [
            .. heard.SelectMany(owner => owner.Parts.Select(part => new PartInDoubt(
                part.Id, owner.Replicaset, DeciderOf(part),
                part.Places.Count == 0 ? null : [DeciderOf(part), .. part.Places], part.Age, part.Tables))),
        ];

        string DeciderOf(WaitingPart part) => part.Decider.Length == 0 ? model.DataReplicaset! : part.Decider;
    }

    /// <summary>Those of some replicasets without rows that decide a prepared part at another. All, while another is silent.</summary>
    public async Task<string[]> FindDecidersAsync(string[] empty, CancellationToken cancel)
    {
        // Before that version, only the home decides.
        (List<OwnerDoubts> heard, List<DbException> silent) = member.AllKnowClusterRestores()
            ? await Calls.AskAsync(member.Model.OtherHolders.Except(empty), "", cancel).ConfigureAwait(false)
            : ([], []);
        return silent.Count > 0 ? empty : [.. empty.Intersect(heard.SelectMany(owner => owner.Parts).Select(part => part.Decider))];
    }

    private string? AddressOf(string replicaset) =>
        member.Model.Reigns.GetValueOrDefault(replicaset)?.Primary == member.Self.Name
            ? here.Config.IprotoAdvertise
            : member.PrimaryAddress(_ => replicaset);
}
