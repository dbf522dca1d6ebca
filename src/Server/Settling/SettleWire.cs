using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// The steps of <c>picodata settle</c>. Each can be repeated, and each but FILL is answered with a <see cref="SettleState"/>.
/// </summary>
internal enum SettleStep
{
    /// <summary>Changes nothing.</summary>
    Plan = 1,

    /// <summary>Expels the replicaset, and ends its transactions.</summary>
    Begin = 2,

    /// <summary>Brings one <see cref="FillPage"/>. The answer counts the rows of its batch that lie outside of their bounds.</summary>
    Fill = 3,

    /// <summary>Notes in the catalog that nothing waits for the replicaset.</summary>
    Finish = 4,
}

/// <summary>
/// The arguments of <see cref="Procedure"/>: an array of step, replicaset, archived decisions, rollbacks, and the page or nil.
/// </summary>
internal sealed record SettleRequest(SettleStep Step, SettlementOrder Order, FillPage? Page = null)
{
    /// <summary>Any instance takes it, and sends it on to the home's primary as <see cref="AtHome"/>.</summary>
    public const string Procedure = ".proc_settle", AtHome = ".proc_settle_at_home";

    /// <summary>The code of a refusal that may pass by itself.</summary>
    public const int TryAgain = 10901;

    public static SettleRequest Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        reader.ReadArrayHead();
        var step = (SettleStep)reader.ReadInt64();
        var order = new SettlementOrder(reader.ReadString(), reader.ReadIds().ToHashSet(), reader.ReadIds());
        return new SettleRequest(step, order, reader.TryReadNil() ? null : FillPage.Read(ref reader));
    }

    public byte[] Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(5);
        writer.WriteInt64((long)Step);
        writer.WriteString(Order.Replicaset);
        writer.WriteIds(Order.Archived);
        writer.WriteIds(Order.Rollbacks);
        if (Page is null)
        {
            writer.WriteNil();
        }

        Page?.Write(writer);
        return writer.ToArray();
    }
}

/// <summary>A page of the rows of some buckets. The home collects the pages of a batch, and commits them with the last one.</summary>
/// <param name="Number">From 0.</param>
/// <param name="Rows">Stored tuples, one after the other.</param>
/// <param name="Buckets">All buckets of the batch, on its last page; empty on the others.</param>
internal sealed record FillPage(Guid Batch, int Number, uint SpaceId, ReadOnlyMemory<byte> Rows, IReadOnlyList<int> Buckets)
{
    public static FillPage Read(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new FillPage(
            new Guid(reader.ReadBinary()), (int)reader.ReadInt64(), reader.ReadUInt32(), reader.ReadBinary().ToArray(),
            reader.ReadNumbers());
    }

    public void Write(MsgPackWriter writer)
    {
        writer.WriteArrayHead(5);
        writer.WriteBinary(Batch.ToByteArray());
        writer.WriteInt64(Number);
        writer.WriteUInt64(SpaceId);
        writer.WriteBinary(Rows.Span);
        writer.WriteNumbers(Buckets);
    }
}

/// <summary>A table that has buckets at the lost replicaset.</summary>
/// <param name="KeyFields">The fields of its distribution key. Empty for a whole table.</param>
/// <param name="HoldsRows">False for a partitioned table whose rows are all in its partitions.</param>
internal sealed record LostTable(
    uint SpaceId, string Name, int BucketCount, IReadOnlyList<int> KeyFields, IReadOnlyList<int> Buckets, TableShape Shape, bool HoldsRows)
{
    public static LostTable Read(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new LostTable(
            reader.ReadUInt32(), reader.ReadString(), (int)reader.ReadInt64(), reader.ReadNumbers(), reader.ReadNumbers(),
            TableShape.Read(ref reader), reader.ReadBoolean());
    }

    public int BucketOf(ReadOnlySpan<byte> tuple) => BucketHash.Of(tuple, KeyFields, BucketCount);

    public void Write(MsgPackWriter writer)
    {
        writer.WriteArrayHead(7);
        writer.WriteUInt64(SpaceId);
        writer.WriteString(Name);
        writer.WriteInt64(BucketCount);
        writer.WriteNumbers(KeyFields);
        writer.WriteNumbers(Buckets);
        Shape.Write(writer);
        writer.WriteBoolean(HoldsRows);
    }
}

/// <summary>How far a replicaset is settled, as the home's primary sees it.</summary>
/// <param name="Uuid">Of the replicaset.</param>
/// <param name="Clusters">The UUIDs that the cluster has had while the replicaset was a member, the newest first.</param>
/// <param name="Standing">Lines for the operator about the replicaset, its members and silent survivors.</param>
/// <param name="Transactions">A line for each unfinished transaction, with its outcome.</param>
/// <param name="Waiting">The ids of these transactions.</param>
/// <param name="Committed">The transactions that settlements have committed.</param>
internal sealed record SettleState(
    Guid Uuid,
    IReadOnlyList<Guid> Clusters,
    IReadOnlyList<string> Standing,
    IReadOnlyList<LostTable> Tables,
    IReadOnlyList<string> Transactions,
    IReadOnlyList<Guid> Waiting,
    IReadOnlyList<Guid> Committed)
{
    public static SettleState Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        reader.ReadArrayHead();
        return new SettleState(
            new Guid(reader.ReadBinary()), reader.ReadIds(), reader.ReadTexts(), reader.ReadList(LostTable.Read), reader.ReadTexts(),
            reader.ReadIds(), reader.ReadIds());
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(7);
        writer.WriteBinary(Uuid.ToByteArray());
        writer.WriteIds(Clusters);
        writer.WriteTexts(Standing);
        writer.WriteList(Tables, table => table.Write(writer));
        writer.WriteTexts(Transactions);
        writer.WriteIds(Waiting);
        writer.WriteIds(Committed);
        return writer.WrittenMemory;
    }
}
