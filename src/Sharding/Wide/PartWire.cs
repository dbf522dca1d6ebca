using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Kinds of calls of <see cref="PartWire"/>, with their further arguments. The first three go from the decider to a part, and are answered with true or false.</summary>
internal enum PartCall
{
    /// <summary>
    /// The block's UUID, the part's statements, the decider, since 0.3.0 the places. True when the part is prepared and acknowledged.
    /// </summary>
    Prepare = 1,

    /// <summary>The transaction's UUID. Answered when the part is applied and acknowledged, also for a second time.</summary>
    Commit = 2,

    /// <summary>The block's UUID. The part is an open block again.</summary>
    BackOut = 3,

    /// <summary>
    /// To the decider, since 0.3.0 also to the home: a text and a number that only 0.2.0 uses, for a hold. Then the UUID of each
    /// transaction, and true when it is not to be decided any more. The answer has for each true when it is committed, false when it never
    /// will be, and nil while it is open.
    /// </summary>
    Ask = 4,

    /// <summary>
    /// From the home, since 0.3.0: a replicaset that the owner must know to be expelled, or "". Gives <see cref="OwnerDoubts"/>.
    /// </summary>
    Doubts = 5,

    /// <summary>
    /// From the home, since 0.3.0: the UUID of a block whose decider is lost, and true to commit it. Answered as COMMIT is.
    /// </summary>
    Settle = 6,

    /// <summary>
    /// To the home, since 0.3.0: the replicasets of a cut, deciders that it should include, and the loan's longest life in microseconds.
    /// The answer is an array: the number of the loan, that of the cut, the deciders that the cut lacks, and whether it has closed buckets.
    /// </summary>
    LendCut = 7,

    /// <summary>To the home, since 0.3.0: the number of a loan. Its views may close.</summary>
    ReturnCut = 8,

    /// <summary>
    /// To the home, since 0.3.0: the owner, for how many microseconds its waits have stood, and the tickets of each waiter and holder.
    /// The answer is an array of the waiters that have to fail.
    /// </summary>
    ReportWaits = 9,
}

/// <summary>Calls <see cref="PartWire.Procedure"/> at the primary of a replicaset. Throws <see cref="PeerException"/>.</summary>
internal delegate ValueTask<ReadOnlyMemory<byte>> PartCaller(string replicaset, ReadOnlyMemory<byte> arguments, CancellationToken cancel);

/// <summary>
/// How deciders and parts call each other (docs/internals/commits.md). The arguments begin with a <see cref="PartCall"/>.
/// Any call may be lost, and any but PREPARE may come twice. Thread-safe.
/// </summary>
/// <param name="failoverTime">About a failover; zero for a second.</param>
/// <param name="life">Cancelled when this reign is over.</param>
internal sealed class PartWire(PartCaller caller, TimeSpan failoverTime, TimeProvider time, CancellationToken life)
{
    public const string Procedure = ".proc_block_part";

    private readonly TimeSpan failover = failoverTime > TimeSpan.Zero ? failoverTime : TimeSpan.FromSeconds(1);

    /// <summary>This one.</summary>
    public required string Replicaset { get; init; }

    /// <inheritdoc cref="OwnerPeers.FateOf"/>
    public required Func<string, ReplicasetFate> FateOf { get; init; }

    /// <inheritdoc cref="OwnerPeers.AreAllUpgraded"/>
    public required Func<bool> AreAllUpgraded { get; init; }

    /// <inheritdoc cref="OwnerPeers.IsDiskFull"/>
    public Func<bool> IsDiskFull { get; init; } = () => false;

    public TimeProvider Time => time;

    /// <summary>Between two tries of a call.</summary>
    public TimeSpan Pause => failover / 40;

    /// <summary>An owner that is away for longer is not waited for: a failover takes less.</summary>
    public TimeSpan Patience => failover * 3;

