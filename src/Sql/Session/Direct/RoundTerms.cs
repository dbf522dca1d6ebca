namespace Picodata.Sql;

/// <summary>What a round may do in a <see cref="RentedSession"/>.</summary>
/// <param name="Ticket">Taken before the round is planned. Null when the round may use no rows.</param>
/// <param name="Prepared">The client's prepared statements that the round names.</param>
/// <param name="MayCommit">False when the client's instance would have the round repeated after a lost answer.</param>
/// <param name="Drawn">The value that the client's instance has drawn for a key.</param>
/// <param name="Lost">As for <see cref="IDirectRows.Enter"/>.</param>
public sealed record RoundTerms(
    IDirectTicket? Ticket, (string Name, DirectText Text)[] Prepared, bool MayCommit = false, DrawnValue? Drawn = null,
    CancellationToken Lost = default)
{
    /// <summary>For the time between rounds.</summary>
    internal static RoundTerms None { get; } = new(null, []);

    /// <summary>The <see cref="Storage.Transaction.Ticket"/> of its transaction at all owners.</summary>
    public long LockTicket { get; init; }

    public RoundClient Client { get; init; }

    public INotificationCourier? Courier { get; init; }

    /// <summary>The round was placed without a key. It goes on to another owner if its first spread rows are there.</summary>
    public bool MayTravel { get; init; }

    /// <summary>The round ends with its only query, and its client can get that query's rows before the round's end.</summary>
    public bool MayStream { get; init; }

    /// <summary>The client's <see cref="SessionState.Settings"/>, for a round that may change its session. Else null.</summary>
    public byte[]? Settings { get; init; }

    /// <summary>The client's <see cref="DirectDraws.Taken"/>, for a round that seems to ask for such a value. Else empty.</summary>
    public (uint SequenceOid, long Value)[] Taken { get; init; } = [];
}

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
