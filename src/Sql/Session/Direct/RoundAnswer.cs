using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Decides when the output of a rented session may go to its client (docs/internals/direct.md). Usually that is after the round. A query
/// with a large answer streams its rows instead, and cannot be left to the home from then on. Used by one thread at a time.
/// </summary>
public sealed class RoundAnswer
{
    /// <summary>No other instance can answer in place of a replica that is streaming, so it waits so many times as long.</summary>
    private const int PatienceOfStream = 50;

    private const int LooksAfterCancel = 10;

    private readonly SessionCore core;
    private readonly CarriedBlock carried;
    private readonly RoundTransaction round;
    private readonly RoundRefusal refusal;

    internal RoundAnswer(SessionCore core, CarriedBlock carried) =>
        (this.core, this.carried, round, refusal) = (core, carried, core.Round!, core.Refusal!);

    /// <inheritdoc cref="RoundRefusal.IsStreaming"/>
    public bool IsStreaming => refusal.IsStreaming;

    /// <summary>
    /// Call this inside a statement. Returns true when its rows may be streamed: nothing but a failure can keep the round from its end.
    /// </summary>
    /// <param name="failed">The client's block as it is if the stream is cut off; null outside of a block.</param>
    public bool TryPrepareStream(out BlockState? failed)
    {
        failed = round.Block is { Portals: [] } block ? carried.TryDescribeState(block) : null;
        failed = failed is null ? null : failed with { IsFailed = true };
        return (failed is not null || round.Block is null) && !core.Carried!.IsInUse && !core.Settings.HasReports
            && core.Transaction.IsStatementOpen && core.Direct!.TrySealForStream(core.Transaction.Storage!);
    }

    /// <summary>Waits until the rows that were read so far may be sent. The first call begins the stream.</summary>
    public async ValueTask ReleaseRowsAsync()
    {
        try
        {
            await WaitDurableAsync(core.Transaction.Storage!.ReadLsn).ConfigureAwait(false);
        }
        catch (Exception unknown) when (unknown is TimeoutException or DbException)
        {
            throw refusal.Refuse(HomeReason.Unavailable);
        }

        refusal.Require(!round.TakeStop() && core.Work.Watch!.TryStream(), HomeReason.Unavailable);
    }

    /// <summary>Waits between two messages for as long as the client needs. A cancel, a timeout and a stop end the wait.</summary>
    /// <param name="taken">Gives false when the client has gone.</param>
    public async ValueTask WaitForClientAsync(Task<bool> taken) =>
        refusal.Require(await taken.WaitAsync(core.Work.Token).ConfigureAwait(false), HomeReason.Unavailable);

    /// <summary>The same inside a message, where no error can follow. A stop ends this wait, and a cancel after a second.</summary>
    public async ValueTask WaitInMessageAsync(Task<bool> taken, CancellationToken cancelled)
    {
        for (int left = LooksAfterCancel; left > 0 && !taken.IsCompleted && !core.Work.Watch!.HasStopped;)
        {
            left -= cancelled.IsCancellationRequested ? 1 : 0;
            await core.Engine.Time.PauseAsync(RoundWatch.Interval, taken).ConfigureAwait(false);
        }

        refusal.Require(taken.IsCompleted && await taken.ConfigureAwait(false), HomeReason.Unavailable);
    }

    /// <summary>Waits for the acknowledgement of a commit. Throws <see cref="TimeoutException"/> after the ticket's patience.</summary>
    internal ValueTask WaitDurableAsync(long lsn)
    {
        ValueTask acknowledged = core.Transaction.WaitRoundAsync(lsn, round.HasCommittedWrites);
        return !acknowledged.IsCompleted && round.Ticket.Patience is { } limit
            ? new ValueTask(acknowledged.AsTask().WaitAsync(IsStreaming ? limit * PatienceOfStream : limit, core.Engine.Time))
            : acknowledged;
    }
}
