using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The service <c>branch</c>: how the coordinator drives its branches at the primary of another replicaset (docs/internals/sharding.md). Version 1:
///
/// The coordinator opens streams with a <see cref="BranchOpening"/>. A refusal is a <see cref="PeerException"/>; with code <see cref="WrongEpoch"/> the coordinator begins a new epoch.
/// A frame is length (4, little endian, of what follows), kind (1) and a body of MessagePack values. One call at a time is on its way, and only STOP comes beside it; what has no answer rides with the next call that has one, and an error of it is
/// that call's answer.
///
/// Each stream names an epoch. Before the owner serves a stream, it ends those of earlier epochs and coordinators with their branches, and resolves the parts that these have prepared.
/// While a member runs 0.2.0, an epoch begins with one of the <see cref="Handshakes"/>.
///
/// A stream serves one branch after the other. Kinds of calls are those of <see cref="BranchCall"/>; answers:
///   DONE            three numbers, then raw bytes: see <see cref="BranchReply"/>
///   FAILED          SQLSTATE, message, detail, hint, table, constraint (nil where there is none)
///   WAITING         the call goes on; at least every <see cref="Heartbeat"/>, so that who is silent for <see cref="Silence"/> is lost
/// and behind DONE of a commit, when its end is known, a second DONE or FAILED.
///
/// W1 When a stream ends its branch ends, unless it is prepared.
/// W2 When an answer does not come, nobody knows whether the call was done. A coordinator that has lost a stream in a call begins a new epoch.
/// </summary>
internal static class BranchWire
{
    public const string Service = "branch";

    public const int Version = 1, WrongEpoch = 1001, MostBytes = 256 << 20;

    public static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(1), Silence = TimeSpan.FromSeconds(4);

    public static void WriteTable(MsgPackWriter writer, SpreadTable table)
    {
        writer.WriteUInt64(table.SpaceId);
        writer.WriteInt64(table.BucketCount);
        writer.WriteNumbers(table.KeyFields);
        writer.WriteNumbers(table.PrimaryFields);
    }

    public static SpreadTable ReadTable(ref MsgPackReader reader) => new(reader.ReadUInt32(), (int)reader.ReadInt64(), reader.ReadNumbers(), reader.ReadNumbers());

    /// <summary>True for calls that somebody waits for.</summary>
    public static bool IsAnswered(BranchCall call) =>
        call is >= BranchCall.View and not (>= BranchCall.Ticket and <= BranchCall.TrimBatch);
}

/// <summary>Kinds of frames: calls, with what is in them.</summary>
internal enum BranchCall : byte
{
    /// <summary>Isolation level, the coordinator's term. A new branch; the one before is disposed of.</summary>
    Begin = 1,

    /// <summary>LSN of the home's log up to which the definitions must be here (S6).</summary>
    Statement = 2,

    /// <summary>True when it takes back.</summary>
    EndStatement = 3,

    /// <summary>Number of the scan.</summary>
    EndScan = 4,

    /// <summary>Savepoint; since 0.3.0 the new ticket follows.</summary>
    RollbackTo = 5,

    Rollback = 6,

    /// <summary>Sent while RUN or CONTINUE of a fragment, or AWAIT LOCK, is on its way: that call is to end soon. Nothing when it has ended.</summary>
    Stop = 7,

    /// <summary>Other statements run inside of the running one, until RESUME. Since 0.2.0, as the functions that need it.</summary>
    Suspend = 8,

    Resume = 9,

    /// <summary>The traceparent of the call that follows. After a handshake, only to an owner that has asked for it there.</summary>
    Trace = 10,

    /// <summary>This and the next two are sent by 0.2.0, and ignored: no direct statement runs here under its coordinator.</summary>
    HoldDirect = 11,

    ReleaseDirect = 12,

    KeepLocks = 13,

    /// <summary>From an owner, since 0.3.0: the UUID of a block, and its statements here. If this fails, so do all calls of the branch.</summary>
    Join = 14,

    /// <summary>As <see cref="Statement"/>, with a view that is <see cref="NoCut.Gated"/>; since 0.2.0 the fields of a <see cref="ReadScope"/> follow. From here on calls are answered.</summary>
    View = 16,

    /// <summary>Space, index, true for the latest, key.</summary>
    Get = 17,

    /// <summary>Space, index, descending, from, inclusive, to, inclusive; a bound is binary.</summary>
    Scan = 18,

    /// <summary>Space, bucket count, fields of the distribution key, fields of the primary key, buckets (arrays).</summary>
    Find = 19,

    /// <summary>Number of the scan.</summary>
    Continue = 20,

    /// <summary>Space, true for as found, with a ticket the mode, primary key.</summary>
    Lock = 21,

    /// <summary>Kind of write, space, key and tuple (binary).</summary>
    Write = 22,

