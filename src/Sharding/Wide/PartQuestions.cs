using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Finds out what became of an owner's prepared parts: for readers that must not miss a committed one, and when a decider's word is late
/// (docs/internals/commits.md). Thread-safe.
/// </summary>
internal sealed class PartQuestions(OwnerReign reign, ReignWork work, ILogger log)
{
    /// <summary>After so many waits for parts, a statement at one place takes a cut.</summary>
    private const int MostWaits = 2;

    private bool isWatching;

    private PartWire Wire => reign.Wire;

    private Lock Turn => reign.Commits.Turn;

    /// <summary>Opens a view at an instant when no part writes its scope. Returns false when that does not come soon.</summary>
    public async ValueTask<bool> TryOpenViewAsync(ReadScope scope, Transaction reader, CancellationToken cancel)
    {
        for (int waits = 0; OpenViewUnless(scope, reader, isGated: false) is { } obstacles; waits++)
        {
            if (waits == MostWaits || !await EndSoonAsync(obstacles, cancel).ConfigureAwait(false))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>As <see cref="TryOpenViewAsync"/>, however long it takes. 08006 when a decider stays away.</summary>
    /// <param name="isGated">The parts that the home decides are ignored.</param>
    public async ValueTask OpenViewAsync(ReadScope scope, Transaction reader, bool isGated, CancellationToken cancel)
    {
        while (OpenViewUnless(scope, reader, isGated) is { } obstacles)
        {
            await CatchUpAsync(obstacles, cancel).ConfigureAwait(false);
            await EndSoonAsync(obstacles, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Completes when each of these parts has ended, or was undecided after the call. 08006 when a decider stays away.</summary>
    public async ValueTask CatchUpAsync(List<PreparedPart> parts, CancellationToken cancel)
    {
        while (parts.Count > 0 && await AskAsync(parts).WaitAsync(cancel).ConfigureAwait(false) is [var first, ..] unheard)
        {
            if (IsOverdue(first))
            {
                throw Closed(first);
            }

            await EndSoonAsync([first], cancel).ConfigureAwait(false);
            parts = unheard.FindAll(part => !part.Buckets.Ended.Task.IsCompleted);
        }
    }

    /// <summary>
    /// Completes when the home's parts without a branch have ended. They have lost their table locks, and after a failover also the row
    /// locks of what they did not write.
    /// </summary>
    public ValueTask EndOrphansAsync(CancellationToken cancel) =>
#if PLANTED_BUGS
        PlantedBugs.ServesBeforeOrphansEnd ? default :
#endif
        CatchUpAsync(reign.Parts.FindAll(part => part is { IsOfHome: true, HasBranch: false }), cancel);

    /// <summary>Waits briefly for the end of parts. Returns false when it has not come.</summary>
    public async ValueTask<bool> EndSoonAsync(Task ended, CancellationToken cancel)
    {
        await ended.WaitAsync(Wire.Pause, reign.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        return ended.IsCompleted;
    }

    /// <summary>Under the lock, for each new part.</summary>
    public void Watch()
    {
        if (!isWatching)
        {
            isWatching = true;
            _ = work.Begin(() => Supervision.RunAsync("resolving prepared transactions", WatchAsync, reign.Time, log, work.Life));
        }
    }

    /// <summary>Returns the parts that are in the way, or null when the view is open.</summary>
    private List<PreparedPart>? OpenViewUnless(ReadScope scope, Transaction reader, bool isGated)
    {
        lock (Turn)
        {
            List<PreparedPart> obstacles = reign.Parts.FindAll(part => part.Buckets.Touches(scope) && !(isGated && part.IsOfHome));
#if PLANTED_BUGS
            obstacles = PlantedBugs.OpensViewPastParts ? [] : obstacles;
#endif
            if (obstacles.Count > 0)
            {
                return obstacles;
            }

            reader.RenewView();
            return null;
        }
    }

    private ValueTask<bool> EndSoonAsync(List<PreparedPart> parts, CancellationToken cancel) =>
        EndSoonAsync(Task.WhenAll(parts.Select(part => part.Buckets.Ended.Task)), cancel);

    private bool IsOverdue(PreparedPart part) => !part.HasBranch && reign.Time.GetElapsedTime(part.PreparedAt) > Wire.Patience;

    private static string DeciderOf(PreparedPart part) => part.IsOfHome ? "the home replicaset" : $"replicaset {part.Decider}";

    private DbException Closed(PreparedPart part) => new(
        SqlStates.ConnectionFailure,
        $"{DeciderOf(part)} cannot be reached",
        $"only that replicaset knows the outcome of a transaction that wrote these rows on {Wire.Replicaset}",
        "run the transaction again when the replicaset has a primary"
        + (part.IsOfHome ? "" : $"; if it is lost for good, see `picodata settle {part.Decider}`"));

    /// <summary>Ends the parts that have an outcome. Returns those whose deciders have given no answer that counts.</summary>
    private Task<List<PreparedPart>> AskAsync(List<PreparedPart> parts) => work.RunAsync(async () =>
    {
        IEnumerable<Task<PreparedPart[]>> answers = parts.GroupBy(part => part.Decider).Select(group => AskDeciderAsync([.. group]));
        return (await Task.WhenAll(answers).ConfigureAwait(false)).SelectMany(unheard => unheard).ToList();
    });

    private async Task<PreparedPart[]> AskDeciderAsync(List<PreparedPart> asked)
    {
        List<(Guid, bool)> question;
        lock (Turn)
        {
            question = asked.ConvertAll(part => (part.Id, Refuses: !part.IsAlive));
        }

#if PLANTED_BUGS
        question = PlantedBugs.LeavesLapsedPartOpen ? asked.ConvertAll(part => (part.Id, false)) : question;
#endif
        bool?[]? outcomes = asked.TrueForAll(part => part.IsCommitted || part.IsRolledBack)
            ? [.. asked.Select(part => (bool?)part.IsCommitted)]
            : await Wire.AskAsync(asked[0].Decider, question).ConfigureAwait(false);
#if PLANTED_BUGS
        outcomes = PlantedBugs.ForgetsPrepared && asked[0].IsOfHome ? outcomes?.Select(outcome => outcome & false).ToArray() : outcomes;
#endif
        Task ends = Task.WhenAll(asked.Select((part, i) => outcomes?[i] switch
        {
            not null when outcomes[i] == true || part.IsCommitted => reign.Parts.CommitAsync(part.Id),
            false => Task.FromResult(reign.Parts.Undo(part.Id, isSettled: part.IsRolledBack)),
            _ => Task.CompletedTask,
        }));
        await ReadWait.Retriable(new ValueTask(ends)).ConfigureAwait(false);
        return [.. asked.Where((part, i) => !part.Buckets.Ended.Task.IsCompleted && (outcomes is null || outcomes[i] is not null))];
    }

    /// <summary>Asks about parts that have waited for a pause, as long as there are any parts.</summary>
    private async Task WatchAsync()
    {
        while (true)
        {
            await reign.Time.WaitAsync(Wire.Pause, work.Life).ConfigureAwait(false);
            List<PreparedPart> late;
            lock (Turn)
            {
                late = reign.Parts.FindAll(_ => true);
                if (!(isWatching = late.Count > 0))
                {
                    return;
                }

                late.RemoveAll(part => part.HasBranch || reign.Time.GetElapsedTime(part.PreparedAt) < Wire.Pause);

                // Each write that fails ends all open transactions here.
                late.RemoveAll(part => (part.IsCommitted || part.IsRolledBack) && Wire.IsDiskFull());
            }

            try
            {
                (await AskAsync(late).ConfigureAwait(false)).ForEach(NoteUnheard);
            }
            catch (DbException failure)
            {
                log.LogDebug("a prepared transaction cannot be resolved yet: {Reason}", failure.Message);
            }
        }
    }

    private void NoteUnheard(PreparedPart part)
    {
        if (!IsOverdue(part))
        {
            return;
        }

        if (!part.HasRecord)
        {
            reign.Parts.Undo(part.Id, isSettled: true);
        }
        else if (!part.IsReported)
        {
            part.IsReported = true;
            log.LogWarning(
                "transaction {Id} keeps its rows locked here until {Decider} reports whether it was committed", part.Id, DeciderOf(part));
        }
    }
}
