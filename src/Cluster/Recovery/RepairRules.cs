using System.Collections.Immutable;
using Picodata.Replication;

namespace Picodata.Cluster;

/// <summary>What an instance with damaged snapshots or logs still knows from its other files.</summary>
/// <param name="CatalogIndex">The highest index of the catalog that it has noted.</param>
/// <param name="Position">Where its log ended when that was last noted; null when the note is gone.</param>
public sealed record DamagedMember(Guid Uuid, string Address, long CatalogIndex, ReplicaPosition? Position);

/// <summary>
/// Decides whether an instance that cannot read its rows may give them up and take a new copy. Pure.
///
/// 1. Another member of the in-sync set must be running with its rows. It has every acknowledged commit.
/// 2. In an asynchronous tier that holds only for the primary.
/// 3. A majority of the voters must confirm the in-sync set. If the majority needs this instance's own vote, the catalog and the other
///    member's log must reach at least as far as this instance has noted.
/// </summary>
public static class RepairRules
{
    /// <summary>Returns the member that has all acknowledged commits, or null with the reason.</summary>
    public static RecoverySight? FindSource(DamagedMember damaged, IReadOnlyList<RecoveryVoice> voices, out string reason)
    {
        RecoverySight[] sights = [.. voices.Select(voice => voice.Sight).OfType<RecoverySight>()];
        if (sights.MaxBy(sight => sight.Image.Index) is not { Model: var model } newest)
        {
            reason = "no other instance answers";
            return null;
        }

        if (model.FindInstance(damaged.Uuid) is not { IsExpelled: false } self || model.ReignOf(self.ReplicasetName) is not { } reign)
        {
            reason = "the instance is not a member of the cluster";
            return null;
        }

        bool isConfirmed = sights.Any(sight => sight.HasMajority);
        ImmutableArray<string> voters = RecoverySight.VotersAmong(sights);
        int votes = voters.Count(
            voter => voter == damaged.Address || voices.Any(voice => voice.Address == voter && voice.Sight is { HasVote: true }));
        if (!isConfirmed && (votes * 2 <= voters.Length || newest.Image.Index < damaged.CatalogIndex))
        {
            reason = "no majority of the voters confirms which members are in sync";
            return null;
        }

        reason = $"no other running member of {self.ReplicasetName} is known to have all acknowledged commits";
        bool isAsync = model.OptionsOf(self.Tier).IsAsync;
        return sights.FirstOrDefault(sight => sight is { AreRowsOld: false, Position: { } position } && sight.Name != self.Name
            && reign.InSync.Contains(sight.Name) && (!isAsync || sight.Name == reign.Primary)
            && (isConfirmed || (damaged.Position is { } own && position.CompareTo(own) >= 0)));
    }
}
