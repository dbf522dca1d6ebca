using System.Globalization;
using System.Text;
using Picodata.Replication;

namespace Picodata.Cluster;

/// <summary>One instance whose rows go back to the mark.</summary>
/// <param name="Commits">How many of its commits are dropped.</param>
public sealed record RewindStep(RecoveryVoice Holder, string Replicaset, ReplicaPosition Position, long Commits);

/// <summary>How a <see cref="RecoveryPlan"/> brings the replicasets of a sharded cluster to one point in time. Pure.</summary>
/// <param name="Order">Names the last mark that all reach; null if they are not taken back.</param>
/// <param name="Steps">Empty if the rows are those of the mark already.</param>
public sealed record RewindPlan(RewindOrder? Order, IReadOnlyList<RewindStep> Steps)
{
    /// <summary>The flag that keeps the newer commits.</summary>
    public const string KeepFlag = "--keep-partial";

    /// <summary>For rows that are of one point in time.</summary>
    public static readonly RewindPlan None = new(null, []);

    /// <summary>Why the rows stay as they are, although they may be of different points in time.</summary>
    public string? Obstacle { get; init; }

    public static RewindPlan Without(string obstacle) => None with { Obstacle = obstacle };

    /// <summary>The name of both plans. An instance that still serves may commit more, which nobody has agreed to drop.</summary>
    public string IdWith(RecoveryPlan plan) =>
        Steps.Count == 0 ? plan.Id : RecoveryPlan.NameOf($"{plan.Id} {string.Join(' ', Steps.Select(step => step.Commits))}");

    /// <summary>Where the rows of an instance end when the steps are done.</summary>
    public ReplicaPosition EndOf(RecoveryVoice holder) =>
        Steps.FirstOrDefault(step => step.Holder == holder)?.Position ?? holder.Sight!.Position!.Value;

    public string Text(DateTimeOffset now)
    {
        if (Obstacle is not null)
        {
            return "\n TRANSACTIONS MAY BE INCOMPLETE\n The replicasets hold rows from different points in time: " + Obstacle + ".\n"
                + " A transaction that wrote to several of them may be present on only some. "
                + "Check your invariants before clients come back.\n";
        }

        if (Order is null)
        {
            return "";
        }

        string mark = $"the mark of {RecoveryPlan.When(Order.Mark.Time, now)}";
        if (Steps.Count == 0)
        {
            return $"\n ONE POINT IN TIME\n All replicasets have the rows of {mark}. No commit is dropped.\n";
        }

        var text = new StringBuilder(
            $"\n ONE POINT IN TIME\n The copies were made at different times. All replicasets are rolled back to {mark}.\n");
        foreach (RewindStep step in Steps)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $" {step.Replicaset} drops {step.Commits} {(step.Commits == 1 ? "commit" : "commits")}, "
                + $"LSN {step.Position.Lsn + 1} to {step.Holder.Sight!.Position!.Value.Lsn}\n");
        }

        return text.Append(
            $" With {KeepFlag} these commits are kept. Then a transaction that wrote to several replicasets may be present on only some.\n")
            .ToString();
    }
}
