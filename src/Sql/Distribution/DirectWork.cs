using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>What instances do for clients whose sessions are at rest (docs/internals/direct.md#what-administrators-see).</summary>
public sealed record DirectWork
{
    public List<DirectActivity> Clients { get; init; } = [];

    public List<TicketLock> Locks { get; init; } = [];

    public List<TicketWait> Waits { get; init; } = [];

    /// <summary>The names of the instances that have not answered.</summary>
    public List<string> Silent { get; } = [];
}

/// <summary>A client's running or last direct statement. The times are by the clock of the client's instance.</summary>
/// <param name="SessionKey">The random number that names its session between instances.</param>
public readonly record struct DirectActivity(long SessionKey, string Query, DateTimeOffset StartedAt)
{
    /// <summary>Null while it runs.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The <see cref="Transaction.Ticket"/> of its transaction.</summary>
    public long LockTicket { get; init; }

    /// <summary>When the client's open block began; null without one.</summary>
    public DateTimeOffset? BlockStartedAt { get; init; }

    /// <summary>True when that block has failed.</summary>
    public bool IsFailed { get; init; }

    /// <summary>The client's instance.</summary>
    public string? Instance { get; init; }

    /// <summary>Where the last statement that needed rows was sent; null before the first one.</summary>
    public string? Replicaset { get; init; }
}
