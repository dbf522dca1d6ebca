using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>An owner's reply to a <see cref="DirectRequest"/>. The default leaves the request to the home.</summary>
/// <param name="Answer">
/// The client's messages before ReadyForQuery, or the ErrorResponse of a commit. Null when nothing has happened.
/// </param>
public readonly record struct DirectReply(byte[]? Answer)
{
    /// <summary>Why there is no answer.</summary>
    public HomeReason Reason { get; init; }

    /// <inheritdoc cref="RoundOutcome.Owner"/>
    public string? Owner { get; init; }

    /// <inheritdoc cref="RoundOutcome.Drawn"/>
    public DrawnValue[] Drawn { get => field ?? []; init; }

    /// <inheritdoc cref="RoundOutcome.Block"/>
    public BlockState? Block { get; init; }

    /// <inheritdoc cref="RoundOutcome.End"/>
    public BlockEnd End { get; init; }

    /// <summary>The <see cref="DirectText.Shape"/> that a description has told the client; 0 for other answers.</summary>
    public ulong Shape { get; init; }

    /// <summary>True when the answer has an ErrorResponse.</summary>
    public bool HasError { get; init; }

    /// <summary>Null when there is an answer.</summary>
    public HomeReason? Refusal => Answer is null ? Reason : null;

    public static DirectReply Left(HomeReason reason) => new(null) { Reason = reason };
}
