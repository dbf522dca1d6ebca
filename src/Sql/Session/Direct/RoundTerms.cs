namespace Picodata.Sql;

/// <summary>What the client's instance allows a round in a <see cref="RentedSession"/>, and gives it.</summary>
public record RoundTerms
{
    /// <summary>For the time between rounds.</summary>
    internal static RoundTerms None { get; } = new();

    /// <summary>The client's prepared statements that the round names.</summary>
    public (string Name, DirectText Text)[] Prepared { get; init; } = [];

    /// <summary>It may commit writes. Otherwise the home repeats it after a lost answer.</summary>
    public bool MayCommit { get; set; }

    /// <summary>The value that the client's instance has drawn for a key.</summary>
    public DrawnValue? Drawn { get; set; }

    /// <summary>The <see cref="Storage.Transaction.Ticket"/> of its transaction at all owners.</summary>
    public long LockTicket { get; init; }

    public RoundClient Client { get; init; }

    /// <summary>The round was placed without a key. It goes on to another owner if its first spread rows are there.</summary>
    public bool MayTravel { get; set; }

    /// <summary>The round ends with its only query, and its client can get that query's rows before the round's end.</summary>
    public virtual bool MayStream => false;

    /// <summary>The client's <see cref="SessionState.Settings"/>, for a round that may change its session. Else null.</summary>
    public byte[]? Settings { get; set; }

    /// <summary>The client's <see cref="DirectDraws.Taken"/>, for a round that seems to ask for such a value. Else empty.</summary>
    public (uint SequenceOid, long Value)[] Taken { get; init; } = [];
}

/// <summary>What the instance that runs a round gives it.</summary>
/// <param name="Ticket">Taken before the round is planned. Null when the round may use no rows.</param>
/// <param name="Lost">As for <see cref="IDirectRows.Enter"/>.</param>
public readonly record struct RoundMeans(IDirectTicket? Ticket, INotificationCourier? Courier = null, CancellationToken Lost = default);

/// <summary>What a round knows of its client, beside the profile.</summary>
/// <param name="SenderId">The process id of its session. Null when that has to send the round's notifications itself.</param>
/// <param name="Address">As <see cref="SessionOptions.RemoteAddress"/>.</param>
/// <param name="MayHaveCursors">True unless its session is known to hold no cursor.</param>
public readonly record struct RoundClient(int? SenderId, string? Address = null, bool MayHaveCursors = false);

/// <summary>What a round has left.</summary>
/// <param name="Refusal">Not null when the round was taken back, and the home has to run it.</param>
public readonly record struct RoundOutcome(HomeReason? Refusal)
{
    /// <summary>The values that it has drawn from sequences, also if it was taken back.</summary>
    public DrawnValue[] Drawn { get => field ?? []; init; }

    /// <summary>With a refusal: the replicaset that should run it again, such as that of its first rows. Else null.</summary>
    public string? Owner { get; init; }

    /// <summary>
    /// The block that it has begun or continued; null for none. After a rollback it has fewer statements than the owners, and the
    /// client's instance has to tell them.
    /// </summary>
    public BlockState? Block { get; init; }

    /// <summary>Null when it has left the client's session as it was.</summary>
    public SessionChange? Change { get; init; }

    /// <summary>The client's instance still has to do this to <see cref="Block"/>.</summary>
    public BlockEnd End { get; init; }
}

/// <summary>How a round has ended its block.</summary>
public enum BlockEnd
{
    None,
    Commit,
    Rollback,
}
