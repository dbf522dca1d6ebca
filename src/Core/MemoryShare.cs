namespace Picodata.Core;

/// <summary>
/// Memory that work for clients takes, counted before it is allocated: a session's share within its user's, and that within the instance's. What is refused in one is not counted in the others. Thread-safe.
/// </summary>
/// <param name="whose">For the error: "this session".</param>
/// <param name="limit">Bytes; 0: any number.</param>
/// <param name="above">The share that this one is a part of; null for the instance's.</param>
public sealed class MemoryShare(string whose, long limit, MemoryShare? above = null)
{
    private const string HeapRefusal = "out of memory: the values of running statements would take the process beyond its limit";

    private long used;

    /// <summary>For who is not limited, and not counted.</summary>
    public static MemoryShare Free { get; } = new("", 0);

    /// <summary>Bytes now held.</summary>
    public long Used => Volatile.Read(ref used);

    /// <summary>Bytes; 0: any number.</summary>
    public long Limit => limit;

    /// <summary>The share that this one is a part of; null for the instance's.</summary>
    public MemoryShare? Above => above;

    /// <summary>The bytes that can be taken now, from this share and those above it.</summary>
    public long Room
    {
        get
        {
            long room = long.MaxValue;
            for (MemoryShare? share = this; share is not null; share = share.Above)
            {
                room = share.Limit > 0 ? Math.Min(room, share.Limit - share.Used) : room;
            }

            return room;
        }
    }

    /// <summary>For the error: what takes the memory.</summary>
    public string Holds { get; init; } = "statements, messages and results";

    /// <summary>For the error: what to do.</summary>
    public string Hint { get; init; } =
        "sort, group, join or send fewer rows at once, close prepared statements and cursors, or raise instance.client_memory";

    /// <summary>Told of the bytes that this share grants or expects. A share inherits it from the one above.</summary>
    public IMemoryGuard? Guard { get; init; } = above?.Guard;

    /// <summary>True for the error of <see cref="RequireHeap"/>. Each attempt that gets it can cost a full garbage collection.</summary>
    public static bool IsHeapRefusal(DbException error) => error is { SqlState: SqlStates.OutOfMemory, Message: HeapRefusal };

    /// <summary>Throws 53200, and counts nothing, when this share or one above has no room for so many bytes.</summary>
    /// <param name="hint">Replaces <see cref="Hint"/>.</param>
    public void Take(long bytes, string? hint = null)
    {
        if (Refusal(bytes) is { } full)
        {
            throw new DbException(
                SqlStates.OutOfMemory, $"out of memory: {full.Holds} of {full.Whose} would take more than {full.Limit >> 20} MB",
                hint: hint ?? full.Hint);
        }

        Expect(bytes);
    }

    /// <summary>Announces an allocation that is not counted, so that the owner of a share can collect garbage first.</summary>
    /// <param name="bytes">0 when the size is not known.</param>
    public void Expect(long bytes) => Guard?.Expect(bytes);

    /// <summary>As <see cref="Expect"/>, for work that may fail. Throws 53200 if the heap is nearly exhausted.</summary>
    public void RequireHeap(long bytes)
    {
        if (Guard?.Admit(bytes) == false)
        {
            throw new DbException(
                SqlStates.OutOfMemory, HeapRefusal,
                hint: "compute fewer large values at once, or give the instance more memory: instance.memory_limit");
        }
    }

    /// <summary>What was taken is free again.</summary>
    public void GiveBack(long bytes)
    {
        for (MemoryShare? share = this; share is not null && share != Free; share = share.Above)
        {
            Interlocked.Add(ref share.used, -bytes);
        }
    }

    private string Whose => whose;

    /// <summary>Takes the bytes; else the share that is full.</summary>
    private MemoryShare? Refusal(long bytes)
    {
        if (this == Free)
        {
            return null;
        }

        MemoryShare? full = Interlocked.Add(ref used, bytes) > limit && limit > 0 ? this : above?.Refusal(bytes);
        if (full is not null)
        {
            Interlocked.Add(ref used, -bytes);
        }

        return full;
    }
}
