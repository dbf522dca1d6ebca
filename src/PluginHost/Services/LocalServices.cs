using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>
/// Makes the services of this instance those that a state assigns to its tier. For one caller at a time.
///
/// 1. A new version takes over before the old one is drained, and its jobs begin only after the old one's have ended.
/// 2. A service that cannot start is poisoned, and is tried again after a growing pause.
/// </summary>
internal sealed class LocalServices(ServiceSupplies supplies, ServiceStarter starter, ServiceTable table)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1), LongestPause = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ServiceKey, FailedStart> failed = [];

    /// <summary>The rows that <c>_pico_service_route</c> should have for this instance.</summary>
    public RouteRow[] Routes =>
    [
        .. table.Serving.Select(service => (service.Key, service.Health.IsPoisoned)).Concat(failed.Keys.Select(key => (Key: key, true)))
            .Select(one => new RouteRow(one.Key.Plugin, one.Key.Name, supplies.Cluster.Self.Name, one.Item2)),
    ];

    public HashSet<ServiceKey> WantedBy(PluginState state) => !supplies.Instance.RunsServices || state.Services.IsEmpty ? [] :
        [.. state.ServicesOf(supplies.Cluster.Self.Tier).Select(
            row => new ServiceKey(row.Plugin, state.Find(row.Plugin)!.Digest, row.Name))];

    /// <summary>Starts the services that an uncommitted state adds, and gives them no work. Returns the first failure, or null.</summary>
    public async Task<string?> TryAsync(PluginState committed, PluginState next, TimeSpan limit, CancellationToken cancel)
    {
        IEnumerable<ServiceKey> added = WantedBy(next).Except(WantedBy(committed)).Except(table.Started.Select(service => service.Key));
        Dictionary<ServiceKey, ServiceHealth> healths = added.ToDictionary(key => key, key => new ServiceHealth(key, supplies.Instance));
        string? first = null;
        IEnumerable<(ServiceKey, ServiceHealth)> wanted = healths.Select(one => (one.Key, one.Value));
        foreach ((ServiceKey key, Exception failure) in await starter.StartAsync(wanted, next, limit, cancel))
        {
            healths[key].Poison(ServiceHealth.Callbacks, "the start", failure);
            first ??= $"service `{key.Name}` did not start: {Callback.Describe(failure)} (the instance's log has the stack trace)";
        }

        return first;
    }

    /// <param name="keepsOthers">Services that the state lacks go on answering calls, because a statement is still running.</param>
    public async Task ApplyAsync(PluginState state, bool keepsOthers, TimeSpan limit, CancellationToken cancel)
    {
        HashSet<ServiceKey> wanted = WantedBy(state);

        // A drained service cannot serve again.
        await starter.StopAsync([.. table.Started.Where(one => wanted.Contains(one.Key) && one.Leaving.IsCancellationRequested)], limit);
        await StartMissingAsync(wanted, state, limit, cancel);
        RunningService[] former = table.Serving, serving = Array.FindAll(table.Started, service => wanted.Contains(service.Key));
        table.Serving = serving;
        Array.ForEach(serving, service => service.BeginServing());
        await Task.WhenAll(former.Except(serving).Select(service => service.DrainAsync(limit)));
        Array.ForEach(serving, service => service.BeginJobs());
        if (!keepsOthers)
        {
            await starter.StopAsync([.. table.Started.Except(serving)], limit);
        }

        await Task.WhenAll(serving.Select(service => service.FollowAsync(ServiceStarter.ConfigOf(state, service.Key), limit)));
    }

    private async Task StartMissingAsync(HashSet<ServiceKey> wanted, PluginState state, TimeSpan limit, CancellationToken cancel)
    {
        HashSet<ServiceKey> missing = [.. wanted.Except(table.Started.Select(service => service.Key))];
        Array.ForEach([.. failed.Keys.Except(missing)], key => failed.Remove(key));
        Dictionary<ServiceKey, ServiceHealth> due = missing
            .Where(key => !failed.TryGetValue(key, out FailedStart? last) || IsDue(last, state))
            .ToDictionary(key => key, key => new ServiceHealth(key, supplies.Instance));
        Dictionary<ServiceKey, Exception> failures = await starter.StartAsync(
            due.Select(one => (one.Key, one.Value)), state, limit, cancel);
        foreach ((ServiceKey key, ServiceHealth health) in due)
        {
            TimeSpan pause = failed.Remove(key, out FailedStart? last) ? last.Pause * 2 : FirstPause;
            if (failures.TryGetValue(key, out Exception? failure))
            {
                health.Poison(ServiceHealth.Callbacks, "the start", failure);
                failed.Add(
                    key,
                    new FailedStart(supplies.Instance.Time.GetTimestamp(), pause < LongestPause ? pause : LongestPause, state.Generation));
            }
        }
    }

    /// <summary>A statement may have repaired the configuration.</summary>
    private bool IsDue(FailedStart last, PluginState state) =>
        state.Generation != last.Generation || supplies.Instance.Time.GetElapsedTime(last.Timestamp) >= last.Pause;

    private sealed record FailedStart(long Timestamp, TimeSpan Pause, long Generation);
}
