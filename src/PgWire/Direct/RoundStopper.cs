using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Has one client's running round taken back, wherever it runs (docs/internals/direct.md). The client's session then repeats the round,
/// and decides whether a cancel applies to it. So a stop that hits the wrong round costs only time. A round whose answer is
/// streaming cannot be taken back, and ignores a stop. Thread-safe.
/// </summary>
internal sealed class RoundStopper(DirectStatements direct, StreamedAnswer stream)
{
    private readonly Lock gate = new();

    /// <summary>The running round's last request. The owner is null for this instance.</summary>
    private (DirectOwner? Owner, DirectRequest Request)? sent;

    private HomeReason? reason;
    private bool isAbandoned;

    /// <inheritdoc cref="StreamedAnswer.HasBegun"/>
    public bool IsStreaming => stream.HasBegun;

    public void Begin()
    {
        stream.Reset();
        lock (gate)
        {
            reason = isAbandoned ? HomeReason.Error : null;
        }
    }

    /// <summary>As <see cref="DirectStatements.RunAsync"/>, unless the round was stopped or has streamed before.</summary>
    public ValueTask<DirectReply> RunAsync(DirectOwner? owner, DirectRequest request, RentedSession? rented = null)
    {
        bool isStopped;
        lock (gate)
        {
            (sent, isStopped) = ((owner, request), reason is not null || stream.HasBegun);
        }

        if (isStopped)
        {
            rented?.GiveBack();
            return default;
        }

        return direct.RunAsync(owner, request, rented);
    }

    /// <summary>Returns why the round was asked to stop; null when it was not.</summary>
    public HomeReason? End()
    {
        lock (gate)
        {
            sent = null;
            return reason;
        }
    }

    /// <summary>Does nothing between rounds, unless it is for good.</summary>
    /// <param name="forGood">The connection is ending, so no later round may begin.</param>
    public void Stop(HomeReason why, bool forGood = false)
    {
        (DirectOwner? Owner, DirectRequest Request)? running;
        lock (gate)
        {
            running = reason is null ? sent : null;
            (reason, isAbandoned) = (reason ?? why, isAbandoned || forGood);
        }

        if (running is var (owner, request))
        {
            direct.Stop(owner, request);
        }
    }
}
