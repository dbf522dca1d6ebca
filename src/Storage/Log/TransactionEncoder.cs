using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>
/// Gives the rows of one transaction their LSNs and writes them as Tarantool's format asks: a row that is alone without
/// TSN and flags; of several each with TSN, the last one flagged; and behind rows of both kinds a NOP, so that the end of the
/// transaction is in the component that travels (and is not taken for a row that is alone, as TSN 0 would be).
/// </summary>
/// <param name="before">The position before the transaction.</param>
/// <param name="sharedRows">How many of its rows the replicaset shares.</param>
/// <param name="localRows">How many are of replica-local spaces.</param>
internal struct TransactionEncoder(LogPosition before, int sharedRows, int localRows, int replicaId, double timestamp)
{
    private readonly long transaction = (sharedRows > 0 ? before.Own : before.Local) + 1;
    private readonly bool needsNop = sharedRows > 0 && localRows > 0;
    private LogPosition at = before;
    private int left = sharedRows + localRows;

    /// <summary>The position after the transaction.</summary>
    public LogPosition End { get; } = new(before.Own + sharedRows + (sharedRows > 0 && localRows > 0 ? 1 : 0), before.Local + localRows);

    /// <summary>Writes the next row, and after the last one the NOP if one is needed.</summary>
    public void Write(MsgPackWriter writer, scoped in LoggedRow row)
    {
        bool isLast = --left == 0 && !needsNop;
        at = row.IsLocal ? at with { Local = at.Local + 1 } : at with { Own = at.Own + 1 };
        RowHeader header = row.IsLocal
            ? new RowHeader((RequestType)row.Operation, 0, 1, at.Local, timestamp, transaction, isLast)
            : new RowHeader((RequestType)row.Operation, replicaId, 0, at.Own, timestamp, transaction, isLast);
        if (row.Operation == LoggedOperation.Delete)
            RowEncoder.WriteDelete(writer, header, row.SpaceId, row.Bytes);
        else
            RowEncoder.WriteTuple(writer, header, row.SpaceId, row.Bytes);
        if (left == 0 && needsNop)
            RowEncoder.WriteNop(writer, new RowHeader(RequestType.Nop, replicaId, 0, End.Own, timestamp, transaction, true));
    }
}