    /// <summary>Kind of write, space, then the rows. Updates since 0.3.0.</summary>
    WriteAll = 23,

    Commit = 24,

    /// <summary>UUID; since 0.3.0, the other fields of a <see cref="PartPromise"/> may follow.</summary>
    Prepare = 25,

    CommitPrepared = 26,

    RollbackPrepared = 27,

    /// <summary>A fragment.</summary>
    Run = 28,

    /// <summary>Space, with a ticket the mode and the purpose, then primary keys.</summary>
    LockAll = 29,

    /// <summary>Space, then primary keys.</summary>
    Take = 30,

    /// <summary>Nothing. Known since version 0.2.0 of the program, as is the isolation level that needs it.</summary>
    Certify = 31,

    /// <summary>Booleans.</summary>
    Decided = 32,

    /// <summary>Nothing; answered as a scan. Since 0.2.0, as PREPARE TRANSACTION, which needs it.</summary>
    Writes = 33,

    /// <summary>Sent by 0.2.0 after <see cref="HoldDirect"/>. The answer's first number is 1: there was no direct commit.</summary>
    ConfirmDirect = 34,

    /// <summary>Space, most tuples. The answer's numbers are the table's rows and writes. Since 0.2.0.</summary>
    Sample = 35,

    /// <summary>
    /// UUID of a direct block, its statements, and since 0.3.0 those before each savepoint. See <see cref="AdoptedStage"/> for the answer.
    /// </summary>
    Adopt = 36,

    ConfirmAdoption = 37,

    /// <summary>After JOIN, as the next: a list of tables. The answer's first number is 1 when the statement is kept.</summary>
    Keep = 38,

    /// <summary>Nothing. It never fails.</summary>
    TakeBack = 39,

    /// <summary>The number of a cut. The answer's numbers are 1 when the image is open, and the activity. Since 0.3.0, as the next three.</summary>
    Image = 48,

    /// <summary>Nothing. The answer's bytes are the replicaset's UUID, then term, start of the term and LSN.</summary>
    ConfirmCut = 49,

    /// <summary>The order, in the first call. The answer's bytes are a message of the part's maker.</summary>
    MakePart = 50,

    /// <summary>Nothing. The answer's numbers are the activity and the archived LSN, or -1.</summary>
    Progress = 51,

    /// <summary>A request (<see cref="LockWire"/>), then microseconds. Since 0.3.0, as the next seven.</summary>
    AwaitLock = 52,

    /// <summary>Nothing; answered as a scan.</summary>
    RowLocks = 53,

    /// <summary>A description (<see cref="DefinitionTrial"/>).</summary>
    TryDefinition = 54,

    /// <summary>Space, index, then keys. The answer's first number is the position of the first key without a row, or -1.</summary>
    FindMissing = 55,

    /// <summary>The ticket, true when it seizes locks. This and the next three have no answer.</summary>
    Ticket = 56,

    /// <summary>Its number. Both ends count the savepoints, and the owner ends the stream if they differ.</summary>
    Savepoint = 57,
    StopWaiting = 58,

    /// <summary>The rows that stay.</summary>
    TrimBatch = 59,

    /// <summary>As <see cref="Statement"/>, then the number of a cut and microseconds. Gives a <see cref="HoldAnswer"/>. Since 0.3.0, as the next three.</summary>
    Hold = 60,

    /// <summary>An <see cref="OpenOrder"/>. The answer has the fields of an <see cref="OpenAnswer"/>: the last two as bits of one number.</summary>
    Open = 61,

    /// <summary>As <see cref="View"/>, then the number of a cut, or 0. The answer's first number is 1 when there is a view.</summary>
    TryView = 62,

    /// <summary>Nothing, and needs no branch. The answer shows that the earlier epochs have ended.</summary>
    Fence = 63,

    Prepared = 64,

    Done = 65,

    Failed = 66,

    Waiting = 67,

    /// <summary>A call of the coordinator, with a future row of <c>_index</c>. Since 0.3.0.</summary>
    DraftIndex = 68,

    /// <summary>The number under which other branches can adopt the view. Since 0.3.0.</summary>
    ExportView = 69,

    /// <summary>Space, index, then keys. The answer's bytes are a page (<see cref="KeySearch.FillPage"/>). Since 0.3.0.</summary>
    LookUp = 70,

    /// <summary>Space, a rule (<see cref="LockWire"/>), then tuples. Since 0.3.0.</summary>
    UpsertAll = 71,

    /// <summary>From here on: frames of <see cref="LeaseWire"/>. <see cref="SequenceWire"/> uses the first two.</summary>
    Ask = 96,

    State = 97,

    Confirm = 98,

    Return = 99,
}

