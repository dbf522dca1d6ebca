using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Server;

/// <param name="CurrentUntil">See <see cref="StandbyReplay.CurrentUntil"/>.</param>
/// <param name="Problem">Why the standby does not advance.</param>
internal sealed record StandbyState(StandbyPosition Position, DateTimeOffset CurrentUntil, string? Problem = null);

/// <summary>
/// Runs the replay on the primary of a standby's home, for one term. Following and operators' orders take turns. Thread-safe.
/// </summary>
internal sealed class StandbyFollower(InstanceContext here, Database database, StandbyPosition start) : IAsyncDisposable
{
    /// <summary>A turn begins no further step after this time.</summary>
    private static readonly TimeSpan TurnLength = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100), BucketPoll = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(2), ReadLimit = TimeSpan.FromSeconds(30);

    private readonly StandbySettings settings = here.Config.Standby;
    private readonly ILogger log = here.Loggers.CreateLogger("Standby");
    private readonly ReignWork work = new();
    private readonly SemaphoreSlim turn = new(1);
    private volatile StandbyState state = new(start, start.Time);
    private volatile bool hasEnded;
    private SqlEngine? engine;
    private TimeLimitedFiles? files;
    private StandbyReplay? replay;

    public StandbyState State => state;

    /// <summary>A promotion was committed, though it may not be acknowledged. The caller has to open the SQL engine again.</summary>
    public bool HasEnded => hasEnded;

    private DateTimeOffset Now => here.Time.GetUtcNow();

    public void Begin(SqlEngine opened)
    {
        (engine, files) = (opened, new TimeLimitedFiles(here.Config.Buckets.Files(work.Life), ReadLimit, here.Time, work.Life));
        log.LogInformation("this cluster is a standby of cluster {Source}, at {Position}", start.Cluster, start);
        _ = work.Begin(FollowAsync);
    }

    /// <summary>Carries out an order for one turn. A target pauses the standby, so that it is not passed between turns.</summary>
    public Task<StandbyAnswer> ObeyAsync(StandbyOrder order) => work.RunAsync(() => InTurnAsync(current =>
    {
        StandbyTarget? target = order.Target() is { } wanted ? StandbyTarget.Find(current, wanted, Now) : null;
        if (target?.Limit != RecoveryTarget.Newest)
        {
            current.SetPaused(order.Action != StandbyAction.Resume);
        }
        else if (current.Position.IsPaused)
        {
            throw new BackupException(
                $"the standby is paused at {current.Position}. To promote it there, add --to-lsn {current.Position.Place.Lsn}. "
                + "To apply the rest of the archive, run `picodata standby resume` first");
        }

        StandbyAnswer answer = target is null ? new StandbyAnswer(current.Position, IsDone: true) : Approach(current, target);
        if (answer.IsDone && order.Action == StandbyAction.Promote && (answer.LeftOut is null || order.AcceptsLess))
        {
            using StandbyReplay last = Open();
            last.Promote(Now);
            hasEnded = true;
        }

        return answer;
    }));

    public async ValueTask DisposeAsync()
    {
        await work.EndAsync();
        replay?.Dispose();
    }

    private async Task FollowAsync()
    {
        while (!hasEnded)
        {
            TimeSpan pause = Retry;
            try
            {
                pause = await InTurnAsync(Follow);
            }
            catch (Exception failure) when (!work.Life.IsCancellationRequested && !hasEnded)
            {
                // Whatever it was, the rows are at a consistent point, and the next turn begins there.
                Report(failure.Message);
            }

            await here.Time.WaitAsync(pause, work.Life);
        }
    }

    /// <summary>Returns the time until the next turn.</summary>
    private TimeSpan Follow(StandbyReplay current)
    {
        if (current.Position.IsPaused)
        {
            return Poll;
        }

        DateTimeOffset now = Now;
        RecoveryTarget limit = settings.Delay > TimeSpan.Zero ? RecoveryTarget.AtTime(now - settings.Delay) : RecoveryTarget.Newest;
        bool isDone = Advance(current, limit);
        string? misdated = isDone && settings.Delay > TimeSpan.Zero ? current.WrongDate(limit, now) : null;
        DateTimeOffset until = misdated is null ? current.CurrentUntil() : current.Position.Time;
        state = state with { CurrentUntil = until < now ? until : now };
        Report(misdated ?? (isDone ? current.Obstacle() : null));
        return !isDone ? TimeSpan.Zero
            : state.Problem is not null ? Retry
            : settings.Archives.Any(BackupPath.IsInBucket) ? BucketPoll : Poll;
    }

    /// <summary>An archive that cannot be read leaves commits out. It must not prevent a promotion: its site may be lost.</summary>
    private StandbyAnswer Approach(StandbyReplay current, StandbyTarget target)
    {
        try
        {
            bool isDone = Advance(current, target.Limit);
            return new StandbyAnswer(current.Position, isDone, isDone ? target.LeftOut() : null);
        }
        catch (Exception failure) when (!work.Life.IsCancellationRequested)
        {
            Forget();
            return new StandbyAnswer(current.Position, IsDone: true, $"the commits after {current.Position}: {failure.Message}");
        }
    }

    /// <summary>Returns false if the turn ends before the standby has come as far as it can.</summary>
    private bool Advance(StandbyReplay current, RecoveryTarget limit)
    {
        current.Renew();
        for (long began = here.Time.GetTimestamp(); here.Time.GetElapsedTime(began) < TurnLength;)
        {
            if (!current.Advance(limit))
            {
                return true;
            }
        }

        return false;
    }

    private async Task<T> InTurnAsync<T>(Func<StandbyReplay, T> step)
    {
        await turn.WaitAsync(work.Life);
        long definitions = database.ForeignCatalogChanges;
        try
        {
            StandbyReplay current = hasEnded ? throw new BackupException("the standby is promoted already") : replay ??= Open();
            T result = await Task.Run(() => step(current));
            await database.WaitCommittedAsync(database.AppliedLsn, work.Life);
            state = state with { Position = current.Position };
            return result;
        }
        catch
        {
            Forget();
            state = state with { Position = StandbyPosition.Of(database) ?? state.Position };
            throw;
        }
        finally
        {
            turn.Release();
            if (definitions != database.ForeignCatalogChanges)
            {
                engine!.Refresh();
            }
        }
    }

    private StandbyReplay Open() => new(database, new StandbySource(files!, settings.Archives, settings.ReadKeys, RowsOf), work.Life);

    private Func<ReadOnlySpan<byte>, bool> RowsOf(uint table, byte[] map, string replicaset) =>
        BucketOwnership.RowsOf(engine!.SpreadTables.Single(spread => spread.SpaceId == table), map, replicaset);

    private void Forget()
    {
        replay?.Dispose();
        replay = null;
    }

    private void Report(string? problem)
    {
        if (problem is not null && problem != state.Problem)
        {
            log.LogWarning("the standby does not advance: {Problem}", problem);
        }
        else if (problem is null && state.Problem is not null)
        {
            log.LogInformation("the standby advances again");
        }

        state = state with { Problem = problem };
    }
}
