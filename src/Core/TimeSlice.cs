namespace Picodata.Core;

/// <summary>
/// Lets other threads go first when more statements run than there are cores. A short statement passes several threads, and would
/// wait at each of them until every long one has used up the time that the kernel gives it. Used by one thread at a time.
/// </summary>
/// <param name="isCrowded">True while more statements run than there are cores. Otherwise a statement keeps its share of the machine.</param>
/// <param name="cancels">Identifies each statement by its slice.</param>
public sealed class TimeSlice(TimeProvider time, Func<bool> isCrowded, PendingCancels cancels)
{
    /// <summary>5 ms and 0.5 ms, in ticks of the clock. A statement that ends within its first slice never yields.</summary>
    private readonly long first = time.TimestampFrequency / 200, next = time.TimestampFrequency / 2000;

    private long end;

    /// <summary>A new statement begins.</summary>
    public void Reset() => end = 0;

    /// <summary>To be called now and then by a statement that computes. Returns true if a slice has ended.</summary>
    public bool YieldIfOver()
    {
        long now = time.GetTimestamp();
        if (end == 0)
        {
            end = now + first;
        }
        else if (now > end)
        {
            if (!cancels.GiveWay(this) && isCrowded())
            {
                Thread.Yield();
            }

            end = time.GetTimestamp() + next;
            return true;
        }

        return false;
    }
}
