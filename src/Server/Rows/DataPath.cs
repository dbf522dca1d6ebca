using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>An open database and the data path over it; replaced together when the rows are copied anew.</summary>
internal sealed record DataPath(Database Database, ReplicationNode Node)
{
    private readonly bool wasStandby = StandbyPosition.Of(Database) is not null;

    /// <summary>True in the home of a standby cluster, until its promotion.</summary>
    public bool IsStandby => wasStandby && StandbyPosition.Of(Database) is not null;
}

/// <summary>
/// The primary's lease as the gate of all answers (invariant C4): closed, nothing is shown and nothing acknowledged. Sessions that only read on a replica need none: they show what
/// is committed, and have asked a primary with a lease whether it is current.
/// </summary>
internal sealed class LeaseGate(LeaseClock lease, Func<IReplicationNode?> node, Func<bool> isStandby, TimeProvider time) : IAnswerGate
{
    /// <summary>A lease that ran out comes back with a heartbeat, or never: this instance is deposed then, and its sessions are ended.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    /// <summary>As a primary it may answer, and acknowledge.</summary>
    public bool HasLease => node() is { } path && lease.Allows(path.Answers, path.PrimaryTerm);

    public bool IsOpen => HasLease || (node() is { Answers: AnswerRule.Never } && isStandby());

    public async ValueTask WaitOpenAsync(CancellationToken cancel)
    {
        while (!IsOpen)
        {
            bool isDeposed = node() is not { Role: ReplicationRole.Primary };
            if (isDeposed || node() is { IsCutOff: true })
            {
                throw new DbException(
                    SqlStates.StatementCompletionUnknown,
                    isDeposed ? "the instance is not primary any more" : "the instance has lost contact with the cluster and cannot tell whether it is still primary",
                    hint: isDeposed ? "connect again" : "connect to another instance; `picodata status` shows which are reachable");
            }

            await Task.Delay(Interval, time, cancel).ConfigureAwait(false);
        }
    }
}

/// <summary>Rows that a start does not trust, because the directory was put back from a copy.</summary>
/// <param name="Position">Where they end.</param>
/// <param name="Newest">When the newest of them was written; null when their log does not tell.</param>
/// <param name="StoppedInBoot">They are whole as they were when the instance was stopped cleanly in this boot; null: nothing says so.</param>
internal sealed record DistrustedRows(ReplicaPosition Position, DateTimeOffset? Newest, long? StoppedInBoot)
{
    /// <inheritdoc cref="Database.LogComponent"/>
    public int Component { get; init; }

    /// <inheritdoc cref="Database.LastMark"/>
    public ClusterMark? LastMark { get; init; }

    /// <inheritdoc cref="Cluster.RecoverySight.SharesRows"/>
    public bool SharesRows { get; init; }

    /// <inheritdoc cref="Cluster.RecoverySight.Layout"/>
    public ReadOnlyMemory<byte> Layout { get; init; }
}
