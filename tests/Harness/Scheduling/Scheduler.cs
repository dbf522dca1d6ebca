namespace Picodata.Harness.Scheduling;

/// <summary>
/// Runs the tasks, threads and timers of a process one at a time, in an order that a seed decides (docs/internals/simulation.md).
/// Used for one run.
///
/// One thread has the turn. When its work ends or blocks, it chooses the next *step*: new work, or a thread whose wait is over.
/// </summary>
internal sealed class Scheduler
{
    /// <summary>One step in so many is put off, as if its thread had lost the processor.</summary>
    private const int StepsForOneStall = 300;

    /// <summary>Waits are polled before one step in so many, and whenever nothing else can run.</summary>
    private const int StepsForOnePoll = 4;

    private static readonly TimeSpan LongestRun = TimeSpan.FromMinutes(10);

    /// <summary>Each run draws one of each: the longest time of a step, and the longest stall.</summary>
    private static readonly int[] StepMicroseconds = [4, 12, 40], StallMilliseconds = [1, 10, 100];

    private readonly PoolQueue pool;
    private readonly Random chance;
    private readonly SchedulerContext context;
    private readonly TimeSpan longestStall;
    private readonly long longestStep, realTimers = Timer.ActiveCount;

    /// <summary>Actions, work items of the pool, and blocked threads whose wait is over.</summary>
    private readonly List<object> ready = [];

    private readonly BlockedThreads blocked = new();
    private readonly Stack<Worker> idle = new();
    private readonly ManualResetEventSlim ended = new();
    private Worker? running;
    private Task? scenario;
    private Exception? failure;
    private bool isSteady;
    private long fullPollAt;

    public Scheduler(PoolQueue pool, int seed)
    {
        (this.pool, chance, context, Time) = (pool, new Random(seed), new SchedulerContext(this), new VirtualTime(RequireTurn));
        longestStep = chance.GetItems(StepMicroseconds, 1)[0] * TimeSpan.TicksPerMicrosecond;
        longestStall = TimeSpan.FromMilliseconds(chance.GetItems(StallMilliseconds, 1)[0]);
    }

    public VirtualTime Time { get; }

    /// <summary>Gets a line for each step.</summary>
    public TextWriter? Trace { get; init; }

    public long Steps { get; private set; }

    /// <summary>A hash of the time of each step, and of the number of choices at it.</summary>
    public ulong Fingerprint { get; private set; }

    /// <summary>Blocks until the scenario has ended, and throws its failure. Work that is left then never runs.</summary>
    public void Run(Func<Task> start)
    {
        using var finalizers = new FinalizerPause();
        while (pool.Take() is not null)
        {
            // an earlier run has left it
        }

        Pass(() => { scenario = start(); });
        ended.Wait();
        foreach (Worker worker in idle)
        {
            worker.Work = null;
            worker.Wake();
        }

        (failure is null ? scenario! : Task.FromException(failure)).GetAwaiter().GetResult();
    }

    /// <summary>From now on steps take no time and are never put off, so only the scenario's own timers move the clock.</summary>
    public void BeSteady() => (isSteady, Time.ReadingsInTick) = (true, 1000);

    /// <summary>Adds work. It may block, and so stands for a new thread too.</summary>
    public void Post(Action work)
    {
        RequireTurn();
        ready.Add(work);
    }

    /// <summary>Blocks the running thread for a random virtual time.</summary>
    public void Sleep(TimeSpan longest) => Block([], Draw(longest));

    /// <summary>
    /// Blocks the running thread until a handle is signalled. Returns its index, or <see cref="WaitHandle.WaitTimeout"/>.
    /// </summary>
    public int Block(nint[] handles, TimeSpan limit)
    {
        RequireTurn();
        var wait = new BlockedThread(running!, handles, Time.Now);
        if (wait.TryEnd() || limit == TimeSpan.Zero)
        {
            return wait.Result;
        }

        blocked.Add(wait);
        if (limit != Timeout.InfiniteTimeSpan)
        {
            Time.Schedule(limit, () => ready.AddRange(blocked.Remove(wait) ? [wait] : []));
        }

        if (Choose() is var next && next != wait)
        {
            Pass(next);
            wait.Worker.Sleep();
        }

        return wait.Result;
    }

