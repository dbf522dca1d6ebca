using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>An owner's reply to a <see cref="DirectRequest"/>. The default leaves the request to the home.</summary>
/// <param name="Answer">
/// The client's messages after any streamed ones and before ReadyForQuery, or the ErrorResponse of a commit.
/// Null when nothing has happened.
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

    /// <inheritdoc cref="RoundOutcome.Change"/>
    public SessionChange? Change { get; init; }

    /// <summary>The <see cref="DirectText.Shape"/> of the statement of <see cref="DirectRequest.Describes"/>; else 0.</summary>
    public ulong Shape { get; init; }

    /// <summary>
    /// That statement's ParameterDescription, and its RowDescription or NoData, in UTF-8. Or the CopyInResponse of a reply that
    /// <see cref="Prompts"/>. Else empty.
    /// </summary>
    public byte[] Description { get => field ?? []; init; }

    /// <summary>True when a COPY was taken back only because the request lacks its data.</summary>
    public bool Prompts => Answer is null && Description.Length > 0;

    /// <summary>True when the answer has an ErrorResponse.</summary>
    public bool HasError { get; init; }

    /// <summary>Null when there is an answer.</summary>
    public HomeReason? Refusal => Answer is null ? Reason : null;

    public static DirectReply Left(HomeReason reason) => new(null) { Reason = reason };

    /// <summary>Takes the place of a reply that does not arrive. The home repeats a round that cannot have committed.</summary>
    public static DirectReply Lost(DirectRequest request, string reason) => !request.MayCommit ? default : Of(
        new DbException(
            SqlStates.StatementCompletionUnknown, $"it is not known whether the transaction was committed: {reason}",
            hint: "check whether its changes were applied before running it again"),
        request.Profile.Encoding);

    /// <summary>A reply whose answer is only an ErrorResponse.</summary>
    public static DirectReply Of(DbException error, ClientEncoding encoding)
    {
        using var writer = new FrameWriter { Types = new TypeContext { Encoding = encoding } };
        writer.Error(error, "ERROR");
        return new DirectReply(writer.Written.ToArray()) { HasError = true };
    }
}
