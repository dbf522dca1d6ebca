using System.Collections.Immutable;
using System.Globalization;
using System.Text;

namespace Picodata.Cluster;

/// <summary>
/// What an operator can do when the cluster lives, and nobody is left who has all that a replicaset has acknowledged: its only instance was put back from an older copy, or those in sync are lost. Pure.
///
/// H1 A replicaset is lost only when no in-sync member with whole rows is heard by the leader, or answers the operator.
/// H2 The one that goes on is the member that answers and whose log has the highest position.
/// H3 <see cref="Id"/> names who goes on and from where: an order for another plan does nothing.
/// </summary>
public sealed class ReplicasetRecovery
{
    private readonly RecoveryVoice[] voices;
    private readonly ClusterModel model;

    private ReplicasetRecovery(RecoveryVoice[] voices, ClusterModel model, ImmutableArray<string> heard)
    {
        this.voices = voices;
        this.model = model;
        Lost = [.. model.Reigns.Values.Where(reign => model.Replicasets[reign.Replicaset].State != ReplicasetState.Expelled && !reign.InSync.Any(name => heard.Contains(name) || IsWhole(name)))];
        Chosen = [.. Lost.Select(reign => Best(reign.Replicaset)).OfType<RecoveryVoice>()];
    }

    /// <summary>Reigns of the replicasets that nobody can go on with.</summary>
    public ImmutableArray<ReignRow> Lost { get; }

    /// <summary>Who goes on, at most one of each.</summary>
    public ImmutableArray<RecoveryVoice> Chosen { get; }

    public Guid Cluster => model.ClusterUuid;

    /// <summary>For each replicaset with rows, the member that answers with the most of them. The home's is the first, or is missing.</summary>
    public IEnumerable<RecoveryVoice> Holders => model.OtherHolders.Prepend(model.DataReplicaset ?? "").Select(Best).OfType<RecoveryVoice>();

    /// <summary>Eight hexadecimal digits (H3).</summary>
    public string Id => RecoveryPlan.NameOf($"{Cluster:D} {string.Join(' ', Chosen.Select(voice => $"{voice.Sight!.Uuid:D}@{voice.Sight.Position}"))}");

    /// <summary>Null when no leader answers, or when no replicaset is lost.</summary>
    public static ReplicasetRecovery? Make(IEnumerable<RecoveryVoice> voices)
    {
        RecoveryVoice[] all = [.. voices];
        // without the leader's word nobody knows who is only out of the operator's reach
        return all.Select(voice => voice.Sight).FirstOrDefault(sight => sight is { HasMajority: true, Leads: true }) is { } leader
            && new ReplicasetRecovery([.. all.Where(voice => voice.Sight is null || voice.Sight.Model.ClusterUuid == leader.Model.ClusterUuid)], leader.Model, leader.Heard) is { Lost.IsEmpty: false } found ? found : null;
    }

    /// <summary>The catalog's word that an instance rules its replicaset alone.</summary>
    /// <param name="lsn">Where its rows end.</param>
    /// <param name="hasStrays">Its rows of other replicasets' buckets are to be deleted.</param>
    public static ProposalBuilder Propose(ClusterModel model, InstanceRow instance, long lsn, bool hasStrays)
    {
        ReignRow reign = model.Reigns[instance.ReplicasetName];
        ProposalBuilder rows = StepExecution.PutReign(
            new ProposalBuilder(model), model, reign with { Term = reign.Term + 1, Epoch = reign.Epoch + 1, Primary = instance.Name, InSync = reign.InSync.Clear().Add(instance.Name) }, lsn);
        return hasStrays ? rows.PutProperty(ClusterModel.StraysKey(reign.Replicaset), reign.Term + 1) : rows;
    }

    /// <summary>True while a replicaset that has gone back may have rows of buckets that have left it since.</summary>
    public static bool HasStrays(ClusterModel model, string replicaset) =>
        model.Property(ClusterModel.StraysKey(replicaset)) is not null && model.Replicasets.GetValueOrDefault(replicaset) is { IsLive: true };

    /// <summary>The catalog's word that these rows are deleted. It is refused if the replicaset has gone back again since the model.</summary>
    public static ProposalBuilder NoteSwept(ClusterModel model, string replicaset) =>
        new ProposalBuilder(model).DeleteProperty(ClusterModel.StraysKey(replicaset));

    /// <summary>The plan for the person who has to decide, without how to order it.</summary>
    public string Text(DateTimeOffset now)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $" CLUSTER {model.ClusterName} {Cluster:D} is running\n");
        foreach (ReignRow reign in Lost)
        {
            text.Append(CultureInfo.InvariantCulture, $"\n NO INSTANCE HAS ALL COMMITS THAT {reign.Replicaset} ACKNOWLEDGED\n");
            foreach (InstanceRow member in model.MembersOf(reign.Replicaset))
            {
                text.Append(CultureInfo.InvariantCulture, $" {member.Name}  {(reign.InSync.Contains(member.Name) ? "in sync" : "not in sync")}  {State(member, now)}\n");
            }

            text.Append(Best(reign.Replicaset)?.Sight is { Position: { } position } sight
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $"\n MAY BE MISSING: commits that {reign.Replicaset} acknowledged after LSN {position.Lsn} ({RecoveryPlan.When(sight.NewestCommit, now)}), including its part of transactions that other replicasets keep\n STEP: {sight.Name} becomes its primary, with the rows that it has; a member that returns with newer rows discards them\n")
                : reign.Replicaset != model.DataReplicaset
                ? "\n No member that answers has rows. Start a member, or put a copy of its directory back in its place and start that.\n"
                    + $" If it is lost for good, {WayOut(reign.Replicaset)}.\n"
                : "\n NOTHING CAN BE DONE HERE: no member that answers has rows. Start a member, or put a copy of its directory back in its place and start that.\n"
                    + " Without a copy, stop this cluster and create a new one from a backup (`picodata restore`).\n");
        }

        return text.Append("\n If a machine or directory with the newest rows can be brought back, do that instead: then nothing is missing.\n").ToString();
    }

    private string WayOut(string replicaset) => LostReplicaset.WhyNot(model, replicaset) ?? LostReplicaset.Advice(replicaset);

    private RecoveryVoice? Voice(string name) => Array.Find(voices, voice => voice.Sight?.Name == name && voice.Sight.Model.ClusterUuid == model.ClusterUuid);

    /// <summary>Also while its rows are being opened.</summary>
    private bool IsWhole(string name) => Voice(name) is { Sight.AreRowsOld: false };

    private RecoveryVoice? Best(string replicaset) =>
        model.MembersOf(replicaset).Select(row => Voice(row.Name)).Where(voice => voice?.Sight!.Position is not null).MaxBy(voice => voice!.Sight!.Position);

    private string State(InstanceRow member, DateTimeOffset now) => Voice(member.Name)?.Sight is not { } sight ? Silence(member)
        : sight.Position is not { } position ? "answers; its data is not open"
        : RecoveryPlan.Rows(sight, position, now);

    private string Silence(InstanceRow member) => RecoveryVoice.Absence(voices, model.AddressOf(member), _ => "LOST: does not answer");
}
