using System.Diagnostics;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// All that another instance needs to run one round of a client, and to answer it (docs/internals/direct.md).
/// The client's instance completes it while it finds the route. Nobody changes it once it has been sent.
/// </summary>
/// <param name="Profile">Of the client's session (<see cref="DirectHandover.Profile"/>).</param>
/// <param name="Messages">As the client has sent them. Empty with an <see cref="Action"/>.</param>
/// <param name="Block">The client's open block; null for none. With a commit it has only the parts that have written.</param>
public sealed record DirectRequest(SessionProfile Profile, ReadOnlyMemory<byte> Messages, BlockState? Block) : RoundTerms
{
    /// <summary>The name of the statement that it prepares for later rounds; null for none. The reply gives its types.</summary>
    public string? Describes { get; init; }

    /// <summary>It only describes a statement, or only uses its client's session. The home can answer it as well.</summary>
    public bool NeedsNoRows { get; set; }

    /// <inheritdoc cref="DirectRound.IsOpen"/>
    public bool IsOpen => DirectRound.AreOpen(Messages.Span);

    /// <summary>
    /// The tables that it is expected to use, and the one bucket that has decided its place, if any. The owner first waits briefly for
    /// changes of these tables, and for prepared parts in that bucket.
    /// </summary>
    public (uint[] Spaces, int? Bucket) Expected { get; set; } = ([], null);

    /// <summary>The client's instance has a place for a large answer (<see cref="LargeRoom"/>).</summary>
    public bool MayBeLarge { get; set; }

    public override bool MayStream => Receiver is not null && !NeedsNoRows;

    /// <summary>Gets the streamed rows. Null when its answer has to be held back.</summary>
    public IAnswerReceiver? Receiver { get; set; }

    /// <summary>A replica may run it.</summary>
    public bool MayBeStale { get; init; }

    /// <summary>What is to be done to the block's part in place of messages. A success has an empty answer.</summary>
    public PartAction Action { get; init; }

    /// <summary>The statements that <see cref="PartAction.TakeBack"/> leaves.</summary>
    public int KeptStatements { get; init; }

    /// <summary>The span at the client's instance. Null unless the request is traced, and has come from another instance.</summary>
    public ActivityContext? TraceParent { get; init; }

    /// <summary>What is on its way to the <see cref="Expected"/> rows, and would fail this ticket. The task ends soon.</summary>
    internal Task? ObstacleFor(IDirectTicket? ticket) => ticket?.WaitForChanges(Expected.Spaces)
        ?? (Expected.Bucket is { } only ? ticket?.WaitForPrepared(Expected.Spaces, only) : null);

    internal static DirectRequest For(PartAction action, SessionProfile profile, BlockState block, BlockPart[] parts) =>
        new(profile, default, new BlockState(block.Id, block.StartedAt, block.IsReadOnly) { Parts = parts }) { Action = action };
}

/// <summary>What a client's instance asks an owner to do with its part of a block.</summary>
public enum PartAction
{
    None,

    /// <summary>The owner decides the commit of all parts that the request names.</summary>
    Commit,

    /// <inheritdoc cref="IDirectRows.TakeBack"/>
    TakeBack,

    /// <inheritdoc cref="IDirectRows.WatchAsync"/>
    Watch,

    /// <summary>Takes back the running round that has the request's ticket. It needs no block.</summary>
    Stop,
}
