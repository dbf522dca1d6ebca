using System.Diagnostics;
using System.Globalization;
using Picodata.Backup;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>The archive of a cluster that is running. Its newest commits may still lack their mark, or be on their way.</summary>
internal static class LiveArchive
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100), ArchivePatience = TimeSpan.FromSeconds(10);

    /// <summary>Waits until all commits so far are archived, and returns the cluster's time of the call. Null after too long.</summary>
    public static async Task<DateTimeOffset?> CatchUpAsync(PgClient cluster, CancellationToken cancel)
    {
        await cluster.QueryAsync(NeutralSettings.All, cancel);
        string now = (await cluster.ScalarAsync("SELECT extract(epoch FROM now()) * 1000000", cancel))!;
        DateTimeOffset time = DateTimeOffset.UnixEpoch.AddTicks((long)decimal.Parse(now, CultureInfo.InvariantCulture) * 10);

        // a gap without an end is a mark that is overdue
        string behind = "SELECT count(*) FROM _pico_recovery_window WHERE (state = 'pending' OR state = 'gap' AND to_lsn IS NULL) "
            + $"AND from_time <= '{time:O}'";
        for (var watch = Stopwatch.StartNew(); await cluster.ScalarAsync(behind, cancel) != "0";)
        {
            if (watch.Elapsed > ArchivePatience)
            {
                return null;
            }

            await Task.Delay(LookInterval, cancel);
        }

        return time;
    }

    /// <summary>
    /// For a newest point that leaves something out. The end of a growing archive always does, so this looks again at a fixed time.
    /// Returns null when that does not help: commits are really missing.
    /// </summary>
    public static async Task<PointInTime?> FindPresentAsync(
        PgClient cluster, Func<RecoveryTarget, PointInTime> find, CancellationToken cancel)
    {
        if (await CatchUpAsync(cluster, cancel) is not { } now)
        {
            return null;
        }

        // The archive of a cluster that has become idle may end before that time.
        return TryFind(find, RecoveryTarget.AtTime(now)) ?? TryFind(find, RecoveryTarget.Newest);
    }

    private static PointInTime? TryFind(Func<RecoveryTarget, PointInTime> find, RecoveryTarget target)
    {
        try
        {
            return find(target) is { LeftOut.Count: 0 } point ? point : null;
        }
        catch (BackupException)
        {
            return null;
        }
    }
}
