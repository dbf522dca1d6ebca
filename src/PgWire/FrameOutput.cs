using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>Writes what a session puts out as frames. Subclasses decide where these go.</summary>
internal abstract class FrameOutput(FrameWriter writer) : ISessionOutput
{
    private RowEncoder? encoder;
    private IReadOnlyList<ResultColumn> resultColumns = [];
    private IReadOnlyList<short> resultFormats = [];

    public virtual int PendingBytes => writer.Pending;

    protected FrameWriter Writer => writer;

    /// <summary>The rows that follow belong to this portal. The encoder is kept while columns and formats stay the same.</summary>
    public void BeginPortal(IReadOnlyList<ResultColumn>? columns, IReadOnlyList<short> formats)
    {
        resultColumns = columns ?? [];
        resultFormats = formats;
    }

    public void Notice(Notice notice) => writer.Notice(notice);

    public virtual void ParameterStatus(string name, string value) => writer.ParameterStatus(name, value);

    public void RowDescription(IReadOnlyList<ResultColumn> columns)
    {
        resultColumns = columns;
        resultFormats = [];
        writer.RowDescription(columns, resultFormats);
    }

    public virtual void Row(ReadOnlySpan<Datum> values)
    {
        RowEncoder? rows = encoder;
        if (rows is null || !ReferenceEquals(rows.Columns, resultColumns) || !SameFormats(rows.Formats, resultFormats))
        {
            encoder = rows = new RowEncoder(resultColumns, resultFormats, writer.Types);
        }

        rows.Write(values, writer);
    }

    public virtual void CommandComplete(string tag) => writer.CommandComplete(tag);

    public void EmptyQuery() => writer.Empty((byte)'I');

    public void PortalSuspended() => writer.Empty((byte)'s');

    public void CopyOut(bool binary, int columnCount) => writer.CopyResponse('H', binary, columnCount);

    public void CopyData(ReadOnlySpan<byte> bytes)
    {
        writer.Begin((byte)'d');
        writer.Bytes(bytes);
        writer.End();
    }

    public void CopyDone() => writer.Empty((byte)'c');

    public virtual void CopyIn(bool binary, int columnCount) => writer.CopyResponse('G', binary, columnCount);

    public abstract ValueTask<ReadOnlyMemory<byte>> ReadCopyDataAsync(CancellationToken cancel);

    public abstract ValueTask FlushAsync(CancellationToken cancel);

    private static bool SameFormats(IReadOnlyList<short> left, IReadOnlyList<short> right)
    {
        if (ReferenceEquals(left, right))
        {
            return true;
        }

        if (left.Count != right.Count)
        {
            return false;
        }

        for (int i = 0; i < left.Count; i++)
        {
            if (left[i] != right[i])
            {
                return false;
            }
        }

        return true;
    }
}
