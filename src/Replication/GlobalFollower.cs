using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Replication;

/// <summary>
/// The other side of <see cref="GlobalWire"/>: keeps the global rows of this replicaset as the home replicaset has them, and tells statements when they are current. One for the
/// life of an instance; <see cref="RunAsync"/> runs while it is primary of a replicaset that is not the home. Thread-safe.
/// </summary>
/// <param name="name">Of this instance.</param>
/// <param name="changed">Called when statements may have to be planned anew, before anybody is told that the rows are current.</param>
public sealed class GlobalFollower(IPeerNetwork network, string name, Guid cluster, Action changed, TimeProvider time, ILogger log)
{
    public const string Service = "global";

    /// <summary>A position without rows is written no more often.</summary>
    private static readonly TimeSpan NotePace = TimeSpan.FromSeconds(10);

    /// <summary>The home reads and sends all global rows for each attempt. So the pause after an image that did not fit doubles.</summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100), LongestPause = TimeSpan.FromSeconds(10);

    private readonly Signal toAsk = new();
    private readonly Questions questions = new(time);
    private volatile StrongBox<GlobalPosition> reached = new();
    private volatile bool wantsImage;
    private TimeSpan pause;

    /// <summary>LSN of the home's log up to which the global rows are here; 0 when that is not known.</summary>
    public long HomeLsn => reached.Value.Lsn;

    /// <summary>Completes when everything global that was acknowledged before the call is here. 08006 when nobody can tell in time.</summary>
    public ValueTask WaitCurrentAsync(CancellationToken cancel) => questions.WaitAsync(cancel);

