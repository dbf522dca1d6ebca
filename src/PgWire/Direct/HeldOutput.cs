using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Gathers the answer of a round in a rented session. Nothing goes out before the round's end, so its size is limited.</summary>
internal sealed class HeldOutput(FrameWriter writer, RentedSession session) : FrameOutput(writer)
{
    /// <summary>The bytes that the session takes for sent.</summary>
    private int flushed;

    private int mostBytes;

    public override int PendingBytes => Writer.Pending - flushed;

    /// <summary>Begins an answer that may have so many bytes.</summary>
    public void Begin(int most) => (mostBytes, flushed) = (most, 0);

    /// <summary>Forgets the answer, and frees the memory of a large one.</summary>
    public void End()
    {
        Writer.Drop();
        Writer.Trim();
    }

    /// <summary>Leaves the round to the home if its answer has become too large.</summary>
    public void CheckSize()
    {
        if (Writer.Pending > mostBytes)
        {
            throw session.Refuse(HomeReason.TooLong);
        }
    }

    public override ValueTask FlushAsync(CancellationToken cancel)
    {
        CheckSize();
        flushed = Writer.Pending;
        return default;
    }

    /// <summary>The client's own session has to know what the client was told.</summary>
    public override void ParameterStatus(string name, string value) => throw session.Refuse(HomeReason.Command);

    public override ValueTask<ReadOnlyMemory<byte>> ReadCopyDataAsync(CancellationToken cancel) => throw session.Refuse(HomeReason.Command);
}
