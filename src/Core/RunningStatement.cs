namespace Picodata.Core;

/// <summary>
/// Whether the statement that this flow of work serves was cancelled, for loops where no context reaches: in functions on texts and numbers, in planning, in the making of indexes.
/// Each loop whose length a user chooses asks here now and then. Where nobody has said which statement it is, none is cancelled.
/// </summary>
public static class RunningStatement
{
    private const long SmallValue = 1 << 20;

    private static readonly AsyncLocal<Ending?> current = new();

    /// <summary>What a session cancels its statement by. One for all of its statements.</summary>
    public sealed class Ending
    {
        private volatile bool isWanted;
        private long room;

        /// <summary>Null: the statement never lets others go first.</summary>
        public TimeSlice? Slice { get; init; }

        /// <summary>True from the cancel to the next statement.</summary>
        public bool IsWanted
        {
            get => isWanted;
            set => isWanted = value;
        }

        /// <summary>Bytes that a statement may hold; 0: any number.</summary>
        public long Room
        {
            get => Volatile.Read(ref room);
            set => Volatile.Write(ref room, value);
        }
    }

    /// <summary>Throws 53200 before a value is made that would take more than half of the statement's memory.</summary>
    /// <param name="bytes">Of the value. Small ones are not looked at.</param>
    public static void RequireRoom(long bytes)
    {
        if (bytes > SmallValue && current.Value is { Room: > 0 and var room } && bytes > room / 2)
        {
            throw new DbException(SqlStates.OutOfMemory, $"a value of {bytes} bytes is more than half of the statement's limit of {room} bytes of memory", hint: "raise the limit: ALTER SYSTEM SET sql_statement_memory_max");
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

    /// <summary>Throws 57014 when the statement was cancelled. A long statement also lets others go first here (<see cref="TimeSlice"/>).</summary>
    public static void ThrowIfCancelled()
    {
        Ending? ending = current.Value;
        if (ending is { IsWanted: true })
        {
            throw new DbException(SqlStates.QueryCanceled, "canceling statement due to user request");
        }

        ending?.Slice?.YieldIfOver();
    }

    /// <summary>For loops that learn of a cancel in another way (<see cref="TimeSlice"/>).</summary>
    public static void YieldIfLong() => current.Value?.Slice?.YieldIfOver();

    /// <summary>As <see cref="ThrowIfCancelled()"/>, once in 4096 steps of a loop.</summary>
    public static void ThrowIfCancelled(int step)
    {
        if ((step & 4095) == 0)
        {
            ThrowIfCancelled();
        }
    }
}
