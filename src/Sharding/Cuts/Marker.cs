using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Logs marks at the home while other replicasets hold rows (docs/internals/sharded-backup.md). Thread-safe.
///
/// M4 One mark is taken at a time, so the row of a mark comes before the home's position in the next one.
/// M5 No mark is taken while nothing is committed.
/// M6 A replicaset is left out only when it has been silent for longer than a failover takes.
/// </summary>
public sealed class Marker
{
    /// <summary>A cut that needs more attempts is left to the next round.</summary>
    private const int Attempts = 4;

    /// <summary>After a cut the marker rests so many times as long as the cut took.</summary>
    private const int RestFactor = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250), LongestRest = TimeSpan.FromSeconds(1);

    /// <summary>How long DDL waits for its mark.</summary>
    private static readonly TimeSpan CommitPatience = TimeSpan.FromSeconds(1);

    private readonly Coordinator coordinator;
    private readonly CoordinatorEnvironment environment;
    private readonly CancellationToken life;
    private readonly SemaphoreSlim turn = new(1);
    private readonly Dictionary<string, OwnerWatch> watches = [];
    private readonly MarkBacklog backlog;

    /// <summary>The home's LSN if nothing was committed there since the last cut; otherwise less.</summary>
    private long markedLsn = -1;

    /// <summary>Negative while the last primary may still owe a mark for rows that left the home and came back.</summary>
    private long markedMapChanges;

    private TimeSpan cutTime;
    private volatile ClusterMark? last;

    internal Marker(Coordinator coordinator, CoordinatorEnvironment environment, CancellationToken life)
    {
        (this.coordinator, this.environment, this.life) = (coordinator, environment, life);
        backlog = new MarkBacklog(environment.ArchivedLsn);
        last = coordinator.Database.LastMark();
        markedMapChanges = environment.OtherReplicasets().Any() ? -1 : 0;
    }

    public MarkState State => backlog.State;

    private TimeProvider Time => environment.Time;

    /// <summary>False for a cluster that has all its rows at the home, and whose log says so.</summary>
    private bool MayNeedMarks => coordinator.HasSpread || last?.IsSharded() == true || markedMapChanges < 0;

    /// <summary>Takes marks until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            long began = Time.GetTimestamp();
            await MarkAsync().WaitAsync(cancel).ConfigureAwait(false);
            long rest = Math.Max((Interval - Time.GetElapsedTime(began)).Ticks, cutTime.Ticks * RestFactor);
            TimeSpan pause = MayNeedMarks
                ? new TimeSpan(Math.Clamp(rest, TimeSpan.TicksPerMillisecond, LongestRest.Ticks))
                : Time.UntilTick(LongestRest);
            await Time.WaitAsync(pause, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>As <see cref="MarkAsync"/>, for a caller that goes on without the mark when it is late.</summary>
    public async ValueTask MarkSoonAsync()
    {
        if (MayNeedMarks)
        {
            await ((Task)MarkAsync()).WaitAsync(CommitPatience, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Returns a mark that has every commit acknowledged before the call. Null if none is needed, or none can be taken now:
    /// then <see cref="State"/> says why.
    /// </summary>
    public async Task<ClusterMark?> MarkAsync()
    {
        await turn.WaitAsync(life).ConfigureAwait(false);
        try
        {
            life.ThrowIfCancellationRequested();
            cutTime = TimeSpan.Zero;
            return MayNeedMarks ? await MarkInTurnAsync().ConfigureAwait(false) : null;
        }
        catch (Exception failure) when (failure is DbException || !life.IsCancellationRequested)
        {
            environment.Log.Log(failure is DbException ? LogLevel.Debug : LogLevel.Error, "no mark was taken: {Reason}", failure.Message);
            backlog.Fail(Time.GetUtcNow(), failure.Message);
            return null;
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Gives those of some replicasets whose archives do not reach their last marks yet. An absent one is left out.</summary>
    public async Task<string[]> FindUnarchivedAsync(string[] replicasets, CancellationToken cancel)
    {
        await turn.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            OwnerWatch[] asked = [.. replicasets.Select(WatchOf).Where(watch => watch.MarkedLsn is not null)];
            await Task.WhenAll(asked.Select(watch => watch.AskAsync())).ConfigureAwait(false);
            foreach (OwnerWatch done in asked.Where(watch => watch.IsAbsent || !(watch.Progress?.ArchivedLsn < watch.MarkedLsn)))
            {
                done.MarkedLsn = null; // another replicaset may get its name
            }

            return [.. asked.Where(watch => watch.MarkedLsn is not null).Select(watch => watch.Name)];
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Completes when no mark uses the database any more. The coordinator's life has ended before.</summary>
    internal async Task StopAsync()
    {
        await turn.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        turn.Release();
    }

    private async Task<ClusterMark?> MarkInTurnAsync()
    {
        DateTimeOffset began = Time.GetUtcNow();
        long mapChanges = coordinator.MapChanges;
        IReadOnlyCollection<string> owners = coordinator.OwnersNow();
        if (owners.Count > 0 && !coordinator.KnowsParts)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "an instance runs a version before 0.3.0, which does not archive sharded rows");
        }

        bool isAtHome = owners.Count == 0 && (!coordinator.KnowsParts || (last?.IsSharded() != true && mapChanges == markedMapChanges));
        OwnerWatch[] asked = [.. owners.Select(WatchOf)];
        await Task.WhenAll(asked.Select(watch => watch.AskAsync())).ConfigureAwait(false);
        if (Array.Find(asked, watch => watch is { IsSilent: true, IsAbsent: false }) is { } silent)
        {
            throw Owner.Away(silent.Name, null);
        }

        if (!isAtHome && (coordinator.Database.LogLsn != markedLsn || Array.Exists(asked, HasChanged)))
        {
            backlog.Expose(began);
            if (environment.IsDiskFull())
            {
                // Each write that fails ends all open transactions here.
                throw new DbException(SqlStates.DiskFull, "the disk of the home's primary takes no writes");
            }

            await CutAsync([.. asked.Where(watch => watch.IsSilent).Select(watch => watch.Name)]).ConfigureAwait(false);
            markedMapChanges = mapChanges;
        }

        backlog.Review(began, watches);
        return isAtHome ? null : last;
    }

    private static bool HasChanged(OwnerWatch watch) => watch.Marked != (watch.IsSilent ? null : watch.Progress?.Activity);

    private async Task CutAsync(string[] absent)
    {
        long began = Time.GetTimestamp();
        ClusterCut cut;
        try
        {
            cut = await coordinator.CutAsync(new CutOrder { Absent = absent, Attempts = Attempts, MostFailures = 1 }, life)
                .ConfigureAwait(false);
        }
        finally
        {
            cutTime = Time.GetElapsedTime(began);
        }

        using (cut)
        {
            ClusterMark mark = await cut.ConfirmAsync().ConfigureAwait(false);
            (long lsn, long number) = coordinator.Database.WriteMark(mark);
            await coordinator.Database.WaitSyncedAsync(number, life).ConfigureAwait(false);
            (last, markedLsn) = (mark, lsn == mark.Home.Lsn + 1 ? lsn : -1);
            foreach (OwnerWatch watch in watches.Values)
            {
                watch.Marked = cut.Activities.TryGetValue(watch.Name, out long activity) ? activity : null;
                watch.MarkedLsn = mark.Parts.FirstOrDefault(part => part.Replicaset == watch.Name)?.Place.Lsn ?? watch.MarkedLsn;
            }

            backlog.Add(mark, lsn);
        }
    }

    private OwnerWatch WatchOf(string name) => watches.TryGetValue(name, out OwnerWatch? known)
        ? known
        : watches[name] = new OwnerWatch(coordinator.Owner(name), Time, environment.AbsentAfter, life);
}
