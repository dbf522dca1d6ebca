using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Cluster;

/// <summary>What the governor works with.</summary>
public sealed record GovernorTools(
    ICatalog Catalog,
    ICatalogVoters Voters,
    HeartbeatDesk Desk,
    LeaseLedger Ledger,
    IMemberCalls Members,
    ClusterTimings Timings,
    TimeProvider Time,
    Chance Chance,
    ILogger Log)
{
    /// <summary>Ends the own leadership so that another voter takes it; null when that cannot be done.</summary>
    public Func<CancellationToken, ValueTask>? Resign { get; init; }

    /// <summary>Told of each step that was done, for monitoring.</summary>
    public Action? StepDone { get; init; }
}

/// <summary>
/// The governor: while this instance leads the catalog, does what <see cref="Governor.NextSteps"/> says. Steps of different subjects run at the same
/// time, so that a replicaset whose members do not answer holds nobody else up; a step that failed is tried again after a pause.
///
/// A leadership begins with a barrier and a row of its own, <c>_pico_property[governor]</c> = Raft term: all proposals of this governor expect it, so what an
/// earlier governor proposes late fails (E4 of <see cref="LeaseLedger"/>); leases are granted only behind it.
/// </summary>
public sealed class GovernorLoop(string self, GovernorTools tools)
{
    /// <summary>Key of the property that names the governing term.</summary>
    public const string GovernorKey = "governor";

    /// <summary>Key of the property with the name of the instance that governs, or did last.</summary>
    public const string GovernorNameKey = "governor_name";

    /// <summary>
    /// With thousands of instances one look at all of them takes a tenth of a second. What changes meanwhile, hundreds of primaries when a zone is lost, is then looked at together, after a
    /// pause as long as the look: else there would be no time for anything else.
    /// </summary>
    private static readonly TimeSpan LongLook = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan OfficeRetry = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<string, Task> running = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> pausedUntil = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> complained = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (Guid Uuid, long Incarnation, long Seen)> activations = new(StringComparer.Ordinal);

