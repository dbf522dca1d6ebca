using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>What <see cref="DirectStatements"/> needs of the instance and its cluster. Thread-safe.</summary>
public interface IDirectPlaces
{
    /// <summary>The cluster has other replicasets than the home, so rows may come to be elsewhere. Asked when a connection begins.</summary>
    bool MaySpread { get; }

    /// <summary>Some buckets are elsewhere now.</summary>
    bool IsSpread { get; }

    /// <summary>Of this instance's engine; null while there is none.</summary>
    DirectSessions? Sessions { get; }

    /// <summary>Null unless this instance is the primary of another replicaset than the home.</summary>
    IDirectRows? OwnRows { get; }

    /// <summary>
    /// The iproto address of the primary that has a bucket, as far as is known here; empty for this instance itself.
    /// Null when the bucket is the home's, is being moved, or has no primary.
    /// </summary>
    string? OwnerOf(string tier, int bucket);

    /// <summary>
    /// Has an owner run the request (<see cref="DirectStatements.ServeAsync"/>), and gives its answer. Null when nothing has happened.
    /// Throws <see cref="Core.DbException"/> 40003 when the owner is lost with a statement that writes.
    /// </summary>
    ValueTask<byte[]?> SendAsync(string owner, DirectRequest request, bool writes);
}
