using System.IO.Pipelines;

namespace Picodata.Cluster;

/// <summary>
/// Reports the end of a Raft stream as an error. The library would take it for the end of the entry or snapshot that it is reading, and
/// store that part as if it were the whole.
/// </summary>
internal sealed class UnendingReader(PipeReader inner) : PipeReader
{
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        Check(await inner.ReadAsync(cancellationToken).ConfigureAwait(false));

    public override bool TryRead(out ReadResult result)
    {
        bool isRead = inner.TryRead(out result);
        result = isRead ? Check(result) : result;
        return isRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    private static ReadResult Check(ReadResult result) =>
        result is { IsCompleted: true, Buffer.IsEmpty: true } ? throw new EndOfStreamException("the connection was closed") : result;
}
