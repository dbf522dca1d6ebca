using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>Gathers the answer of a direct statement. Nothing goes out before its end, so a result that needs a flush is left to the home.</summary>
/// <param name="rows">Null for a statement without a result.</param>
internal sealed class DirectOutput(FrameWriter writer, RowEncoder? rows) : ISessionOutput
{
    public int PendingBytes => writer.Pending;

    public void Notice(Notice notice) => writer.Notice(notice);

    public void RowDescription(IReadOnlyList<ResultColumn> columns)
    {
        // written before the run, if the client has asked for it
    }

    public void Row(ReadOnlySpan<Datum> values) => rows!.Write(values, writer);

    public void CommandComplete(string tag) => writer.CommandComplete(tag);

    public ValueTask FlushAsync(CancellationToken cancel) => throw new DbException(SqlStates.ProgramLimitExceeded, "the result is too large for a direct statement");

    public void ParameterStatus(string name, string value) => throw NotDirect();

    public void EmptyQuery() => throw NotDirect();

    public void PortalSuspended() => throw NotDirect();

    public void CopyOut(bool binary, int columnCount) => throw NotDirect();

    public void CopyData(ReadOnlySpan<byte> bytes) => throw NotDirect();

    public void CopyDone() => throw NotDirect();

    public void CopyIn(bool binary, int columnCount) => throw NotDirect();

    public ValueTask<ReadOnlyMemory<byte>> ReadCopyDataAsync(CancellationToken cancel) => throw NotDirect();

    private static DbException NotDirect() => new(SqlStates.FeatureNotSupported, "a direct statement can return only rows and notices");
}
