using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>A confirmed cut that the home has lent to an owner, until its last reader is done with it. Thread-safe.</summary>
internal sealed class BorrowedCut
{
    private readonly PartWire wire;
    private readonly long loan;
    private readonly long number;
    private readonly IReadOnlyList<string> unheardDeciders;
    private readonly bool hasClosed;
    private int readers;

    /// <param name="answer">To <see cref="PartCall.LendCut"/>.</param>
    /// <param name="readers">Each gets one result of <see cref="Share"/>.</param>
    public BorrowedCut(PartWire wire, ReadOnlySpan<byte> answer, int readers)
    {
        var fields = new MsgPackReader(answer);
        fields.ReadArrayHead();
        (loan, number, unheardDeciders, hasClosed) = (fields.ReadInt64(), fields.ReadInt64(), fields.ReadTexts(), fields.ReadBoolean());
        (this.wire, this.readers) = (wire, readers);
    }

    public IMoment Share() => new Use(this);

    private async Task LeaveAsync()
    {
        if (Interlocked.Decrement(ref readers) == 0)
        {
            // A block ends in the turn of direct commits.
            await PoolThread.Anew;
            MsgPackWriter arguments = PartWire.Begin(PartCall.ReturnCut, 1);
            arguments.WriteInt64(loan);
            await wire.CallAsync(PartNote.Home, arguments).ConfigureAwait(false);
        }
    }

    private sealed class Use(BorrowedCut cut) : IMoment
    {
        private bool isOver;

        public HomeMoment? Home => null;

        public long Cut => cut.number;

        public IReadOnlyCollection<string> UnheardDeciders => cut.unheardDeciders;

        public bool HasClosed => cut.hasClosed;

        public Task? ObstacleAt(Owner owner) => null;

        public ValueTask<bool> ConfirmAsync(IReadOnlyList<Place> places, IReadOnlyList<Task> calls, CancellationToken cancel) => new(true);

        public void Dispose()
        {
            if (!isOver)
            {
                isOver = true;
                _ = cut.LeaveAsync();
            }
        }
    }
}
