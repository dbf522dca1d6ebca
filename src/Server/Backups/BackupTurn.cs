using Picodata.Core;

namespace Picodata.Server;

/// <summary>Lets one backup run at a time. The owners of databases cannot keep an administrator's backup out. Thread-safe.</summary>
internal sealed class BackupTurn(TimeProvider time)
{
    private const int Free = 0, OfAdministrator = 1, OfOwner = 2;

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    private int holder, waiting;

    public bool IsTaken => Volatile.Read(ref holder) != Free;

    /// <summary>Waits for an owner's backup and for a scheduled one; 55006 during any other.</summary>
    public async Task TakeAsync(Func<bool> isScheduled, CancellationToken cancel)
    {
        Interlocked.Increment(ref waiting);
        try
        {
            while (Interlocked.CompareExchange(ref holder, OfAdministrator, Free) is not Free and var other)
            {
                if (other != OfOwner && !isScheduled())
                {
                    throw Busy();
                }

                await Task.Delay(LookInterval, time, cancel);
            }
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }

    /// <summary>55006 while another backup runs or waits.</summary>
    public void TakeForOwner()
    {
        if (Volatile.Read(ref waiting) > 0 || Interlocked.CompareExchange(ref holder, OfOwner, Free) != Free)
        {
            throw Busy();
        }
    }

    public void Release() => Volatile.Write(ref holder, Free);

    private static DbException Busy() => new(SqlStates.ObjectInUse, "Backup is already in progress");
}