    /// <summary>A delay in one of the three decimal orders below the longest, all of which are equally likely.</summary>
    private TimeSpan Draw(TimeSpan longest) => longest / Math.Pow(1000, chance.NextDouble());

    private void RequireTurn()
    {
        if (running?.Thread != Thread.CurrentThread)
        {
            throw failure = new InvalidOperationException($"a thread runs outside the simulation:\n{Environment.StackTrace}");
        }
    }

    /// <summary>Gives the turn to the thread of a step. Null ends the run.</summary>
    private void Pass(object? step)
    {
        if (step is null)
        {
            running = null;
            ended.Set();
            return;
        }

        Worker next = step is BlockedThread wait ? wait.Worker : idle.TryPop(out Worker? free) ? free : new Worker(Serve);
        (next.Work, running) = (step, next);
        next.Wake();
    }

    private void Serve(Worker self)
    {
        ExecutionContext empty = ExecutionContext.Capture()!;
        for (object? step = self.Work; step is not null;)
        {
            ExecutionContext.Restore(empty);
            SynchronizationContext.SetSynchronizationContext(context);
            Execute(step);
            SynchronizationContext.SetSynchronizationContext(null);
            step = Choose();
            if (step is null or BlockedThread)
            {
                idle.Push(self);
                Pass(step);
                self.Sleep();
                step = self.Work;
            }
        }
    }

    private void Execute(object step)
    {
        try
        {
            if (step is Action action)
            {
                action();
            }
            else
            {
                PoolQueue.Run(step);
            }
        }
        catch (Exception unhandled)
        {
            failure ??= new InvalidOperationException("an exception would have ended the process", unhandled);
        }
    }

    /// <summary>Returns the next step, or null when the run is over.</summary>
    private object? Choose()
    {
        // The scheduler's own waits, such as for the trace, are not steps.
        SynchronizationContext? own = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        object? step = null;
        while (step is null && !IsOver())
        {
            step = TryChoose();
        }

        SynchronizationContext.SetSynchronizationContext(own);
        return step;
    }

    private bool IsOver()
    {
        failure ??= Timer.ActiveCount > realTimers ? new InvalidOperationException("a timer runs on real time; see the last step")
            : Time.Now > LongestRun.Ticks ? new TimeoutException($"the run has not ended after {LongestRun} of virtual time")
            : null;
        return failure is not null || scenario is { IsCompleted: true };
    }

    private object? TryChoose()
    {
        while ((pool.Take() ?? Time.TakeDue()) is { } work)
        {
            ready.Add(work);
        }

        if (ready.Count == 0 || (!isSteady && chance.Next(StepsForOnePoll) == 0))
        {
            blocked.MoveSignalledTo(ready, OldestToPoll());
        }

        if (ready.Count == 0)
        {
            failure ??= Time.SkipIdleTime() ? null : new TimeoutException("deadlock: nothing can run, and no timer is set");
            return null;
        }

        int chosen = chance.Next(ready.Count);
        object step = ready[chosen];
        ready[chosen] = ready[^1];
        ready.RemoveAt(ready.Count - 1);
        if (!isSteady && chance.Next(StepsForOneStall) == 0)
        {
            Time.Schedule(Draw(longestStall), step);
            return null;
        }

        Count(step);
        return step;
    }

    /// <summary>A steady run may have a thousand threads. Those that have waited for 10 ms are polled only once in a millisecond.</summary>
    private long OldestToPoll()
    {
        if (isSteady && Time.NextAt < fullPollAt)
        {
            return Time.Now - (10 * TimeSpan.TicksPerMillisecond);
        }

        fullPollAt = Time.Now + TimeSpan.TicksPerMillisecond;
        return 0;
    }

    private void Count(object step)
    {
        const ulong Prime = 0x100000001B3;
        Time.Advance(isSteady ? 0 : chance.NextInt64(longestStep));
        Steps++;
        Fingerprint = (((Fingerprint ^ (ulong)Time.Now) * Prime) ^ (ulong)ready.Count) * Prime;
        Trace?.WriteLine($"{Steps} at {new TimeSpan(Time.Now)}: {(step is Action action ? action.Method : step.GetType())}");
    }
}
