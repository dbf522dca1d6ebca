using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Tracks the thread on which the running call of a session executes, and the call's seat in the pool.</summary>
internal sealed class CallThread(PoolSeats seats, ThreadQuota quota, bool isAdmin)
{
    private bool hasSeat, hasQuota, isLong;

    /// <summary>The thread that the call has moved to; 0: none yet.</summary>
    private int ownThread;

    /// <summary>
    /// True when the call may continue on the pool; otherwise it needs its own thread. The answer holds until the call ends.
    /// </summary>
    public bool HasSeat
    {
        get
        {
            if (!hasSeat && !LacksSeat)
            {
                hasSeat = seats.TryTake();
                LacksSeat = !hasSeat;
            }

            return hasSeat;
        }
    }

    /// <summary>The call has asked for a seat and got none.</summary>
    public bool LacksSeat { get; private set; }

    /// <summary>
    /// True when the call may take long and this thread may belong to the client's socket. An earlier move proves nothing: if the part
    /// that moved ends quickly, its caller continues on the thread where it began.
    /// </summary>
    public bool MustLeave => isLong && ownThread != Environment.CurrentManagedThreadId;

    /// <summary>The threads that may block. The first use in a call can throw 53000 (<see cref="ThreadQuota"/>).</summary>
    public WaitingThreads Own(bool endsTransaction = false)
    {
        if (!hasQuota)
        {
            quota.Take(isAdmin, endsTransaction);
            hasQuota = true;
        }

        return quota.Threads;
    }

    /// <summary>Runs work that belongs to no session as one whole call. It always leaves the caller's thread.</summary>
    public async ValueTask<T> RunAsync<T>(Func<T> work)
    {
        try
        {
            WaitingThreads? own = HasSeat ? null : Own();
            if (own is not { IsCurrent: false })
            {
                await PoolThread.Anew;
            }

            await new StatementThread(own, mayStay: true);
            return work();
        }
        finally
        {
            End();
        }
    }

    /// <summary>From here on the call may take long.</summary>
    public CallThread Long()
    {
        isLong = true;
        return this;
    }

    /// <summary>Notes that the call has moved to this thread, which now serves nobody else.</summary>
    public void Arrived() => ownThread = Environment.CurrentManagedThreadId;

    /// <summary>What follows may run on a thread of the client's socket.</summary>
    public void Flushed() => ownThread = 0;

    /// <summary>Ends the call and frees its seat and its thread.</summary>
    public void End()
    {
        LacksSeat = isLong = false;
        ownThread = 0;
        if (hasSeat)
        {
            hasSeat = false;
            seats.Leave();
        }

        if (hasQuota)
        {
            hasQuota = false;
            quota.Leave();
        }
    }
}
