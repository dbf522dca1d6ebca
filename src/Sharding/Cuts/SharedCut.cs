using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>How a cut has ended.</summary>
/// <param name="WasInTime">No hold has ended before its view was open, and no answer was late.</param>
/// <param name="HasDelayed">A commit has waited for a hold.</param>
/// <param name="Took">From the first hold to the last answer.</param>
internal readonly record struct CutResult(bool WasInTime, bool HasDelayed, TimeSpan Took);

/// <summary>
/// The home's side of one cut (docs/internals/cuts.md). Each place has a branch of its own for HOLD and OPEN. These branches keep the
/// views open until the last reader has adopted them.
///
/// U1 The home's view is opened after all answers to HOLD and before any OPEN, so the home's own commits need no hold.
/// U2 The home holds its decisions and changes of maps until OPEN is answered. So no TRUNCATE or DROP is in some of the views only.
/// U3 The cut counts only if every hold has stood until its OPEN. No clock is compared.
/// U4 The owners wait only for the definitions that the home had at HOLD. So the cut is void if a spread table gets another one meanwhile.
/// </summary>
/// <param name="length">Of the holds.</param>
internal sealed class SharedCut(Coordinator coordinator, long number, TimeSpan length, CancellationToken life)
{
    private readonly TaskCompletionSource<bool> confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<string, Task<Place>> branches = [];

    /// <summary>The calls that have failed or are late, by the replicasets that are left out for that.</summary>
    private readonly ConcurrentDictionary<string, Task> leftOut = new();

    private readonly HashSet<string> unheardDeciders = [];
    private Dictionary<string, HoldAnswer> held = [];
    private HomeMoment? home;
    private bool hasClosed;

    /// <summary>The readers, and one for <see cref="RunAsync"/>.</summary>
    private int users = 1;

    public long Number => number;

    /// <param name="publish">Called at the cut's instant, unless the cut fails before. It may call <see cref="Share"/>.</param>
    public async Task<CutResult> RunAsync(IEnumerable<string> owners, ViewUses uses, Action publish)
    {
        CommitTurn.Hold? hold = null;
        try
        {
            foreach (string owner in owners)
            {
                branches.Add(owner, BeginAsync(owner));
            }

            Dictionary<string, Place> places = await HearAsync(branches).ConfigureAwait(false);
            hold = coordinator.Commits.Begin(length);
            (bool isWhole, bool hasDelayed, hasClosed) = await hold.Quiet.Task.WaitAsync(life).ConfigureAwait(false)
                ? await HoldAndOpenAsync(places, uses, publish).ConfigureAwait(false)
                : default;
            isWhole &= coordinator.Commits.Release(hold);
            confirmed.SetResult(isWhole);
            bool wasInTime = isWhole && leftOut.Values.All(call => call.IsFaulted);
            return new CutResult(wasInTime, hasDelayed || hold.Waiters > 0, coordinator.Time.GetElapsedTime(hold.Began));
        }
        finally
        {
            _ = hold is not null && coordinator.Commits.Release(hold);
            confirmed.TrySetResult(false);
            Leave();
        }
    }

    /// <summary>Gives the cut to one more reader.</summary>
    public IMoment Share()
    {
        Interlocked.Increment(ref users);
        return new Use(this);
    }

