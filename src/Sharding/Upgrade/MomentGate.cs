namespace Picodata.Sharding;

/// <summary>Who wants to be in a <see cref="MomentGate"/>.</summary>
internal enum GateSide
{
    /// <summary>Opens views that have to be of one moment.</summary>
    Views = 0,

    /// <summary>Applies a commit in several places, or in one that views of others may be compared with.</summary>
    Commits = 1,
}

/// <summary>
/// The lock of <see cref="UpgradeGate"/>: while anybody of one side is in, nobody of the other is. Thread-safe.
///
/// M1 Everybody of a side shares the gate. M2 The sides take turns: who comes while the other side waits waits for the next turn, so nobody starves. M3 A turn begins with all who wait for it.
/// </summary>
internal sealed class MomentGate
{
    private readonly Lock gate = new();
    private readonly LinkedList<TaskCompletionSource>[] waiting = [new(), new()];
    private GateSide side;
    private int inside;

    /// <summary>Completes when the caller is in; it leaves by <see cref="Leave"/>, unless this ends with an exception.</summary>
    public ValueTask EnterAsync(GateSide wanted, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        TaskCompletionSource turn;
        LinkedListNode<TaskCompletionSource> place;
        lock (gate)
        {
            if (inside == 0 || (side == wanted && waiting[1 - (int)wanted].Count == 0))
            {
                side = wanted;
                inside++;
                return default;
            }
            turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            place = waiting[(int)wanted].AddLast(turn);
        }
        return cancel.CanBeCanceled ? WaitAsync(turn.Task, place, cancel) : new ValueTask(turn.Task);
    }

    /// <summary>The caller goes out.</summary>
    public void Leave()
    {
        lock (gate)
        {
            if (--inside == 0)
                Open(waiting[1 - (int)side].Count > 0 ? 1 - side : side);
        }
    }

    private async ValueTask WaitAsync(Task turn, LinkedListNode<TaskCompletionSource> place, CancellationToken cancel)
    {
        await using (cancel.UnsafeRegister(_ => GiveUp(place, cancel), null).ConfigureAwait(false))
            await turn.ConfigureAwait(false);
    }

    private void GiveUp(LinkedListNode<TaskCompletionSource> place, CancellationToken cancel)
    {
        lock (gate)
        {
            if (place.List is not { } list)
                return; // the turn has come: it is the caller's to leave
            list.Remove(place);
            if (waiting[1 - (int)side].Count == 0)
                Open(side); // nobody of the other side is left to wait for
        }
        place.Value.TrySetCanceled(cancel);
    }

    private void Open(GateSide next)
    {
        LinkedList<TaskCompletionSource> turn = waiting[(int)next];
        side = next;
        inside += turn.Count;
        while (turn.First is { } first)
        {
            turn.RemoveFirst();
            first.Value.TrySetResult();
        }
    }
}
