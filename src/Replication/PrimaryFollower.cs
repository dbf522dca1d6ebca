using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Replication;

/// <summary>
/// The replica's side of one term: keeps a stream to the primary, applies and logs what comes, acknowledges what is synced. Comes back by itself
/// after any failure, with growing pauses. Ends when it is cancelled, or when a copy is needed.
/// </summary>
internal sealed class PrimaryFollower(ReplicationNode node, Database database, Reign reign, IPeerNetwork network, ReplicationOptions options, ReplicationEnvironment environment) : IDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20), LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>When the log here was refused rows for which there would be room by now: all of them are sent once more for each try.</summary>
    private static readonly TimeSpan LongestRefusedPause = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource ending = new();
    private readonly Signal toAcknowledge = new();
    private Task running = Task.CompletedTask;
    private long acknowledgedAt;
    private volatile string? problem;
    private volatile string? refusal;
    private string? told;
    private volatile SilenceLimit? current;
    private volatile Answered? answer;

    public Reign Reign => reign;

    /// <summary>Why nothing comes at the moment, or null.</summary>
    public string? Problem => problem;

    public void Start()
    {
        node.Questions.Wake = toAcknowledge.Set;
        running = Task.Run(() => RunAsync(ending.Token));
    }

    /// <summary>Ends it; when the task completes, nothing of it touches the database any more.</summary>
    public async Task StopAsync()
    {
        await ending.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
    }

    /// <summary>From the log thread: something was synced. That thread sends the acknowledgement, if the stream takes it at once.</summary>
    public void WakeAcknowledger() => toAcknowledge.SetHere();

    /// <summary>What was applied has been taken back: the stream is opened anew where the log ends now. Any thread, waits for nothing.</summary>
    public void Break(string reason)
    {
        refusal = reason;
        try
        {
            _ = current?.EndAsync();
        }
        catch (ObjectDisposedException)
        {
            // that stream has ended by itself
        }
    }

    public void Dispose() => ending.Dispose();

    private async Task RunAsync(CancellationToken cancel)
    {
        TimeSpan pause = FirstPause;
        while (!cancel.IsCancellationRequested && !node.CopyNeeded.IsCompleted)
        {
            long before = database.LogLsn;
            try
            {
                await FollowAsync(cancel).ConfigureAwait(false);
                problem = "the primary has closed the stream";
            }
            catch (CorruptionException foreign)
            {
                node.NeedCopy(new CopyNeed(CopyReason.Diverged, foreign.Message));
                return;
            }
            catch (Exception failure)
            {
                // the root of the follower's loop: whatever it was, the stream is opened anew
                problem = failure.Message;
            }
            if (cancel.IsCancellationRequested)
                return;
            TimeSpan longest = refusal is null ? LongestPause : LongestRefusedPause;
            pause = database.LogLsn > before ? FirstPause : pause * 2 > longest ? longest : pause * 2;
            problem = refusal ?? problem;
            refusal = null;
            // a primary that is away for an hour is one event, not one a second
            environment.Log.Log(problem == told ? LogLevel.Debug : LogLevel.Information, "replication from {Primary} is interrupted: {Reason}", reign.Primary, problem);
            told = problem;
            try
            {
                await environment.Time.WaitAsync(pause * node.Jitter(), cancel).ConfigureAwait(false);
                await node.Disk.WaitAsync(cancel).ConfigureAwait(false); // what comes could not be kept
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task FollowAsync(CancellationToken cancel)
    {
        await node.SettleAsync(cancel).ConfigureAwait(false);
        ReplicaPosition position = node.Position;
        ReplicaMember primary = reign.Members.First(member => member.Name == reign.Primary);
        var opening = new Opening(
            database.ReplicasetUuid, options.ClusterUuid, options.Name, database.InstanceUuid, database.LogComponent, node.PromisedTerm, position, WantsCopy: false, MayPack: true);
        using var silence = new SilenceLimit(ReplicationWire.Silence, environment.Time, cancel);
        current = silence;
        Stream stream = await network.OpenAsync(primary.Address, ReplicationWire.Service, opening.Encode(), silence.Token).ConfigureAwait(false);
        await using (stream.ConfigureAwait(false))
        {
            using var frames = new FrameStream(stream, silence);
            Task acknowledging = AcknowledgeAsync(stream, silence.Token);
            try
            {
                while (await frames.ReadAsync(silence.Token).ConfigureAwait(false) && Take(frames))
                    silence.Begin();
            }
            catch (OperationCanceledException) when (silence.IsOver && !cancel.IsCancellationRequested)
            {
                throw silence.Error();
            }
            finally
            {
                current = null;
                await silence.EndAsync().ConfigureAwait(false);
                await acknowledging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await PoolThread.Reach; // that may have ended on the log thread
            }
        }
    }

    /// <summary>False: the stream is over.</summary>
    private bool Take(FrameStream frames)
    {
        ReadOnlySpan<byte> body = frames.Body.Span;
        switch (frames.Kind)
        {
            case FrameKind.Accept when body.Length >= 24 && ReplicationWire.ReadLong(body, 0) == reign.Term:
                if (told is not null)
                    environment.Log.LogInformation("replication from {Primary} has resumed", reign.Primary);
                problem = told = null;
                node.TakeCommit(reign.Term, ReplicationWire.ReadLong(body, 2));
                return true;
            case FrameKind.Batch when body.Length >= ReplicationWire.BatchHead && IsOfTerm(body):
                TakeBatch(frames);
                return true;
            case FrameKind.Progress when body.Length >= 24 && IsOfTerm(body):
                node.TakeCommit(reign.Term, ReplicationWire.ReadLong(body, 2));
                if (environment.Time.GetElapsedTime(acknowledgedAt) > ReplicationWire.Heartbeat / 2)
                    toAcknowledge.Set();
                return true;
            case FrameKind.Answer when body.Length >= 24 && ReplicationWire.ReadLong(body, 1) == reign.Term:
                node.TakeCommit(reign.Term, ReplicationWire.ReadLong(body, 2));
                answer = new Answered(ReplicationWire.ReadLong(body, 0), ReplicationWire.ReadLong(body, 2));
                toAcknowledge.Set();
                return true;
            case FrameKind.NeedsCopy when body.Length >= 1:
                node.NeedCopy(new CopyNeed((CopyReason)body[0], System.Text.Encoding.UTF8.GetString(body[1..])));
                return false;
            default:
                throw new InvalidDataException($"unexpected frame {frames.Kind} of {body.Length} bytes");
        }
    }

    private bool IsOfTerm(ReadOnlySpan<byte> body)
    {
#if PLANTED_BUGS
        if (PlantedBugs.SkipsTermCheck)
            return true;
#endif
        return ReplicationWire.ReadLong(body, 0) == reign.Term;
    }

    private void TakeBatch(FrameStream frames)
    {
        ReadOnlySpan<byte> body = frames.Body.Span;
        long after = ReplicationWire.ReadLong(body, 1), last = ReplicationWire.ReadLong(body, 2), commit = ReplicationWire.ReadLong(body, 3);
        node.Apply(reign.Term, frames.Rows(ReplicationWire.BatchHead), after, last);
        node.TakeCommit(reign.Term, commit);
#if PLANTED_BUGS
        if (PlantedBugs.AcknowledgesBeforeSync)
            toAcknowledge.Set();
#endif
    }

    private async Task AcknowledgeAsync(Stream stream, CancellationToken cancel)
    {
        using var frames = new FrameStream(stream);
        for (bool isNew = true; ; isNew = false)
        {
            if (answer is { } last && database.SyncedLogLsn >= last.Lsn)
            {
                // what a full disk could take back here is not here yet
                answer = null;
                node.Questions.Answer(last.Question);
            }
            if (node.Questions.Take(isNew) is > 0 and var question)
                await frames.WriteAsync(FrameKind.Ask, [question], cancel).ConfigureAwait(false);
            await toAcknowledge.WaitAsync(cancel).ConfigureAwait(false);
            acknowledgedAt = environment.Time.GetTimestamp();
            long lsn = database.SyncedLogLsn;
#if PLANTED_BUGS
            if (PlantedBugs.AcknowledgesBeforeSync)
                lsn = database.LogLsn;
#endif
            await frames.WriteAsync(FrameKind.Ack, [reign.Term, lsn], cancel).ConfigureAwait(false);
        }
    }

    /// <summary>The primary's answer to a question: everything up to an LSN was committed.</summary>
    private sealed record Answered(long Question, long Lsn);
}
