// Counts deep stacks in the memory of the sessions that use them. The pages of a stack stay resident after its calls have returned.
//
// 1. A thread has one step of stack for free, measured from its first check in a call. A session pays for the rest in advance.
// 2. The charge belongs to the thread, because only that thread knows which of its pages hold live frames.
// 3. The thread frees these pages and the charge when the session's call ends, or when it stops serving the session.
// 4. It frees nothing more than one step beyond a place where the runtime has confirmed room. So it never leaves its own stack.
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Picodata.Core;

/// <summary>The stack of the current thread. A depth is the complement of an address, so it grows with the stack.</summary>
internal static unsafe partial class StackMemory
{
    public const string Hint = "nest calls, triggers and expressions less deeply, or raise instance.client_memory";

    /// <summary>Half of the room that <see cref="RuntimeHelpers.TryEnsureSufficientExecutionStack"/> confirms.</summary>
    private const int Step = 64 << 10;

    /// <summary>For the frames of the call that frees the pages.</summary>
    private const int OwnFrames = 8 << 10;

    private const int DontNeed = 4;

    /// <summary>The first two are 0 before the first check.</summary>
    [ThreadStatic]
    private static nuint freeDepth, paidDepth, greatestDepth;

    [ThreadStatic]
    private static MemoryShare? payer;

    /// <summary>A session's call begins. The frames that the thread has now are not that session's.</summary>
    public static void BeginCall()
    {
        if (payer is null)
        {
            freeDepth = paidDepth = 0;
        }
    }

    /// <summary>Throws 53200 if the session has no memory for this depth. The runtime must just have confirmed room on the stack.</summary>
    /// <returns>True when the stack is deeper than its free step.</returns>
    public static bool Cover()
    {
        nuint depth = Depth();
        if (depth <= freeDepth)
        {
            return false;
        }

        if (depth > paidDepth)
        {
            Grow(depth + Step);
        }

        return true;
    }

    /// <summary>Frees what was paid for, unless the caller itself is that deep. Never throws.</summary>
    public static void Release()
    {
        if (paidDepth == freeDepth || Depth() + OwnFrames > freeDepth)
        {
            return;
        }

        nuint mask = (nuint)Environment.SystemPageSize - 1, low = (~greatestDepth + mask) & ~mask, high = ~freeDepth & ~mask;
        if (low < high && OperatingSystem.IsLinux())
        {
            _ = Advise(low, high - low, DontNeed);
        }

        payer!.GiveBack((long)(paidDepth - freeDepth));
        (payer, paidDepth) = (null, freeDepth);
    }

    private static void Grow(nuint depth)
    {
        if (freeDepth == 0)
        {
            freeDepth = paidDepth = depth;
        }
        else if (RunningStatement.Share is { } share)
        {
            share = payer ?? share;
            share.Take((long)(depth - paidDepth), Hint);
            (payer, paidDepth, greatestDepth) = (share, depth, Math.Max(greatestDepth, depth));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static nuint Depth()
    {
        byte local;
        return ~(nuint)(&local);
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint address, nuint length, int advice);
}
