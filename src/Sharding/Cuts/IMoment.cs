using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The home's share of a moment.</summary>
/// <param name="EarlierCommits">Those of <see cref="CertifiedCommits"/> that were running.</param>
/// <param name="Lease">The home's own, just before the view was opened.</param>
internal sealed record HomeMoment(SharedView View, DateTimeOffset Time, IReadOnlyList<Task<bool>> EarlierCommits, LeaseView Lease)
{
    /// <summary>Call this while the other places stand still.</summary>
    public static HomeMoment Open(Coordinator coordinator, ViewUses uses)
    {
        (DateTimeOffset time, IReadOnlyList<Task<bool>> running) = (coordinator.Time.GetUtcNow(), coordinator.CertifiedCommits.Running);
        LeaseView lease = coordinator.Leases.Own.Now;
        return new HomeMoment(coordinator.Database.OpenSharedView(uses), time, running, lease);
    }
}

/// <summary>One reader's attempt to open views of one instant at several places. It may be disposed of more than once.</summary>
internal interface IMoment : IDisposable
{
    /// <summary>Null for the reader of a lent cut.</summary>
    HomeMoment? Home { get; }

    /// <summary>Names the view at the owners.</summary>
    long Cut { get; }

    /// <summary>Replicasets that are not in the cut, and decide parts at those that are.</summary>
    IReadOnlyCollection<string> UnheardDeciders { get; }

    /// <summary>After the confirmation: true when some buckets cannot be read in it.</summary>
    bool HasClosed => false;

    /// <summary>Null if the owner has a view of this moment. Otherwise the reader waits for this before it tries again.</summary>
    Task? ObstacleAt(Owner owner);

    /// <summary>Returns true if the views that these calls open are of one instant.</summary>
    ValueTask<bool> ConfirmAsync(IReadOnlyList<Place> places, IReadOnlyList<Task> calls, CancellationToken cancel);
}
