using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Decides when one client's open block has to be handed over (docs/internals/direct.md). While the block is idle or old, it has each
/// owner watch its part. That also tells the owners that the client is still there. Thread-safe.
/// </summary>
internal sealed class BlockWatcher(DirectStatements direct, RoundStopper rounds) : IDisposable
{
    /// <summary>The parts whose owners have yet to answer.</summary>
    private readonly HashSet<(Guid Block, string Owner)> asked = [];

    private volatile ClientBlock? block;

    /// <summary>The last block for which an owner has asked for the home.</summary>
    private volatile BlockState? wanted;

    private ITimer? timer;

    /// <summary>Called on any thread while <see cref="IsDue"/>.</summary>
    public Action? BlockIsDue { get; set; }

    /// <summary>Null when the client has none.</summary>
    public ClientBlock? Block => block;

    public bool IsDue => block is { } open && open.TimeLeft(direct.Places).Ticks <= 0 && NeedsHome(open);

    private TimeProvider Time => direct.Places.Time;

    /// <summary>Notes the block that a round has left open.</summary>
    public void NoteStep(SessionProfile profile, BlockState state, string text)
    {
        (ClientBlock? before, long now) = (block, Time.GetTimestamp());
        block = new ClientBlock(profile, state, text, before?.BegunAt ?? now, now);
        if (before is null)
        {
            timer ??= Time.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            timer.Change(direct.Places.BlockTime, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>The timer is not stopped. A client that keeps beginning blocks keeps putting it off.</summary>
    public void NoteEnd() => block = null;

    public void Dispose()
    {
        block = null;
        timer?.Dispose();
    }

    /// <summary>A block cannot be handed over while an answer is streaming. Its parts are kept alive until then.</summary>
    private bool NeedsHome(ClientBlock open) => !rounds.IsStreaming && wanted?.Id == open.State.Id;

    private void Check()
    {
        if (block is not { } open)
        {
            return;
        }

        // A block that is due is looked at again: a statement may have come, or its session may be away.
        TimeSpan left = open.TimeLeft(direct.Places);
        timer!.Change(left > TimeSpan.Zero ? left + TimeSpan.FromMilliseconds(1) : direct.Places.BlockTime, Timeout.InfiniteTimeSpan);
        if (left > TimeSpan.Zero)
        {
            return;
        }

        // The owners roll back a block that is due, and is not handed over soon.
        foreach (BlockPart part in NeedsHome(open) ? [] : open.State.Parts)
        {
            _ = WatchAsync(open, part);
        }

        TellIfDue();
    }

    private async Task WatchAsync(ClientBlock open, BlockPart part)
    {
        lock (asked)
        {
            if (!asked.Add((open.State.Id, part.Owner)))
            {
                return;
            }
        }

        DirectReply reply = await direct.AskAsync(part.Owner, DirectRequest.For(PartAction.Watch, open.Profile, open.State, [part]))
            .ConfigureAwait(false);
        lock (asked)
        {
            asked.Remove((open.State.Id, part.Owner));
        }

        // The client may have ended the part meanwhile.
        if (reply.Answer is null && block?.State is { } now && now.Id == open.State.Id && now.StatementsAt(part.Owner) > 0)
        {
            wanted = now;
            TellIfDue();
        }
    }

    private void TellIfDue()
    {
        if (IsDue)
        {
            rounds.Stop(HomeReason.Idle);
            BlockIsDue?.Invoke();
        }
    }
}
