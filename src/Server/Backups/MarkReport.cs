using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql.SystemViews;

namespace Picodata.Server;

/// <summary>Reports how current the points in time of a sharded cluster are. It has something to say on the home's primary only.</summary>
internal sealed class MarkReport(InstanceContext here, SqlInRole sql)
{
    public const string Procedure = ".proc_points_in_time";

    /// <summary>A longer delay is a fault, as for the archive of one replicaset.</summary>
    private static readonly TimeSpan Alarm = TimeSpan.FromSeconds(5), Interval = TimeSpan.FromSeconds(1);

    /// <summary>The age of the oldest commit that no restorable mark has, at most.</summary>
    public TimeSpan Exposure => State?.ExposedSince is { } since ? here.Time.GetUtcNow() - since : TimeSpan.Zero;

    private Coordinator? Coordinator => (sql.Beside as Coordination)?.Coordinator;

    /// <summary>Null without an archive: then the marks serve copies of directories alone.</summary>
    private MarkState? State => here.Config.ArchiveDir is null ? null : Coordinator?.Marks.State;

    public void Measure(Scrape scrape)
    {
        if (Coordinator is { } coordinator)
        {
            scrape.Set("pico_marks_total", coordinator.Marks.State.Marks);
        }
    }

    /// <summary>For <c>picodata status</c>; empty while all is well.</summary>
    public string Describe() => Fault() is { } fault ? $"\n RESTORABLE POINTS IN TIME END {fault}\n" : "";

    /// <summary>A row of <c>_pico_recovery_window</c> for the commits after the newest restorable mark; null if there are none.</summary>
    public RecoverySpan? Pending()
    {
        if (State is not { ExposedSince: { } since } state)
        {
            return null;
        }

        string note = $"in no restorable mark yet, for {Exposure.TotalSeconds:F1} s{(state.Problem is null ? "" : $": {state.Problem}")}";
        return new RecoverySpan(
            Exposure > Alarm ? "gap" : "pending", state.Restorable?.Home.Lsn + 1, null, since, here.Time.GetUtcNow(), null, note);
    }

    /// <summary>Logs the beginning and the end of each fault.</summary>
    public async Task WatchAsync(CancellationToken cancel)
    {
        bool isAlarmed = false;
        for (; here.Config.ArchiveDir is not null; await Task.Delay(here.Time.UntilTick(Interval), here.Time, cancel))
        {
            string? fault = Fault();
            if (fault is not null && !isAlarmed)
            {
                here.Log.LogError("restorable points in time end {Fault}", fault);
            }
            else if (fault is null && isAlarmed && State is not null)
            {
                here.Log.LogInformation("the latest points in time can be restored again");
            }

            isAlarmed = fault is not null;
        }
    }

    /// <summary>Since when and why points in time cannot be restored; null if they can.</summary>
    public string? Fault() => State is { ExposedSince: { } since } state && Exposure > Alarm
        ? $"at {RecoveryTarget.Format(since)}: {state.Problem ?? "a replicaset does not acknowledge its commits"}"
        : null;
}
