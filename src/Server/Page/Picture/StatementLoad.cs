using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>The statements that have ended in one process. All counters only grow.</summary>
/// <param name="Process">Changes when the instance restarts, and the counters start from 0.</param>
/// <param name="Clock">Seconds on the instance's monotonic clock. Only differences have a meaning.</param>
/// <param name="Seconds">The sum of the statements' durations.</param>
/// <param name="Buckets">Statements by duration, failed ones too. The last bucket has those above all bounds.</param>
internal sealed record StatementCounters(Guid Process, double Clock, long Failed, double Seconds, long[] Buckets)
{
    public static StatementCounters Read(SqlCounters sql, Guid process, TimeProvider time)
    {
        DurationHistogram failed = Durations(sql, hasFailed: true), all = DurationHistogram.Merge(failed, Durations(sql, hasFailed: false));
        return new StatementCounters(
            process, (double)time.GetTimestamp() / time.TimestampFrequency, failed.Count, all.Sum.TotalSeconds,
            [.. Enumerable.Range(0, all.Bounds.Count + 1).Select(bucket => all[bucket])]);
    }

    private static DurationHistogram Durations(SqlCounters sql, bool hasFailed) =>
        DurationHistogram.Merge([.. Enum.GetValues<StatementSort>().Select(sort => sql.Durations(sort, hasFailed))]);
}

/// <param name="Counters">Null when the instance does not answer, or runs a release that does not report them.</param>
internal sealed record InstanceLoad(string Name, StatementCounters? Counters);

/// <summary>The counters from which a client derives the rate and the latency of statements.</summary>
/// <param name="Bounds">The inclusive upper bounds of the buckets, in seconds.</param>
internal sealed record StatementLoad(DateTimeOffset At, double[] Bounds, InstanceLoad[] Instances)
{
    private static readonly double[] UsualBounds = [.. new DurationHistogram().Bounds.Select(bound => bound.TotalSeconds)];

    public static StatementLoad Of(ClusterModel model, Dictionary<string, MemberLook?> looks, DateTimeOffset at) => new(
        at, UsualBounds,
        [.. model.Instances.Values.Where(row => !row.IsExpelled).OrderBy(row => row.RaftId)
            .Select(row => new InstanceLoad(row.Name, looks.GetValueOrDefault(row.Name)?.Statements))]);
}
