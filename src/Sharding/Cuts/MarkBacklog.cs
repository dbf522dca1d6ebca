using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>How current the points in time of a sharded cluster are.</summary>
/// <param name="Marks">Marks that this primary has written.</param>
/// <param name="Restorable">The newest of them that all archives reach.</param>
/// <param name="ExposedSince">Commits after this time are in no restorable mark. Null if there are none.</param>
/// <param name="Problem">Why they are not, as far as it is known.</param>
public sealed record MarkState(long Marks, ClusterMark? Restorable, DateTimeOffset? ExposedSince, string? Problem);

/// <summary>Follows marks until all archives reach them. Used by one task at a time; <see cref="State"/> may be read by any.</summary>
internal sealed class MarkBacklog(Func<long?> homeArchivedLsn)
{
    /// <summary>While an archive stands still, only so many marks are remembered.</summary>
    private const int MostWaiting = 64;

    private readonly List<(ClusterMark Mark, long Lsn)> waiting = [];
    private volatile MarkState state = new(0, null, null, null);

    /// <summary>The last time at which the cluster was known to have no commits after its newest mark.</summary>
    private DateTimeOffset? markedUntil;

    public MarkState State => state;

    /// <param name="lsn">Of the mark's row.</param>
    public void Add(ClusterMark mark, long lsn)
    {
        if (waiting.Count == MostWaiting)
        {
            waiting.RemoveAt(0);
        }

        waiting.Add((mark, lsn));
        state = state with { Marks = state.Marks + 1 };
    }

    /// <summary>There are commits after the newest mark.</summary>
    public void Expose(DateTimeOffset now) => state = state with { ExposedSince = state.ExposedSince ?? markedUntil ?? now };

    /// <summary>No mark could be written.</summary>
    public void Fail(DateTimeOffset now, string problem)
    {
        Expose(now);
        state = state with { Problem = problem };
    }

    /// <summary>The newest mark has all commits until now.</summary>
    public void Review(DateTimeOffset now, IReadOnlyDictionary<string, OwnerWatch> owners)
    {
        markedUntil = now;
        int reached = waiting.FindLastIndex(entry => Obstacle(entry.Mark, entry.Lsn, owners) is null);
        MarkState next = reached < 0 ? state : state with { Restorable = waiting[reached].Mark, ExposedSince = waiting[reached].Mark.Time };
        waiting.RemoveRange(0, reached + 1);
        state = waiting.Count == 0
            ? next with { ExposedSince = null, Problem = null }
            : next with { Problem = Obstacle(waiting[^1].Mark, waiting[^1].Lsn, owners) };
    }

    private string? Obstacle(ClusterMark mark, long lsn, IReadOnlyDictionary<string, OwnerWatch> owners)
    {
        if (mark.Absent.Count > 0)
        {
            return $"replicaset {string.Join(", ", mark.Absent)} cannot be reached";
        }

        foreach (MarkedPart part in mark.Parts)
        {
            long? archived = owners.GetValueOrDefault(part.Replicaset)?.Progress?.ArchivedLsn;
            if (!(archived >= part.Place.Lsn))
            {
                return archived is null
                    ? $"the primary of replicaset {part.Replicaset} does not archive its log: set instance.archive_dir on all its members"
                    : $"the archive of replicaset {part.Replicaset} is lagging: see the log of its primary";
            }
        }

        // After a mark without other replicasets the marker may rest for good. The home's archive then reports its own lag.
        return !mark.IsSharded() || homeArchivedLsn() >= lsn
            ? null
            : "the archive of the home replicaset is lagging: see the log of its primary";
    }
}