/// <summary>What DONE says.</summary>
/// <param name="First">A scan's number, where to go on taking, or the outcome of a lock or a write.</param>
/// <param name="Second">The index of a duplicate.</param>
/// <param name="Savepoint">What <see cref="IBranch.SavepointAsync"/> would give behind this call, for a branch without a ticket.</param>
/// <param name="Bytes">Rows.</param>
internal readonly record struct BranchReply(long First, long Second, long Savepoint, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Of a lock or a write. The upper half of the first number is the row. With MustWait the bytes are the conflict.</summary>
    public BranchAnswer Answer => new((WriteOutcome)(int)First, (uint)Second, Bytes)
    {
        Row = (int)(First >> 32),
        Conflict = (WriteOutcome)(int)First == WriteOutcome.MustWait ? LockWire.Decode(Bytes.Span) : null,
    };

    public static BranchReply Of(BranchAnswer answer) => new(
        (long)answer.Outcome | ((long)answer.Row << 32), answer.IndexId, 0,
        answer.Conflict is { } conflict ? LockWire.Encode(conflict) : answer.Tuple);
}

/// <summary>How a stream relates to <see cref="Handshakes"/>.</summary>
internal enum StreamKind
{
    /// <summary>It needs none, and no stream of its epoch is open yet. Since 0.3.0, as the next.</summary>
    First,

    /// <summary>It needs none. A primary that does not know its epoch refuses it: the other streams lead to an earlier primary.</summary>
    Further,

    Handshake,

    /// <summary>It is refused unless its epoch has had one.</summary>
    AfterHandshake,

    /// <summary>An owner coordinates. It belongs to no epoch, and its branches begin with <see cref="BranchCall.Join"/>.</summary>
    OfOwner,
}

/// <summary>What the coordinator says when it opens a stream.</summary>
/// <param name="Cluster">UUID of the cluster.</param>
/// <param name="Name">Instance that coordinates.</param>
/// <param name="Term">Reign of the home replicaset in which it does. It may get a new one and go on.</param>
/// <param name="Process">The coordinator's own UUID, another one in each life.</param>
/// <param name="Epoch">Grows within a process.</param>
internal sealed record BranchOpening(Guid Cluster, string Name, long Term, Guid Process, long Epoch, StreamKind Kind)
{
    public bool IsOfUpgrade => Kind is StreamKind.Handshake or StreamKind.AfterHandshake;

    public bool MayBeginEpoch => Kind is StreamKind.Handshake or StreamKind.First;

    public byte[] Encode()
    {
        var writer = new MsgPackWriter(128);
        writer.WriteArrayHead(IsOfUpgrade ? 7 : Kind == StreamKind.OfOwner ? 9 : 8);
        writer.WriteInt64(BranchWire.Version);
        writer.WriteString(Cluster.ToString("D"));
        writer.WriteString(Name);
        writer.WriteInt64(Term);
        writer.WriteString(Process.ToString("D"));
        writer.WriteInt64(Epoch);
        writer.WriteBoolean(Kind == StreamKind.Handshake);
        if (!IsOfUpgrade)
            writer.WriteBoolean(Kind == StreamKind.First);
        if (Kind == StreamKind.OfOwner)
            writer.WriteBoolean(true);
        return writer.ToArray();
    }

    /// <summary>Throws <see cref="PeerException"/> for what is none.</summary>
    public static BranchOpening Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        return reader.TryReadArrayHead(out int fields) && fields >= 7 && reader.TryReadInt64(out long version) && version == BranchWire.Version
            && reader.TryReadString(out ReadOnlySpan<byte> uuid) && Guid.TryParse(uuid, out Guid cluster) && reader.TryReadString(out ReadOnlySpan<byte> name)
            && reader.TryReadInt64(out long term) && reader.TryReadString(out ReadOnlySpan<byte> life) && Guid.TryParse(life, out Guid process)
            && reader.TryReadInt64(out long epoch) && reader.TryReadBoolean(out bool isHandshake)
            ? new BranchOpening(cluster, System.Text.Encoding.UTF8.GetString(name), term, process, epoch, fields > 8 ? StreamKind.OfOwner : KindOf(isHandshake, fields > 7 && reader.TryReadBoolean(out bool isFirst) ? isFirst : null))
            : throw new PeerException(PeerFailure.Refused, $"invalid request for a transaction stream: expected protocol version {BranchWire.Version}");
    }

    /// <summary>True when this stream ends what was opened by the other (S5).</summary>
    public bool IsLaterThan(BranchOpening other) => Process == other.Process ? Epoch > other.Epoch : Term >= other.Term;

    public bool IsOfSameEpoch(BranchOpening other) => (Process, Epoch) == (other.Process, other.Epoch);

    private static StreamKind KindOf(bool isHandshake, bool? isFirst) =>
        isFirst is { } first ? (first ? StreamKind.First : StreamKind.Further) : isHandshake ? StreamKind.Handshake : StreamKind.AfterHandshake;
}
