using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>An owner's reply to a <see cref="DirectRequest"/>. The default leaves the request to the home.</summary>
/// <param name="Answer">
/// The client's messages from BindComplete or RowDescription to CommandComplete, or the ErrorResponse of a commit. Null when nothing has
/// happened.
/// </param>
public readonly record struct DirectReply(byte[]? Answer)
{
    /// <summary>Why there is no answer.</summary>
    public HomeReason Reason { get; init; }

    /// <inheritdoc cref="IDirectSession.Drawn"/>
    public DrawnValue[] Drawn { get => field ?? []; init; }

    /// <inheritdoc cref="IDirectSession.Changed"/>
    public LocalSetting[] Changed { get => field ?? []; init; }

    /// <summary>The block has written or locked rows at this owner.</summary>
    public bool HasWritten { get; init; }

    /// <inheritdoc cref="IDirectTicket.OtherParts"/>
    public BlockPart[] OtherParts { get => field ?? []; init; }

    /// <summary>The <see cref="DirectText.Shape"/> that a description has told the client; 0 for other answers.</summary>
    public ulong Shape { get; init; }

    public static DirectReply Left(HomeReason reason) => new(null) { Reason = reason };
}
