using Picodata.Core;
using Picodata.Storage.Scrubbing;

namespace Picodata.Storage;

/// <summary>An <see cref="IndexDraft"/> that a thread of its own builds and keeps current, until it is used or stopped.</summary>
public sealed class FollowedDraft
{
    private static readonly TimeSpan CatchUpPause = TimeSpan.FromMilliseconds(20);

    /// <summary>A draft is withdrawn at the end of its statement. The commit with the index follows within this time.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>A draft ends by itself if its withdrawal is lost.</summary>
    private static readonly TimeSpan LongestLife = TimeSpan.FromHours(1);

    private readonly CancellationTokenSource stop;
    private readonly TaskCompletionSource<DbException?> built = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task following;

    internal FollowedDraft(Engine engine, BackgroundWork work, TimeProvider time, byte[] indexRow)
    {
        IndexRow = indexRow;
        stop = new CancellationTokenSource(LongestLife, time);
        following = work.Run(token => Follow(engine, time, token), stop.Token);
    }

    /// <summary>The future row of <c>_index</c>.</summary>
    public ReadOnlyMemory<byte> IndexRow { get; }

    public bool IsOver => following.IsCompleted;

    /// <summary>Ends when the tree is built, or cannot be built ahead; 23505.</summary>
    public async Task WaitBuiltAsync(CancellationToken cancel)
    {
        if (await built.Task.WaitAsync(cancel).ConfigureAwait(false) is { } failure)
        {
            throw failure;
        }
    }

    internal void Stop() => stop.Cancel();

    /// <summary>Stops unless the index takes the tree soon.</summary>
    internal void StopSoon() => stop.CancelAfter(Grace);

    /// <summary>Returns false if the draft has failed. The index is then built when its definition arrives, if it ever does.</summary>
    private bool Follow(Engine engine, TimeProvider time, CancellationToken cancel)
    {
        try
        {
            using IndexDraft? draft = IndexDraft.Build(engine, IndexRow.Span);
            using var pause = new PeriodicTimer(CatchUpPause, time);

            // The first difference can be large, and must not be left to the time under the table's lock.
            draft?.CatchUp();
            built.SetResult(null);
            while (draft is { IsValid: true } && pause.WaitForNextTickAsync(cancel).AsTask().GetAwaiter().GetResult())
            {
                draft.CatchUp();
            }

            return true;
        }
        catch (Exception failure) when (failure is DbException or OperationCanceledException or OutOfMemoryException)
        {
            built.TrySetResult(failure as DbException);
            return false;
        }
        finally
        {
            built.TrySetResult(null);
        }
    }
}
