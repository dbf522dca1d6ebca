namespace Picodata.Core;

/// <summary>
/// Reserves the size of the largest value that a statement has computed in its session's share. The lifetime of a value is not tracked,
/// so the reservation lasts until the statement ends. Its other values are limited only by the room in the heap.
/// Thread-safe: the batches of one statement run on several threads.
/// </summary>
/// <param name="share">The session's share.</param>
public sealed class ValueMemory(MemoryShare share)
{
    /// <summary>The reservation grows in multiples of this, so that a growing value seldom updates the shared counters.</summary>
    private const long Step = 128 << 10;

    /// <summary>Smaller values fit in any statement's limit, and are not announced to the guard: loops reserve again and again.</summary>
    private const long Large = 1 << 20;

    private readonly Lock gate = new();
    private long statementLimit, reserved;
    private volatile bool isRunning;

    internal MemoryShare? RunningShare => isRunning ? share : null;

    /// <summary>Starts counting values.</summary>
    /// <param name="limit">The statement's memory limit in bytes; 0 for none.</param>
    public void Begin(long limit)
    {
        Volatile.Write(ref statementLimit, limit);
        isRunning = true;
        StackMemory.BeginCall();
    }

    /// <summary>Throws 53200 if a value of this size exceeds half of the statement's limit, or does not fit in the share.</summary>
    public void Reserve(long bytes)
    {
        long limit = Volatile.Read(ref statementLimit);
        if (limit > 0 && bytes > Math.Max(Large, limit / 2))
        {
            throw new DbException(
                SqlStates.OutOfMemory, $"a value of {bytes} bytes is more than half of the statement's limit of {limit} bytes of memory",
                hint: "raise sql_statement_memory_max; the value must also fit in half of instance.client_memory");
        }

        RequireHeap(bytes > Large ? bytes : 0);
        if (bytes <= Volatile.Read(ref reserved))
        {
            return;
        }

        lock (gate)
        {
            // A task can outlive the statement that started it. Nothing would release its reservation.
            if (isRunning && bytes > reserved)
            {
                long wanted = (bytes + Step - 1) / Step * Step;
                share.Take(wanted - reserved);
                reserved = wanted;
            }
        }
    }

    /// <summary>Throws 53200 if a statement is running and the heap is nearly exhausted.</summary>
    /// <param name="bytes">The size of the next value; 0 when it is not known.</param>
    public void RequireHeap(long bytes)
    {
        if (isRunning)
        {
            share.RequireHeap(bytes);
        }
        else
        {
            share.Expect(bytes);
        }
    }

    /// <summary>Releases the reservation between two statements of a script.</summary>
    public void Release()
    {
        lock (gate)
        {
            if (reserved > 0)
            {
                share.GiveBack(reserved);
                reserved = 0;
            }
        }
    }

    /// <summary>Releases the reservation, and reserves nothing until the next <see cref="Begin"/>.</summary>
    public void End()
    {
        isRunning = false;
        Release();
        StackMemory.Release();
    }
}
