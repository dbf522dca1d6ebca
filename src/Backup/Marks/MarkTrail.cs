using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Collects the consistent points of a sharded cluster while the home's log after a backup is read. Used by one thread.</summary>
internal sealed class MarkTrail
{
    private readonly BackupManifest backup;
    private readonly RecoveryTarget target;
    private readonly List<ClusterMark> within = [], beyond = [];

    /// <summary>The LSN of the newest transaction whose maps name another replicaset than the home.</summary>
    private long spreadAt;

    public MarkTrail(BackupManifest backup, RecoveryTarget target)
    {
        (this.backup, this.target) = (backup, target);
        if (backup.OtherReplicasets.Count > 0)
        {
            within.Add(backup.Cut);
        }
    }

    /// <summary>False while the home's log has all changes: then each of its positions is a consistent point.</summary>
    public bool IsSharded => within.Count > 0;

    /// <summary>
    /// The points up to the target, oldest first. The first is the backup's cut, or the last position before rows left the home.
    /// </summary>
    public IReadOnlyList<ClusterMark> Within => within;

    /// <summary>The marks after the target, up to the first that leaves out no replicaset.</summary>
    public IReadOnlyList<ClusterMark> Beyond => beyond;

    /// <summary>True when further transactions cannot change the choice of a point.</summary>
    public bool IsComplete => beyond is [.., { Absent.Count: 0 }];

    /// <param name="before">The position and time of the transaction before this one.</param>
    public void Take(in LogTransaction transaction, LogPlace before, DateTimeOffset time)
    {
        if (IsSharded && transaction.Rows is [var only] && transaction.Block.Bytes(only.Body.Tuple) is var tuple
            && ClusterMark.Read(only.Body.SpaceId, tuple) is { } mark && mark.Home.Lsn >= within[^1].Home.Lsn)
        {
            Take(mark);
        }
        else if (SpreadingMaps.AreLeftBy(transaction, backup.Replicaset))
        {
            spreadAt = transaction.Rows[^1].Header.Lsn;
            within.AddRange(IsSharded ? [] : [new ClusterMark(time, before, [], [])]);
        }
    }

    private void Take(ClusterMark mark)
    {
        if (beyond.Count > 0 || target.Excludes(mark.Home.Lsn, mark.Time))
        {
            beyond.Add(mark);
        }
        else if (!mark.IsSharded() && spreadAt <= mark.Home.Lsn)
        {
            within.Clear();
        }
        else
        {
            within.Add(mark);
        }
    }
}
