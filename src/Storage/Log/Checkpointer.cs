using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>
/// Writes snapshots: on demand, by time, and by bytes of log; then removes old files. One thread of its own does one at a time.
///
/// K1 The view is taken under the gate together with its clock and a request to close the log there: <c>V.snap</c> and <c>V.xlog</c> begin at one point, and the log is there first.
/// K2 Nothing is written before the view's newest commit is durable: a snapshot never holds what a crash could take back.
/// K3 A state that has its snapshot is not written again.
/// K4 A failed attempt leaves no trace and is tried again; service goes on.
/// K5 While transactions commit, the writer works on one thread and rests after each piece of work, so that they hardly notice; else it takes all cores.
/// </summary>
internal sealed class Checkpointer : IAsyncDisposable
{
    private const int SyncEvery = 2 << 20;
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RemovalEvery = TimeSpan.FromSeconds(30);

    private readonly Engine engine;
    private readonly CommitPipeline pipeline;
    private readonly StorageEnvironment environment;
    private readonly Func<StorageOptions> options;
    private readonly FileHeaders headers;
    private readonly FileRemoval removal;
    private readonly ConcurrentQueue<TaskCompletionSource<long>> requests = new();
    private readonly AutoResetEvent wake = new(false);
    private readonly CancellationTokenSource stopping = new();
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ITimer? ticker;
    private VClock? newest;
    private long bytesAtLast;
    private long lastTime;
    private long lastRemoval;
    private long notBefore;
    private double jitter;

    /// <param name="newest">Clock of the newest snapshot in the directory.</param>
    /// <param name="logBytes">Bytes of log behind it.</param>
    public Checkpointer(Engine engine, CommitPipeline pipeline, StorageEnvironment environment, Func<StorageOptions> options, FileHeaders headers, FileRemoval removal, VClock? newest, long logBytes)
    {
        this.engine = engine;
        this.pipeline = pipeline;
        this.environment = environment;
        this.options = options;
        this.headers = headers;
        this.removal = removal;
        this.newest = newest;
        bytesAtLast = -logBytes;
        lastTime = lastRemoval = environment.Time.GetTimestamp();
        jitter = environment.Random.NextDouble();
    }

    /// <summary>Snapshots written since the start.</summary>
    public long Written { get; private set; }

    /// <summary>Those of them that nobody asked for, and that the size of the log did not call for.</summary>
    public long WrittenByTime { get; private set; }

    /// <summary>What writing all of them took.</summary>
    public TimeSpan Writing { get; private set; }

    /// <summary>Attempts that failed since the start.</summary>
    public long Failed { get; private set; }

    public void Start()
    {
        environment.Threads.Start("picodata checkpoint", Run);
        ticker = environment.Time.CreateTimer(_ => wake.Set(), null, environment.Time.UntilTick(Tick), Tick);
    }

    public Task<long> CheckpointAsync(CancellationToken cancel)
    {
        var request = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        requests.Enqueue(request);
        if (stopping.IsCancellationRequested)
            request.TrySetException(Stopping());
        else
            wake.Set();
        return request.Task.WaitAsync(cancel);
    }

    /// <summary>Writes a snapshot of the present state at full speed, on the caller's thread; before <see cref="Start"/> only.</summary>
    public void WriteFirst() => Write(CancellationToken.None, paced: false);

