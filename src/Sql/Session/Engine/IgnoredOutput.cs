using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>The output of a session that the engine runs for itself. It has no client, and so no data for COPY.</summary>
internal class IgnoredOutput : ISessionOutput
{
    public static readonly IgnoredOutput Instance = new();

    public int PendingBytes => 0;

    public virtual void Notice(Notice notice)
    {
    }

    public void ParameterStatus(string name, string value)
    {
    }

    public void RowDescription(IReadOnlyList<ResultColumn> columns)
    {
    }

    public virtual void Row(ReadOnlySpan<Datum> values)
    {
    }

    public void CommandComplete(string tag)
    {
    }

    public void EmptyQuery()
    {
    }

    public void PortalSuspended()
    {
    }

    public void CopyOut(bool binary, int columnCount) => throw NoCopy();

    public void CopyData(ReadOnlySpan<byte> bytes) => throw NoCopy();

    public void CopyDone() => throw NoCopy();

    public void CopyIn(bool binary, int columnCount) => throw NoCopy();

    public ValueTask<ReadOnlyMemory<byte>> ReadCopyDataAsync(CancellationToken cancel) => throw NoCopy();

    public ValueTask FlushAsync(CancellationToken cancel) => default;

    private static InvalidOperationException NoCopy() => new("a session without a client cannot run COPY");
}
