using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>The readers that wait for a cut. One loop at a time serves them, in groups. Thread-safe.</summary>
internal sealed class CutQueue
{
    private readonly Lock gate = new();
    private List<CutReader> waiting = [];
    private bool isServed;

    /// <summary>Adds a reader, and returns its answer.</summary>
    /// <param name="serve">Started unless it is running. It must go on until <see cref="TryFinish"/> returns true.</param>
    public async Task<IMoment?> WaitAsync(CutReader reader, Func<Task> serve, CancellationToken cancel)
    {
        bool wasServed;
        lock (gate)
        {
            waiting.Add(reader);
            (wasServed, isServed) = (isServed, true);
        }

        if (!wasServed)
        {
            _ = ServeUntracedAsync(serve);
        }

        await using (cancel.UnsafeRegister((_, token) => reader.Answer.TrySetCanceled(token), null).ConfigureAwait(false))
        {
            return await reader.Answer.Task.ConfigureAwait(false);
        }
    }

    /// <summary>Removes and returns all readers. A cut that begins after this call may serve them.</summary>
    public List<CutReader> Take()
    {
        lock (gate)
        {
            (List<CutReader> taken, waiting) = (waiting, []);
            return taken;
        }
    }

    /// <summary>Puts back the readers of the last group that have no answer. Returns true when nobody waits.</summary>
    public bool TryFinish(List<CutReader> served)
    {
        lock (gate)
        {
            waiting.AddRange(served.Where(reader => !reader.Answer.Task.IsCompleted));
            isServed = waiting.Count > 0;
            return !isServed;
        }
    }

    /// <summary>The cuts serve other statements too, so they are not part of the first one's trace.</summary>
    private static async Task ServeUntracedAsync(Func<Task> serve)
    {
        Traces.Current = null;
        await serve().ConfigureAwait(false);
    }
}
