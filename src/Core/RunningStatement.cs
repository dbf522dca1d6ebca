namespace Picodata.Core;

/// <summary>
/// Whether the statement that this flow of work serves was cancelled, for loops where no context reaches: in functions on texts and numbers, in planning, in the making of indexes.
/// Each loop whose length a user chooses asks here now and then. Where nobody has said which statement it is, none is cancelled.
/// </summary>
public static class RunningStatement
{
    private const long SmallValue = 1 << 20;

    /// <summary>The callback runs on each thread that begins or stops serving a session.</summary>
    private static readonly AsyncLocal<Ending?> current = new(static _ => StackMemory.Release());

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
    public static bool IsInterruption(DbException error) => error.SqlState == SqlStates.QueryCanceled || MemoryShare.IsHeapRefusal(error);

    private static void EndSliceIfOver(Ending? ending)
    {
        if (ending?.Slice?.YieldIfOver() == true)
        {
            ending.Values.RequireHeap(0);
        }
    }
}