    private static async Task EndAsync(Task<Place> branch)
    {
        await ((Task)branch).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (branch.IsCompletedSuccessfully)
        {
            await (await branch.ConfigureAwait(false)).RollbackAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Readers wait for this call when it is late. So the end of the reign must not look like a cancel of their own.</summary>
    private async Task<Place> BeginAsync(string owner)
    {
        try
        {
            return await coordinator.Owner(owner).BeginAsync(IsolationLevel.ReadCommitted, life).ConfigureAwait(false);
        }
        catch (OperationCanceledException ended)
        {
            throw Owner.Away(owner, ended);
        }
    }

    private async Task<OpenAnswer> HoldAndOpenAsync(Dictionary<string, Place> places, ViewUses uses, Action publish)
    {
        HashSet<Guid> decided = [.. await coordinator.Decider.ListDecidedAsync(life).ConfigureAwait(false)];
#if PLANTED_BUGS
        home = PlantedBugs.OpensHomeFirst ? HomeMoment.Open(coordinator, uses) : null;
#endif
        DatabaseSchema sent = coordinator.Database.Schema;
        held = await HearAsync(places.ToDictionary(
            place => place.Key, place => place.Value.AskAsync(branch => branch.HoldAsync(number, length, default)))).ConfigureAwait(false);
        home ??= HomeMoment.Open(coordinator, uses);
        if (ChangesSpreadTable(sent, coordinator.Database.Schema))
        {
            return default;
        }

        decided.UnionWith(held.Values.SelectMany(answer => answer.Decided));
        unheardDeciders.UnionWith(held.Values.SelectMany(answer => answer.Parts).Select(part => part.Decider));
        unheardDeciders.RemoveWhere(decider => decider == PartNote.Home || held.ContainsKey(decider));

        Dictionary<string, Task<OpenAnswer>> calls = held.ToDictionary(place => place.Key, place =>
        {
            var order = new OpenOrder(
                uses & ~ViewUses.Deferrable, home.View.Lsn,
                [.. place.Value.Parts.Select(part => part.Id).Where(decided.Contains)],
                [.. place.Value.Parts.Where(part => unheardDeciders.Contains(part.Decider)).Select(part => part.Id)]);
            return places[place.Key].AskAsync(branch => branch.OpenCutAsync(order, default));
        });
        publish();
        Dictionary<string, OpenAnswer> answers = await HearAsync(calls).ConfigureAwait(false);
        return new OpenAnswer(
            answers.Count == calls.Count && answers.Values.All(answer => answer.IsOpen), answers.Values.Any(answer => answer.HasDelayed),
            answers.Values.Any(answer => answer.HasClosed));
    }

    /// <summary>Other tables are left out, or steady DDL on temporary tables would make every cut void.</summary>
    private bool ChangesSpreadTable(DatabaseSchema before, DatabaseSchema now) => before.Version != now.Version
        && now.Spaces.Any(space => !ReferenceEquals(space, before.Space(space.Id)) && coordinator.IsSpread(space.Id));

    /// <summary>Returns the answers that come in time, and leaves out the other replicasets.</summary>
    private async ValueTask<Dictionary<string, T>> HearAsync<T>(Dictionary<string, Task<T>> calls)
    {
        Task all = Task.WhenAll(calls.Values);
        if (!all.IsCompleted)
        {
            await coordinator.Time.PauseAsync(length > Owner.AnswerTime ? length : Owner.AnswerTime, all).ConfigureAwait(false);
        }

        var answers = new Dictionary<string, T>();
        foreach ((string owner, Task<T> call) in calls)
        {
            if (call.IsCompletedSuccessfully)
            {
                answers.Add(owner, await call.ConfigureAwait(false));
            }
            else
            {
                coordinator.Owner(owner).FallSilent(leftOut[owner] = call);
            }
        }

        return answers;
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref users) == 0)
        {
            home?.View.Dispose();
            foreach (Task<Place> branch in branches.Values)
            {
                _ = EndAsync(branch);
            }
        }
    }

    private sealed class Use(SharedCut cut) : IMoment
    {
        private bool isOver;

        public HomeMoment Home => cut.home!;

        public long Cut => cut.Number;

        public IReadOnlyCollection<string> UnheardDeciders => cut.unheardDeciders;

        public bool HasClosed => cut.hasClosed;

        public Task? ObstacleAt(Owner owner) =>
            cut.leftOut.GetValueOrDefault(owner.Name) ?? (cut.held.ContainsKey(owner.Name) ? null : Task.CompletedTask);

        public async ValueTask<bool> ConfirmAsync(IReadOnlyList<Place> places, IReadOnlyList<Task> calls, CancellationToken cancel) =>
            await cut.confirmed.Task.WaitAsync(cancel).ConfigureAwait(false);

        public void Dispose()
        {
            if (!isOver)
            {
                isOver = true;
                cut.Leave();
            }
        }
    }
}