    /// <summary>False also when there is no answer.</summary>
    public Task<bool> TellAsync(string owner, PartCall call, Guid block)
    {
        MsgPackWriter arguments = Begin(call, 1);
        arguments.WriteBinary(block.ToByteArray());
        return TellAsync(owner, arguments);
    }

    /// <summary>Has all parts but the decider's prepared. False for each that has not answered.</summary>
    public Task<bool[]> PrepareAsync(Guid block, BlockPart[] parts)
    {
        string[] places = AreAllUpgraded() ? [.. parts.Select(part => part.Owner)] : [];
        return Task.WhenAll(parts.Select(part =>
        {
            MsgPackWriter arguments = Begin(PartCall.Prepare, 4);
            arguments.WriteBinary(block.ToByteArray());
            arguments.WriteInt64(part.Statements);
            arguments.WriteString(Replicaset);
            arguments.WriteTexts(places);
            return TellAsync(part.Owner, arguments);
        }));
    }

    /// <summary>The outcomes, in the order of the parts; null when there is no answer.</summary>
    public async Task<bool?[]?> AskAsync(string decider, IReadOnlyList<(Guid Id, bool Refuses)> parts)
    {
        if (decider == PartNote.Home && !AreAllUpgraded())
        {
            return null;
        }

        MsgPackWriter arguments = Begin(PartCall.Ask, 2 + (2 * parts.Count));
        arguments.WriteString("");
        arguments.WriteInt64(0);
        foreach ((Guid id, bool refuses) in parts)
        {
            arguments.WriteBinary(id.ToByteArray());
            arguments.WriteBoolean(refuses);
        }

        return await CallAsync(decider, arguments).ConfigureAwait(false) is { } answer ? Outcomes(new MsgPackReader(answer.Span)) : null;
    }

    /// <summary>Returns null when there is no answer in time.</summary>
    public async ValueTask<ReadOnlyMemory<byte>?> CallAsync(string owner, MsgPackWriter arguments)
    {
        // a silent primary may have a successor by then
        using TimeLimit limit = time.Limit(failover / 2, life);
        try
        {
            return await caller(owner, arguments.WrittenMemory, limit.Token).AsTask().WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is PeerException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Reads the arguments of ASK.</summary>
    public static List<(Guid Id, bool Refuses)> ReadQuestion(ref MsgPackReader arguments)
    {
        arguments.Skip();
        arguments.Skip();
        return arguments.ReadRest(static (ref from) => (new Guid(from.ReadBinary()), from.ReadBoolean()));
    }

    /// <summary>The answer to ASK.</summary>
    public static ReadOnlyMemory<byte> Answer(IReadOnlyList<bool?> outcomes)
    {
        var answer = new MsgPackWriter(16);
        answer.WriteArrayHead(outcomes.Count);
        foreach (bool? outcome in outcomes)
        {
            if (outcome is { } isCommitted)
            {
                answer.WriteBoolean(isCommitted);
            }
            else
            {
                answer.WriteNil();
            }
        }

        return answer.WrittenMemory;
    }

    /// <summary>The answer to the other calls.</summary>
    public static ReadOnlyMemory<byte> Answer(bool isDone)
    {
        var answer = new MsgPackWriter(16);
        answer.WriteBoolean(isDone);
        return answer.WrittenMemory;
    }

    /// <summary>Begins the arguments of a call that has so many further ones.</summary>
    public static MsgPackWriter Begin(PartCall call, int further)
    {
        var arguments = new MsgPackWriter(64);
        arguments.WriteArrayHead(1 + further);
        arguments.WriteInt64((long)call);
        return arguments;
    }

    private static bool?[] Outcomes(MsgPackReader answer) =>
        answer.ReadList<bool?>(static (ref from) => from.TryReadNil() ? null : from.ReadBoolean());

    private async Task<bool> TellAsync(string owner, MsgPackWriter arguments) =>
        await CallAsync(owner, arguments).ConfigureAwait(false) is { } answer && new MsgPackReader(answer.Span).ReadBoolean();
}