    /// <summary>Gives up a snapshot that is being written and ends the thread.</summary>
    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        if (ticker is not null)
        {
            await ticker.DisposeAsync().ConfigureAwait(false);
            wake.Set();
            await ended.Task.ConfigureAwait(false);
        }
        wake.Dispose();
        stopping.Dispose();
    }

    private void Run()
    {
        while (!stopping.IsCancellationRequested)
        {
            wake.WaitOne();
            List<TaskCompletionSource<long>> asked = [];
            while (requests.TryDequeue(out TaskCompletionSource<long>? request))
                asked.Add(request);
            if (!stopping.IsCancellationRequested && (asked.Count > 0 || IsDue()))
                Attempt(asked);
            else
                asked.ForEach(request => request.TrySetException(Stopping()));
            if (environment.Time.GetElapsedTime(lastRemoval) >= RemovalEvery)
                Remove();
        }
        while (requests.TryDequeue(out TaskCompletionSource<long>? late))
            late.TrySetException(Stopping());
        ended.TrySetResult();
    }

    private bool IsDue()
    {
        StorageOptions now = options();
        if (environment.Time.GetTimestamp() < notBefore)
            return false;
        // instances that were started together should not checkpoint together
        TimeSpan interval = now.CheckpointInterval * (1 + (jitter * 0.1));
        return (now.CheckpointInterval > TimeSpan.Zero && environment.Time.GetElapsedTime(lastTime) >= interval) || IsDueBySize();
    }

    private bool IsDueBySize() => pipeline.BytesWritten - bytesAtLast >= options().CheckpointWalThreshold || engine.Room.WantsSnapshot();

    private void Attempt(List<TaskCompletionSource<long>> asked)
    {
        try
        {
            bool isByTime = asked.Count == 0 && !IsDueBySize();
            long before = Written, gaps = engine.Room.Gaps, number = Write(stopping.Token, paced: true);
            engine.Room.NoteSnapshot(gaps);
            WrittenByTime += isByTime ? Written - before : 0;
            Remove();
            asked.ForEach(request => request.TrySetResult(number));
        }
        catch (Exception failure)
        {
            // the root of the checkpoint thread's work: an attempt that failed must not end the service
            Failed++;
            notBefore = environment.Time.GetTimestamp() + (long)(RetryAfter.TotalSeconds * environment.Time.TimestampFrequency);
            if (failure is not OperationCanceledException)
                environment.Log.LogError("the checkpoint failed and will be tried again: {Reason}", failure.Message);
            Exception told = Told(failure);
            asked.ForEach(request => request.TrySetException(told));
        }
    }

    private static Exception Told(Exception failure) => failure switch
    {
        DbException known => known,
        OperationCanceledException => Stopping(),
        DiskFullException full => new DbException(SqlStates.DiskFull, $"the checkpoint failed: {full.Message}", hint: "free up space on the disk of the instance directory", cause: full),
        IOException io => new DbException(SqlStates.IoError, $"the checkpoint failed: {io.Message}", cause: io),
        _ => failure,
    };

    private long Write(CancellationToken cancel, bool paced)
    {
        long bytesBefore, began = environment.Time.GetTimestamp();
        VClock clock;
        ReadView view;
        Task<bool> rotation;
        lock (engine.Gate)
        {
            clock = pipeline.AppliedClock;
            bytesBefore = pipeline.BytesWritten;
            if (clock.Equals(newest))
            {
                Remember(clock, bytesBefore);
                return clock.Signature;
            }
            rotation = pipeline.RequestRotation();
            view = engine.OpenReadView();
        }
        using (view)
        {
            // K2: the rotation is done behind the sync of all that was applied before it
            bool hasLog = rotation.WaitAsync(cancel).GetAwaiter().GetResult();
            var pace = new CommitPace(() => pipeline.DurableNumber, environment.Time, stopping.Token);
            var how = new SnapWriterOptions
            {
                MaySpread = () => !paced || pace.MaySpread,
                SyncEvery = SyncEvery,
                Timestamp = environment.Time.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0,
            };
            SnapshotFile.Write(view, headers.Snapshot(clock, hasLog), environment, options().Directory, how, paced ? pace.Rest : null, cancel);
        }
        Written++;
        Writing += environment.Time.GetElapsedTime(began);
        Remember(clock, bytesBefore);
        return clock.Signature;
    }

    private void Remember(VClock clock, long bytesBefore)
    {
        newest = clock;
        bytesAtLast = bytesBefore;
        lastTime = environment.Time.GetTimestamp();
        jitter = environment.Random.NextDouble();
    }

    private void Remove()
    {
        lastRemoval = environment.Time.GetTimestamp();
        removal.Run(diskIsFull: false);
    }

    private static DbException Stopping() => new(SqlStates.AdminShutdown, "the database is being stopped");
}
