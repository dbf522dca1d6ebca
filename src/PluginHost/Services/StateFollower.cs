using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>
/// Decides which state the services of this instance follow, and when (docs/internals/plugins.md). Thread-safe.
///
/// 1. The committed rows decide. Steps only make an instance look sooner, or start services ahead of a commit.
/// 2. No service starts before the home has confirmed that the rows here are current, and that the cluster is no standby.
/// 3. A trial ends when the home no longer runs its statement, also if that home has died.
/// </summary>
internal sealed class StateFollower(IPluginInstance instance, IPluginCluster cluster, LocalServices services, ServiceTable table)
{
    private static readonly TimeSpan HomeLimit = TimeSpan.FromSeconds(3), CatchUpPause = TimeSpan.FromMilliseconds(5);

    private readonly SemaphoreSlim turn = new(1, 1);
    private TimeSpan limit = TimeSpan.FromSeconds(10);
    private Guid? trial;
    private bool isConfirmed, hasStopped;

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await InTurnAsync(() => LookAsync(cancel), cancel);
            await cluster.WaitForChangeAsync(cancel);
        }
    }

    /// <summary>Takes the steps Try, Switch and Settle.</summary>
    public Task<StepAnswer> TakeAsync(Step step, CancellationToken cancel) => Detached.Run(() => InTurnAsync(async () =>
    {
        trial = step.Kind == StepKind.Settle && trial == step.Operation ? null : trial;
        if (await CatchUpAsync(step.Generation, cancel) is not { } state)
        {
            return new StepAnswer { Error = "its copy of the global tables is behind" };
        }

        isConfirmed = true;
        if (step.Kind != StepKind.Try)
        {
            await ApplyAsync(state, cancel);
            return new StepAnswer { Warning = DescribePoisoned(step.Plugin!) };
        }

        trial = step.Operation;
        return new StepAnswer
        {
            Error = await services.TryAsync(state, step.State!, limit, cancel),
            Warning = instance.RunsServices ? null : "runs no services, because `instance.run_plugins` is false",
        };
    }, cancel));

    /// <summary>Stops all services for good.</summary>
    public Task StopAsync() => InTurnAsync(async () =>
    {
        hasStopped = true;
        await services.ApplyAsync(PluginState.Empty, keepsOthers: false, limit, CancellationToken.None);
        return StepAnswer.Done;
    }, CancellationToken.None);

    private async Task<StepAnswer> InTurnAsync(Func<Task<StepAnswer>> work, CancellationToken cancel)
    {
        await turn.WaitAsync(cancel);
        try
        {
            return hasStopped ? StepAnswer.Done : await work();
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task<StepAnswer> LookAsync(CancellationToken cancel)
    {
        // Without rows, as when the instance is cut off, its services are still told of their roles.
        PluginState state = await ReadAsync(cancel) ?? table.State;
        if ((trial is not null || (!isConfirmed && !state.Plugins.IsEmpty))
            && await AskHomeAsync(new Step(StepKind.Status), cancel) is { Error: null, IsStandbyCluster: false } home
            && await CatchUpAsync(home.Generation, cancel) is { } current)
        {
            (state, isConfirmed, trial) = (current, true, home.Operation == trial ? trial : null);
        }

        if (isConfirmed)
        {
            await ApplyAsync(state, cancel);
        }

        return StepAnswer.Done;
    }

    private async Task ApplyAsync(PluginState state, CancellationToken cancel)
    {
        await services.ApplyAsync(state, keepsOthers: trial is not null, limit, cancel);
        (string self, RouteRow[] routes) = (cluster.Self.Name, services.Routes);
        if (!state.Routes.Where(route => route.Instance == self).ToHashSet().SetEquals(routes)
            || (cluster.HomePrimary == self && !state.Routes.All(
                route => cluster.Members.Any(one => one.Name == route.Instance && !one.IsExpelled))))
        {
            await AskHomeAsync(new Step(StepKind.Routes) { Instance = self, Routes = routes }, cancel);
        }
    }

    private string? DescribePoisoned(PluginId plugin) =>
        Array.Find(services.Routes, route => route.Plugin == plugin && route.IsPoisoned) is { } poisoned
            ? $"has the service `{poisoned.Service}` poisoned; its log has the reason"
            : null;

    /// <summary>Null when the rows here have not reached the generation within the limit.</summary>
    private async Task<PluginState?> CatchUpAsync(long generation, CancellationToken cancel)
    {
        for (long begun = instance.Time.GetTimestamp(); instance.Time.GetElapsedTime(begun) < limit;)
        {
            if (await ReadAsync(cancel) is { } state && state.Generation >= generation)
            {
                return state;
            }

            await Task.Delay(CatchUpPause, instance.Time, cancel);
        }

        return null;
    }

    private Task<PluginState?> ReadAsync(CancellationToken cancel) => instance.UseStoreAsync(
        store =>
        {
            limit = store.CallbackLimit;
            return table.State = store.Read();
        },
        cancel);

    /// <summary>Null when it does not answer. The next look asks again.</summary>
    private async Task<StepAnswer?> AskHomeAsync(Step step, CancellationToken cancel)
    {
        try
        {
            return cluster.HomePrimary is { } home ? await cluster.AskAsync(home, step, HomeLimit, cancel) : null;
        }
        catch (PeerException)
        {
            return null;
        }
    }
}
