namespace Picodata.Core;

/// <summary>
/// Whether the statement that this flow of work serves was cancelled, for loops where no context reaches: in functions on texts and numbers, in planning, in the making of indexes.
/// Each loop whose length a user chooses asks here now and then. Where nobody has said which statement it is, none is cancelled.
/// </summary>
public static class RunningStatement
{
    private const long SmallValue = 128 << 10;

    /// <summary>The callback runs on each thread that begins or stops serving a session.</summary>
    private static readonly AsyncLocal<Ending?> current = new(static change =>
    {
        SessionAllocations.Charge(change.PreviousValue?.Allocations);
        StackMemory.Release();
    });

    /// <summary>For code that must not throw.</summary>
    public static bool IsCancelled => current.Value is { IsWanted: true };

    /// <summary>The memory of the session; null when no statement is running.</summary>
    internal static MemoryShare? Share => current.Value?.Values.RunningShare;

    /// <summary>What a session cancels its statement by. One for all of its statements.</summary>
    public sealed class Ending
    {
        private volatile bool isWanted;

        /// <summary>Null: the statement never lets others go first.</summary>
        public TimeSlice? Slice { get; init; }

        /// <summary>True from the cancel to the next statement.</summary>
        public bool IsWanted
        {
            get => isWanted;
            set => isWanted = value;
        }

        /// <summary>For <see cref="CountStep"/>. Each call of the session begins with 0.</summary>
        public int Steps { get; set; }

        /// <summary>Counts the large values that the statement computes.</summary>
        public required ValueMemory Values { get; init; }

        internal SessionAllocations Allocations { get; } = new();

        /// <summary>Returns the bytes that the session has allocated since its last call has ended.</summary>
        public long EndCall()
        {
            Charged(current.Value);
            return Allocations.EndCall();
        }
    }

    /// <summary>Reserves memory for a value before it is allocated, or throws 53200 (<see cref="ValueMemory"/>).</summary>
    /// <param name="bytes">The size of the whole value. Small values are not counted.</param>
    public static void RequireRoom(long bytes)
    {
        if (bytes > SmallValue)
        {
            ThrowIfCancelled();
            current.Value?.Values.Reserve(bytes);
        }
    }

    /// <summary>Before a stored row is decoded. Throws 53200 if it is large, and the heap is nearly exhausted.</summary>
    public static void CheckHeapFor(long bytes)
    {
        if (bytes > SessionAllocations.UncheckedBytes)
        {
            // The bytes are not announced, because most of the row may be skipped.
            current.Value?.Values.RequireHeap(0);
        }
    }

    /// <summary>
    /// Throws 53200 if the transaction has allocated much since its last check, and the heap is nearly exhausted.
    /// A statement calls this when it begins, and before it waits with its values in hand.
    /// </summary>
    public static void CheckHeap()
    {
        if (Charged(current.Value) is { Allocations.IsDue: true } ending)
        {
            RequireHeap(ending);
        }
    }

    /// <summary>As <see cref="CheckHeap()"/>, but counts only this call. For steps that the ROLLBACK of a large block passes too.</summary>
    public static void CheckHeapOfCall()
    {
        if (Charged(current.Value) is { Allocations.IsDueInCall: true } ending)
        {
            RequireHeap(ending);
        }
    }

    /// <summary>What the session has allocated until now no longer counts for <see cref="CheckHeap()"/>.</summary>
    public static void EndTransaction() => Charged(current.Value)?.Allocations.Restart();

    /// <summary>What is called from here on, also by continuations, works for this session.</summary>
    public static void Serve(Ending ending)
    {
        if (!ReferenceEquals(current.Value, ending))
        {
            current.Value = ending;
        }
    }

    /// <summary>Does work for the whole instance, which no cancel of the running statement may end.</summary>
    public static T Apart<T>(Func<T> work)
    {
        (Ending? served, current.Value) = (current.Value, null);
        try
        {
            return work();
        }
        finally
        {
            current.Value = served;
        }
    }

    /// <summary>Throws 57014 when the statement was cancelled. A long statement also lets others go first here (<see cref="TimeSlice"/>).</summary>
    public static void ThrowIfCancelled()
    {
        Ending? ending = current.Value;
        if (ending is { IsWanted: true })
        {
            throw new DbException(SqlStates.QueryCanceled, "canceling statement due to user request");
        }

        EndSliceIfOver(ending);
    }

    /// <summary>As <see cref="ThrowIfCancelled(int)"/>, for walks of a tree, which have no counter of their own.</summary>
    public static void CountStep()
    {
        if (current.Value is { } ending)
        {
            ThrowIfCancelled(++ending.Steps);
        }
    }

    /// <summary>For loops that learn of a cancel in another way (<see cref="TimeSlice"/>). Can throw 53200.</summary>
    public static void YieldIfLong() => EndSliceIfOver(current.Value);

    /// <summary>As <see cref="ThrowIfCancelled()"/>, once in 4096 steps of a loop.</summary>
    public static void ThrowIfCancelled(int step)
    {
        if ((step & 4095) == 0)
        {
            ThrowIfCancelled();
        }
    }

    /// <summary>True for an error that is about the whole statement. Code that ignores an expression's errors must pass it on.</summary>
    public static bool IsInterruption(DbException error) =>
        error is { SqlState: SqlStates.QueryCanceled } or { Hint: StackMemory.Hint } || MemoryShare.IsHeapRefusal(error);

    private static void EndSliceIfOver(Ending? ending)
    {
        if (Charged(ending) is { } served && (served.Slice?.YieldIfOver() == true || served.Allocations.IsDueInCall))
        {
            RequireHeap(served);
        }
    }

    private static void RequireHeap(Ending ending)
    {
        ending.Allocations.Restart();
        ending.Values.RequireHeap(0);
    }

    private static Ending? Charged(Ending? ending)
    {
        SessionAllocations.Charge(ending?.Allocations);
        return ending;
    }
}
