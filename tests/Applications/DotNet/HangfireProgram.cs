using System.Collections.Concurrent;
using Hangfire;
using Hangfire.Logging;
using Hangfire.PostgreSql;
using Hangfire.Storage;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.Applications;

public static class HangfireProgram
{
    private const int PauseMs = 200;

    private static readonly DatabaseErrors Errors = new();
    private static readonly ConcurrentQueue<string> Ran = new();
    private static readonly string[] Rivers = [.. Enumerable.Range(0, 50).Select(number => $"river {number}")];

    public static void Run(string word) => Ran.Enqueue(word);

    [AutomaticRetry(Attempts = 0)]
    public static void Fail() => throw new InvalidOperationException("expected");

    internal static async Task UseAsync(string connection)
    {
        IMonitoringApi monitor = Open(connection);
        string first = BackgroundJob.Enqueue(() => Run("first"));
        BackgroundJob.ContinueJobWith(first, () => Run("second"));
        BackgroundJob.Schedule(() => Run("soon"), TimeSpan.FromSeconds(1));
        BackgroundJob.Schedule(() => Run("late"), TimeSpan.FromDays(30));
        RecurringJob.AddOrUpdate("rare", () => Run("recurring"), Cron.Never());
        RecurringJob.TriggerJob("rare");
        BackgroundJob.Enqueue(() => Fail());
        foreach (string river in Rivers)
        {
            BackgroundJob.Enqueue(() => Run(river));
        }

        Assert.Equal(53, Assert.Single(monitor.Queues()).Length);
        Assert.Equal(10, monitor.EnqueuedJobs("default", 0, 10).Count);
        using BackgroundJobServer server = Serve();
        await Poll.UntilAsync(() => monitor.SucceededListCount() == 54 && monitor.FailedCount() == 1, pauseMs: PauseMs);
        Assert.Equal(Rivers.Concat(["first", "second", "soon", "recurring"]).Order(), Ran.Order());
        Assert.Equal(["first", "second"], Ran.Where(word => word is "first" or "second"));
        Assert.Equal(4, Assert.Single(monitor.Servers()).WorkersCount);
        Errors.AssertNone();
    }

    internal static async Task CheckAsync(string connection)
    {
        IMonitoringApi monitor = Open(connection);
        Assert.Superset(Rivers.ToHashSet(), monitor.SucceededJobs(0, 100).Select(job => (string)job.Value.Job.Args[0]).ToHashSet());
        Assert.Equal("expected", Assert.Single(monitor.FailedJobs(0, 10)).Value.ExceptionMessage);
        Assert.Equal("late", Assert.Single(monitor.ScheduledJobs(0, 10)).Value.Job.Args[0]);
        using IStorageConnection storage = JobStorage.Current.GetConnection();
        Assert.Equal("rare", Assert.Single(storage.GetRecurringJobs()).Id);

        long succeeded = monitor.SucceededListCount();
        using BackgroundJobServer server = Serve();
        string id = BackgroundJob.Enqueue(() => Run("more"));
        await Poll.UntilAsync(() => monitor.SucceededListCount() == succeeded + 1, pauseMs: PauseMs);
        Assert.Equal(["Enqueued", "Processing", "Succeeded"], monitor.JobDetails(id).History.Select(state => state.StateName).Order());
        Assert.Equal(["more"], Ran);

        // The counter is not exact: its aggregation deletes the increments that commit between its two statements.
        Assert.InRange(monitor.GetStatistics().Succeeded, 1, succeeded + 1);
        Assert.InRange(monitor.HourlySucceededJobs().Values.Sum(), 1, succeeded + 1);
        Errors.AssertNone();
    }

    private static IMonitoringApi Open(string connection)
    {
        var options = new PostgreSqlStorageOptions
        {
            EnableLongPolling = true,
            QueuePollInterval = TimeSpan.FromMilliseconds(PauseMs),
            JobExpirationCheckInterval = TimeSpan.FromSeconds(1),
            CountersAggregateInterval = TimeSpan.FromSeconds(1),
        };
        GlobalConfiguration.Configuration.UseLogProvider(new ErrorLog())
            .UsePostgreSqlStorage(storage => storage.UseNpgsqlConnection(connection), options);
        IMonitoringApi monitor = JobStorage.Current.GetMonitoringApi();
        monitor.Queues();

        // Hangfire only logs a failed migration, and repeats it for each connection.
        Errors.AssertNone();
        return monitor;
    }

    private static BackgroundJobServer Serve() =>
        new(new BackgroundJobServerOptions { WorkerCount = 4, SchedulePollingInterval = TimeSpan.FromMilliseconds(500) });

    private sealed class ErrorLog : ILogProvider, ILog
    {
        public ILog GetLogger(string name) => this;

        public bool Log(LogLevel logLevel, Func<string>? messageFunc, Exception? exception = null)
        {
            // Hangfire works above READ COMMITTED, and repeats what ends with this error.
            if (exception?.GetBaseException() is not PostgresException { SqlState: PostgresErrorCodes.SerializationFailure })
            {
                Errors.Add(exception);
            }

            return true;
        }
    }
}
