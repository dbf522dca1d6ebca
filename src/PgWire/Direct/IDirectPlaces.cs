using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>What <see cref="DirectStatements"/> needs of the instance and its cluster. Thread-safe.</summary>
public interface IDirectPlaces
{
    /// <summary>The cluster has other replicasets than the home, so rows may come to be elsewhere. Asked when a connection begins.</summary>
    bool MaySpread { get; }

    /// <summary>Some buckets or placed tables are elsewhere now, and no member runs a release before 0.3.0.</summary>
    bool IsSpread { get; }

    /// <summary>A block that is idle for so long is handed over when others wait for it. A small part of a lease's time.</summary>
    TimeSpan BlockTime { get; }

    TimeProvider Time { get; }

    /// <summary>Of this instance's engine; null while there is none.</summary>
    DirectSessions? Sessions { get; }

    /// <summary>False after a violation of integrity. This instance's copy of rights and routines must then decide nothing.</summary>
    bool IsTrusted { get; }

    /// <summary>Null unless this instance is a primary.</summary>
    IDirectRows? OwnRows { get; }

    /// <summary>Null where all notifications are left to the home.</summary>
    INotificationCourier? Courier => null;

    /// <summary>Null unless this instance is a replica.</summary>
    IDirectRows? ReplicaRows { get; }

    /// <summary>The primary of this instance's replicaset. Null when it has none.</summary>
    DirectOwner? Nearest { get; }

    /// <summary>The primary that has a bucket of a table, as far as is known here. Null when there is none.</summary>
    /// <param name="finder">Its session keeps this instance's copy of the table's map open.</param>
    DirectOwner? OwnerOf(SpreadTable table, int bucket, KeyFinder finder);

    /// <summary>
    /// Who should coordinate a statement that reads all buckets of a tier: this instance if it has some, and otherwise another owner.
    /// Null when the home has all of them, and when one has no primary.
    /// </summary>
    /// <param name="prefersHome">The home coordinates if it has some.</param>
    DirectOwner? CoordinatorOf(string tier, bool prefersHome = false);

    /// <summary>The primary of a replicaset with placed tables. Null for the home, and when it has no primary or no such tables.</summary>
    DirectOwner? PrimaryOf(string replicaset);

    /// <summary>The primary of the home replicaset. Null when it has none.</summary>
    DirectOwner? Home { get; }

    /// <summary>The primary of a replicaset. Null when it has none.</summary>
    DirectOwner? Find(string replicaset);

    /// <summary>The replica that should read a bucket of a table for this instance's clients. Null when the primary should.</summary>
    DirectOwner? ReplicaOf(SpreadTable table, int bucket, Reader reader);

    /// <summary>
    /// Has the owner at an iproto address run the request (<see cref="DirectStatements.ServeAsync"/>).
    /// Throws nothing. The answer is the error 40003 when the owner is lost with a request that may commit writes.
    /// </summary>
    ValueTask<DirectReply> SendAsync(string address, DirectRequest request);
}

/// <summary>The primary of a replicaset, or for a read any replica.</summary>
/// <param name="Address">Its iproto address; empty for this instance itself.</param>
public sealed record DirectOwner(string Replicaset, string Address)
{
    /// <summary>True for the home's primary. It decides each transaction that writes or locks rows there.</summary>
    public bool IsHome { get; init; }

    public bool IsHere => Address.Length == 0;

    /// <summary>Chooses between two places that a transaction reads. This instance saves a round trip. Null when one is null.</summary>
    public static DirectOwner? ToRead(DirectOwner? first, DirectOwner? second) =>
        first is null || second is null ? null : second.IsHere && !first.IsHere ? second : first;

    /// <summary>The same for two that it writes. The home prepares no part, so it comes before all others.</summary>
    public static DirectOwner? ToDecide(DirectOwner? first, DirectOwner? second) =>
        first is null || second is null ? null : first.IsHome ? first : second.IsHome ? second : ToRead(first, second);
}
