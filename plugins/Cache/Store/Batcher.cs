namespace Picodata.Cache;

/// <summary>Commands of one client that run in their order, in one transaction.</summary>
internal sealed class Request(IReadOnlyList<Call> calls)
{
    public IReadOnlyList<Call> Calls => calls;

    /// <summary>For EXEC, which never runs in part. It does not run at all if a key has another version than this.</summary>
    public IReadOnlyDictionary<KeyName, long>? Watched { get; init; }

    /// <summary>Gets a reply for each call, or null when a watched key has changed. The client continues on the batcher's thread.</summary>
    public TaskCompletionSource<Reply[]?> Done { get; } = new();

    /// <summary>Set when the database has failed the whole request. Each call then has this reply.</summary>
    public Reply? Failure { get; set; }

    /// <summary>A request that has not run when this is cancelled is dropped, because its client would not get what it removes.</summary>
    public CancellationToken Abandoned { get; init; }

    /// <summary>Set when its batch has met a lock or an absent replicaset: since when its time runs, and the last error.</summary>
    public (long? Since, Reply Error)? Stall { get; set; }

    public long Bytes => calls.Sum(call => call.Bytes);

    /// <summary>TRUNCATE is quick only in a transaction that has written nothing.</summary>
    public bool RunsAlone { get; } = calls.Any(call => call.Name == "flushall");

    public void Fail(Reply error)
    {
        Failure = error;
        Done.SetResult([.. calls.Select(_ => error)]);
    }
}

/// <summary>
/// Runs one batch at a time, of all requests that have arrived meanwhile. So the clients share the cost of a statement and of a sync,
/// and a lone client waits for nobody. Thread-safe.
/// </summary>
/// <param name="run">Completes each request, and never throws.</param>
internal sealed class Batcher(Func<List<Request>, Task> run)
{
    private const int MostCalls = 2048, MostBytes = 16 << 20;

    private readonly Queue<Request> waiting = [];
    private bool isRunning;

    public void Add(Request request)
    {
        lock (waiting)
        {
            waiting.Enqueue(request);
            if (!isRunning)
            {
                isRunning = true;
                ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.RunAsync(), this, preferLocal: false);
            }
        }
    }

    private async Task RunAsync()
    {
        while (TakeBatch() is { Count: > 0 } batch)
        {
            await run(batch);
        }
    }

    private List<Request> TakeBatch()
    {
        var batch = new List<Request>();
        lock (waiting)
        {
            for ((long calls, long bytes) = (0, 0); calls < MostCalls && bytes < MostBytes && waiting.TryPeek(out Request? next);)
            {
                if (batch is [var first, ..] && (first.RunsAlone || next.RunsAlone))
                {
                    break;
                }

                batch.Add(waiting.Dequeue());
                (calls, bytes) = (calls + next.Calls.Count, bytes + next.Bytes);
            }

            isRunning = batch.Count > 0;
            return batch;
        }
    }
}
