namespace Picodata.Server;

/// <summary>Runs a <see cref="ShredQueue"/> on a thread of its own. A disk that hangs then stops no other queue. Thread-safe.</summary>
internal sealed class ShredWorker
{
    /// <summary>An idle queue is read too, because a command may have left files in it.</summary>
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1), Idle = TimeSpan.FromMinutes(1);

    private readonly object signal = new();
    private bool hasWork;

    public ShredWorker(ShredQueue queue)
    {
        Queue = queue;
        new Thread(Work) { IsBackground = true, Name = "shredding" }.Start();
    }

    public ShredQueue Queue { get; }

    public void Wake()
    {
        lock (signal)
        {
            hasWork = true;
            Monitor.Pulse(signal);
        }
    }

    /// <summary>Works on the caller's thread. Returns the files that still wait, or why the directory cannot be read.</summary>
    public IReadOnlyList<string> RunNow()
    {
        try
        {
            return Queue.Run();
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
        catch (IOException failure)
        {
            return [failure.Message];
        }
    }

    private void Work()
    {
        while (true)
        {
            TimeSpan pause = RunNow().Count > 0 ? Retry : Idle;
            lock (signal)
            {
                _ = hasWork || Monitor.Wait(signal, pause);
                hasWork = false;
            }
        }
    }
}