    /// <summary>
    /// For a catalog that a new Raft group begins with: terms count anew there, and whoever governed last would be taken for a successor of all who are elected until then.
    /// </summary>
    public static CatalogImage LeaveOffice(CatalogImage image)
    {
        ClusterModel model = ClusterModel.From(image);
        return model.Property(GovernorKey) is null ? image
            : new CatalogEffect(image.Index + 1, image.Term, new ProposalBuilder(model).DeleteProperty(GovernorKey).Build(Guid.Empty).Changes).ApplyTo(image);
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                CancellationToken ended = await tools.Catalog.WaitForLeadershipAsync(cancel);
                using var leading = CancellationTokenSource.CreateLinkedTokenSource(cancel, ended);
                await LeadAsync(leading.Token);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                tools.Log.LogInformation("the governor stops: this instance is no longer the Raft leader");
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (Exception problem)
            {
                tools.Log.LogWarning(problem, "the governor restarts after an error");
                await tools.Time.WaitAsync(tools.Timings.StepRetry, CancellationToken.None);
            }
        }
    }

    private async Task LeadAsync(CancellationToken cancel)
    {
        long term = tools.Catalog.Term;
        tools.Ledger.BeginLeadership();
        tools.Desk.Clear();
        long since = tools.Time.GetTimestamp();
        try
        {
            string? former = await TakeOfficeAsync(term, cancel);
            tools.Ledger.Open();
            tools.Log.LogInformation("{Self} governs with term {Term}", self, term);
            var execution = new StepExecution(tools, term);
            Task newer = Task.CompletedTask;
            while (true)
            {
                cancel.ThrowIfCancellationRequested();
                long begun = tools.Time.GetTimestamp();
                Task change = tools.Desk.WaitForChangeAsync();
                ClusterModel model = ClusterModel.From(tools.Catalog.Image);
                newer = newer.IsCompleted ? tools.Catalog.WaitBeyondAsync(model.Image.Index, cancel).AsTask() : newer;
                Observations seen = Observe(model, since, former);
                Begin(model, seen, execution, cancel);
                TimeSpan spent = tools.Time.GetElapsedTime(begun);
                if (spent > LongLook)
                {
                    await tools.Time.WaitAsync(spent, cancel);
                }

                Task[] reasons = [newer, change, .. running.Values.Where(task => !task.IsCompleted)];
                await tools.Time.PauseAsync(OnTick(Governor.LookAgainIn(model, seen, tools.Timings)), reasons);
                if (reasons.Any(reason => reason.IsCompleted))
                {
                    await Task.Yield();
                }
            }
        }
        finally
        {
            tools.Ledger.Close();
            await Task.WhenAll(running.Values.Select(Timing.QuietAsync));
            running.Clear();
            pausedUntil.Clear();
            activations.Clear();
        }
    }

    /// <summary>Shortens a routine pause to a tick of the clock. A near deadline and the retry of a failed step keep their time.</summary>
    private TimeSpan OnTick(TimeSpan pause)
    {
        long now = tools.Time.GetTimestamp();
        TimeSpan retry = tools.Timings.StepRetry;
        return pause < retry || pausedUntil.Any(step => step.Value > now) ? pause
            : tools.Time.UntilTick(pause < retry * 2 ? retry : retry * 2);
    }

    /// <summary>Writes the governor's row; returns who governed before.</summary>
    /// <remarks>
    /// A barrier that a deposed leader has passed on to its successor shows the successor's row, which it must not write over. One that ends when this instance leads anew belongs to that
    /// leadership, which begins with a new ledger.
    /// </remarks>
    private async ValueTask<string?> TakeOfficeAsync(long term, CancellationToken cancel)
    {
        while (true)
        {
            ClusterModel model = ClusterModel.From(await tools.Catalog.ReadBarrierAsync(cancel));
            if (!tools.Catalog.IsLeader || tools.Catalog.Term != term || model.NumberProperty(GovernorKey) > term)
            {
                await tools.Time.WaitAsync(OfficeRetry, cancel);
                throw new OperationCanceledException($"the leadership of term {term} is over");
            }

            var proposal = new ProposalBuilder(model).PutProperty(GovernorKey, term).PutProperty(GovernorNameKey, self).Build(tools.Chance.NextUuid());
            if ((await tools.Catalog.ProposeAsync(proposal, cancel)).IsApplied)
            {
                return model.TextProperty(GovernorNameKey);
            }
        }
    }

    private Observations Observe(ClusterModel model, long since, string? former) => new(
        self,
        former,
        tools.Time.GetElapsedTime(since),
        tools.Desk.Look(),
        tools.Voters.Voters)
    {
        ActiveFor = ActiveFor(model),
    };

    /// <summary>Notes incarnations when they are seen for the first time.</summary>
    private ImmutableDictionary<string, TimeSpan> ActiveFor(ClusterModel model)
    {
        foreach (InstanceRow row in model.Instances.Values)
        {
            if (!activations.TryGetValue(row.Name, out var known) || known.Uuid != row.Uuid
                || known.Incarnation != row.TargetState.Incarnation)
            {
                activations[row.Name] = (row.Uuid, row.TargetState.Incarnation, tools.Time.GetTimestamp());
            }
        }

        return activations.ToImmutableDictionary(pair => pair.Key, pair => tools.Time.GetElapsedTime(pair.Value.Seen), StringComparer.Ordinal);
    }

    private void Begin(ClusterModel model, Observations seen, StepExecution execution, CancellationToken cancel)
    {
        if (model.Instances.Values.Any(row => seen.Sights.TryGetValue(row.Name, out InstanceSight? sight) && tools.Voters.IsVoteLost(model.AddressOf(row) ?? "", sight.Report.VoterId)))
        {
            tools.Voters.LookAtVoters();
        }

        long now = tools.Time.GetTimestamp();
        foreach (string done in running.Where(pair => pair.Value.IsCompleted).Select(pair => pair.Key).ToArray())
        {
            running.Remove(done);
        }

        foreach (GovernorStep step in Governor.NextSteps(model, seen, tools.Timings))
        {
            if (!running.ContainsKey(step.Subject) && (!pausedUntil.TryGetValue(step.Subject, out long until) || now >= until))
            {
                running[step.Subject] = DoAsync(execution, step, model, cancel);
            }
        }
    }

    private async Task DoAsync(StepExecution execution, GovernorStep step, ClusterModel model, CancellationToken cancel)
    {
        try
        {
            if (await execution.DoAsync(step, model, cancel))
            {
                pausedUntil.TryRemove(step.Subject, out _);
                if (complained.TryRemove(step.Subject, out _) || step is not GovernorStep.ConfirmVersions)
                {
                    tools.Log.LogInformation("governor: done: {Step}", step);
                    tools.StepDone?.Invoke();
                }

                return;
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return;
        }
        catch (Exception problem)
        {
            if (complained.TryAdd(step.Subject, true))
            {
                tools.Log.LogWarning("governor: failed to {Step}, and will try again: {Problem}", step, problem.Message);
            }
        }

        // alone, a step can only have lost against another one of this governor: it is decided anew at once
        if (model.Instances.Count == 1 && tools.Catalog.Image.Index > model.Image.Index)
        {
            return;
        }

        pausedUntil[step.Subject] = tools.Time.GetTimestamp() + (long)(tools.Timings.StepRetry.TotalSeconds * tools.Time.TimestampFrequency);
    }
}
