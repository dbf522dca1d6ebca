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

    /// <summary>Null unless this instance is the primary of another replicaset than the home.</summary>
    IDirectRows? OwnRows { get; }

    /// <summary>Null where all notifications are left to the home.</summary>
    INotificationCourier? Courier => null;

    /// <summary>Null unless this instance is a replica.</summary>
    IDirectRows? ReplicaRows { get; }

    /// <summary>The primary of this instance's replicaset. Null when that is the home, or has no primary.</summary>
    DirectOwner? Nearest { get; }

    /// <summary>The primary of some replicaset with rows, other than the home. Null when there is none.</summary>
    DirectOwner? AnyOwner { get; }

    /// <summary>The primary that has a bucket of a table, as far as is known here. Null for the home, and when there is none.</summary>
    /// <param name="finder">Its session keeps this instance's copy of the table's map open.</param>
    DirectOwner? OwnerOf(SpreadTable table, int bucket, KeyFinder finder);

    /// <summary>
    /// Who should coordinate a statement that reads all buckets of a tier: this instance if it has some, and otherwise another owner.
    /// Null when the home has some or is getting some, and when one has no primary.
    /// </summary>
    DirectOwner? CoordinatorOf(string tier);

    /// <summary>The primary of a replicaset with placed tables. Null for the home, and when it has no primary or no such tables.</summary>
    DirectOwner? PrimaryOf(string replicaset);

    /// <summary>The primary of any replicaset but the home. Null when it has none.</summary>
    DirectOwner? Find(string replicaset);

    /// <summary>The replica that should read a bucket of a table for this instance's clients. Null when the primary should.</summary>
    DirectOwner? ReplicaOf(SpreadTable table, int bucket, Reader reader);

    /// <summary>
    /// Has the owner at an iproto address run the request (<see cref="DirectStatements.ServeAsync"/>).
    /// Throws <see cref="Core.DbException"/> 40003 when the owner is lost with a request that may commit writes.
    /// </summary>
    ValueTask<DirectReply> SendAsync(string address, DirectRequest request);
}

/// <summary>The primary of another replicaset than the home, or for a read any replica.</summary>
/// <param name="Address">Its iproto address; empty for this instance itself.</param>
public sealed record DirectOwner(string Replicaset, string Address)
{
    public bool IsHere => Address.Length == 0;
}