    /// <summary>Completes when the global rows are here as the home had them at a position, which need not be committed yet.</summary>
    /// <remarks>An LSN of an earlier term proves nothing. A failover may have lost those rows, and given their LSNs to others.</remarks>
    public async ValueTask WaitForAsync(GlobalPosition position, CancellationToken cancel)
    {
        while (reached.Value is var here && (here.Term < position.Term || here.Lsn < position.Lsn))
            await WaitCurrentAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Follows a primary of the home until the stream ends. Nobody else writes global rows meanwhile.</summary>
    internal async Task RunAsync(Database database, string address, CancellationToken cancel)
    {
        await (pause > TimeSpan.Zero ? time.WaitAsync(pause, cancel) : default).ConfigureAwait(false);
        GlobalCopy copy = database.ContinueGlobalCopy();
        GlobalPosition position = wantsImage ? default : copy.Position ?? default;
        await ReachAsync(database, copy, position, cancel).ConfigureAwait(false);
        questions.Wake = toAsk.Set;
        using var silence = new SilenceLimit(ReplicationWire.Silence, time, cancel);
        Stream stream = await network.OpenAsync(address, Service, new GlobalOpening(cluster, name, position).Encode(), silence.Token).ConfigureAwait(false);
        await using (stream.ConfigureAwait(false))
        {
            using var frames = new FrameStream(stream, silence);
            Task asking = AskAsync(stream, silence.Token);
            try
            {
                await TakeAsync(frames, database, copy, silence).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (silence.IsOver && !cancel.IsCancellationRequested)
            {
                throw silence.Error();
            }
            finally
            {
                await silence.EndAsync().ConfigureAwait(false);
                await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task TakeAsync(FrameStream frames, Database database, GlobalCopy copy, SilenceLimit silence)
    {
        List<(uint SpaceId, ReadOnlyMemory<byte> Tuple)>? image = null;
        long notedAt = time.GetTimestamp();
        while (await frames.ReadAsync(silence.Token).ConfigureAwait(false))
        {
            silence.Begin();
            ReadOnlyMemory<byte> body = frames.Body;
            switch (frames.Kind)
            {
                case FrameKind.Image:
                    image = [];
                    break;
                case FrameKind.ImageRows when image is { } rows:
                    ReplicaCopy.Take(frames.Rows(ReplicationWire.ImageHead), (space, tuple) => rows.Add((space, tuple.ToArray())));
                    break;
                case FrameKind.ImageEnd when image is { } rows && body.Length >= 24 && Number(body, 0) == rows.Count:
                    await copy.WaitForPreparedAsync(time, silence.Token).ConfigureAwait(false);
                    var position = new GlobalPosition(Number(body, 1), Number(body, 2));
                    Take(copy, rows, position);
                    await ReachAsync(database, copy, position, silence.Token).ConfigureAwait(false);
                    image = null;
                    break;
                case FrameKind.Batch when body.Length >= GlobalWire.BatchHead:
                    await copy.WaitForPreparedAsync(time, silence.Token).ConfigureAwait(false);
                    var end = new GlobalPosition(Number(body, 0), Number(body, 1));
                    if (Take(copy, frames.Rows(GlobalWire.BatchHead), end.Term))
                        await ReachAsync(database, copy, end, silence.Token).ConfigureAwait(false);
                    else
                        reached = new(end);
                    break;
                case FrameKind.Progress when body.Length >= 16:
                    copy.EnsureHeld();
                    reached = new(new GlobalPosition(Number(body, 0), Number(body, 1)));
                    if (Number(body, 1) > copy.Position?.Lsn && time.GetElapsedTime(notedAt) > NotePace)
                    {
                        copy.Note(reached.Value);
                        notedAt = time.GetTimestamp();
                    }
                    break;
                case FrameKind.Answer when body.Length >= 24:
                    // what a full disk could take back here is not here yet; who reads it would wait for the same. What it took back already is not applied any more,
                    // and nobody would wait for it: so the order matters
                    long question = Number(body, 0);
                    var upTo = new GlobalPosition(Number(body, 1), Number(body, 2));
                    await database.WaitDurableAsync(database.AppliedLsn, silence.Token).ConfigureAwait(false);
                    copy.EnsureHeld();
                    reached = new(upTo);
                    questions.Answer(question);
                    break;
                default:
                    throw new InvalidDataException($"unexpected frame {frames.Kind} of {body.Length} bytes");
            }
        }
    }

    private static long Number(ReadOnlyMemory<byte> body, int index) => ReplicationWire.ReadLong(body.Span, index);

    private void Take(GlobalCopy copy, List<(uint SpaceId, ReadOnlyMemory<byte> Tuple)> image, GlobalPosition position)
    {
        try
        {
            copy.Apply(image, position);
        }
        catch (Exception unfit) when (unfit is CorruptionException or OutOfMemoryException
            or DbException { SqlState: SqlStates.ProgramLimitExceeded })
        {
            pause = pause == TimeSpan.Zero ? FirstPause : TimeSpan.FromTicks(Math.Min(pause.Ticks * 2, LongestPause.Ticks));
            log.LogWarning(
                "the {Count} global rows of the home cannot be applied here, so this replicaset misses changes of definitions and global "
                + "tables; the next attempt is in {Seconds} s: {Reason}", image.Count, pause.TotalSeconds, unfit.Message);
            throw;
        }

        (wantsImage, pause) = (false, TimeSpan.Zero);
        log.LogInformation("received the global rows of the home replicaset up to {Position}: {Count}", position, image.Count);
        changed();
    }

    /// <summary>Branches rely on the definitions of a position that is reached, so a full disk must not take these back later.</summary>
    private async ValueTask ReachAsync(Database database, GlobalCopy copy, GlobalPosition position, CancellationToken cancel)
    {
        await database.WaitSyncedAsync(database.AppliedLsn, cancel).ConfigureAwait(false);
        copy.EnsureHeld();
        reached = new(position);
    }

    /// <summary>Returns true when the catalog has changed.</summary>
    private bool Take(GlobalCopy copy, ReadOnlyMemory<byte> rows, long term)
    {
        try
        {
            if (!copy.Apply(rows, term))
                return false;
            changed();
            return true;
        }
        catch (CorruptionException)
        {
            wantsImage = true;
            throw;
        }
    }

    private async Task AskAsync(Stream stream, CancellationToken cancel)
    {
        using var frames = new FrameStream(stream);
        for (bool isNew = true; ; isNew = false)
        {
            if (questions.Take(isNew) is > 0 and var question)
                await frames.WriteAsync(FrameKind.Ask, [question], cancel).ConfigureAwait(false);
            await toAsk.WaitAsync(cancel).ConfigureAwait(false);
        }
    }
}
