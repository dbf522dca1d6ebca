namespace Picodata.Storage;

/// <summary>How a transaction asks for the locks of rows and unique keys.</summary>
public enum RowLockUse : byte
{
    /// <summary>It takes the lock, or queues for it.</summary>
    Queue,

    /// <summary>It takes the lock, or gets a completed <see cref="WriteResult.Wait"/> with a <see cref="LockConflict"/>.</summary>
    Report,

    /// <summary>It takes the lock whoever holds it. The caller guarantees that the other holders do not use the row.</summary>
    Seize,

    /// <summary>It waits until it could take the lock, and does not take it.</summary>
    Pass,
}

/// <summary>A request for the lock of a row (index 0) or of a unique key. It means the same in every process.</summary>
public readonly record struct RowLockRequest(uint SpaceId, uint IndexId, ulong Hash, RowLockMode Mode)
{
    /// <summary>The waiter only learns whether the holder has ended, and soon gives up. Such a wait is part of no deadlock.</summary>
    public bool IsTentative { get; init; }

    internal LockKey Key => new(SpaceId, IndexId, Hash);
}

/// <summary>A request that cannot be granted now.</summary>
/// <param name="Request">What was asked for.</param>
/// <param name="Holders">The <see cref="Transaction.Ticket"/> of each transaction that is in the way.</param>
public sealed record LockConflict(RowLockRequest Request, IReadOnlyList<long> Holders);
