namespace Picodata.Core;

/// <summary>Starts threads for work that blocks. A simulation has its own source, and so decides when each thread runs.</summary>
public class ThreadSource
{
    /// <summary>Starts background threads of the operating system.</summary>
    public static ThreadSource System { get; } = new();

    /// <summary>Starts a thread. An exception of <paramref name="work"/> ends the process.</summary>
    public virtual void Start(string name, Action work) => new Thread(new ThreadStart(work)) { IsBackground = true, Name = name }.Start();

    /// <summary>Starts a thread. The task ends as <paramref name="work"/> does.</summary>
    public Task RunAsync(string name, Action work)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Start(name, () =>
        {
            try
            {
                work();
                ended.SetResult();
            }
            catch (Exception failure)
            {
                ended.SetException(failure);
            }
        });
        return ended.Task;
    }
}
