using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Gives readers one moment while a member runs 0.2.0, which knows no cuts (docs/internals/cuts.md). There are no direct statements then,
/// so the home can hold back all commits itself. Readers change to cuts when the last member is upgraded. Commits pass the gate until the
/// last reader has left it. Thread-safe.
/// </summary>
/// <param name="allKnowCuts">Once this is true, the cluster admits no older member.</param>
internal sealed class UpgradeGate(Func<bool> allKnowCuts, TimeProvider time)
{
    private readonly Lock state = new();
    private readonly MomentGate gate = new();

    /// <summary>The commits that others may see in part, by the owners that have not applied them yet.</summary>
    private readonly List<(Owner Owner, TaskCompletionSource Applied)> applying = [];

    private volatile bool isUpgraded, isGone;
    private int readers;

    /// <summary>True from the time when all members know cuts.</summary>
    public bool IsUpgraded => isUpgraded || (allKnowCuts() && (isUpgraded = true));

    /// <summary>True when no reader relies on the gate, now and from now on.</summary>
    public bool IsGone
    {
        get
        {
            if (isGone)
            {
                return true;
            }

            lock (state)
            {
                return isGone = IsUpgraded && readers == 0;
            }
        }
    }

    /// <summary>Lets a commit in that concerns these owners, or changes a map. Returns null when the gate is gone.</summary>
    public async ValueTask<Passage?> EnterAsync(IReadOnlyList<Place> places)
    {
        if (IsGone)
        {
            return null;
        }

        GateSide side = GateSide.Commits;
#if PLANTED_BUGS
        side = PlantedBugs.SkipsGate ? GateSide.Views : side;
#endif
        await gate.EnterAsync(side, CancellationToken.None).ConfigureAwait(false);
        var passage = new Passage(this, places.ToDictionary(
            place => place, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
        lock (state)
        {
            applying.RemoveAll(commit => commit.Applied.Task.IsCompleted);
            applying.AddRange(passage.Parts.Select(part => (part.Key.Owner, part.Value)));
        }

        return passage;
    }

    /// <summary>Completes when an owner has applied the commits that have entered the gate, or is in doubt.</summary>
    public Task AppliedAsync(Owner owner)
    {
        lock (state)
        {
            return Task.WhenAll(applying.Where(commit => commit.Owner == owner).Select(commit => commit.Applied.Task));
        }
    }

    /// <summary>Opens the view of a statement that reads one bucket. Returns null after the upgrade.</summary>
    public Task<bool>? TryOpenAloneAsync(Owner owner, Func<Task<bool>> open, CancellationToken cancel) =>
        TryBeginReading() ? OpenAloneAsync(owner, open, cancel) : null;

    /// <summary>Holds the commits back, and opens the home's view. Returns null after the upgrade.</summary>
    public async ValueTask<IMoment?> TryOpenMomentAsync(ICoordinator coordinator, ViewUses uses, CancellationToken cancel)
    {
        if (!TryBeginReading())
        {
            return null;
        }

        try
        {
            await gate.EnterAsync(GateSide.Views, cancel).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Interlocked.Decrement(ref readers);
            throw;
        }

        return new GatedMoment(this, HomeMoment.Open(coordinator.RequireHome(), uses));
    }

    private bool TryBeginReading()
    {
        if (isUpgraded)
        {
            return false;
        }

        lock (state)
        {
            return !IsUpgraded && Interlocked.Increment(ref readers) > 0;
        }
    }

    private async Task<bool> OpenAloneAsync(Owner owner, Func<Task<bool>> open, CancellationToken cancel)
    {
        try
        {
            await AppliedAsync(owner).WaitAsync(cancel).ConfigureAwait(false);
            return await open().ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref readers);
        }
    }

    /// <summary>Waits inside the gate, but not so long that a silent owner stops the others.</summary>
    private ValueTask WaitBrieflyAsync(Task task) => task.IsCompleted ? default : time.PauseAsync(Owner.AnswerTime, task);

    /// <summary>One commit's way through the gate.</summary>
    public sealed class Passage(UpgradeGate upgrade, Dictionary<Place, TaskCompletionSource> parts) : IDisposable
    {
        private bool hasLeft;

        public IReadOnlyDictionary<Place, TaskCompletionSource> Parts => parts;

        /// <summary>The owner has applied its part, or is in doubt.</summary>
        public void NoteApplied(Place place) => parts[place].TrySetResult();

        /// <summary>After this, only the readers of slow owners wait for the commit.</summary>
        public async ValueTask LeaveAfterAsync(Task applied)
        {
            await upgrade.WaitBrieflyAsync(applied).ConfigureAwait(false);
            Leave();
        }

        public void Dispose()
        {
            parts.Keys.ToList().ForEach(NoteApplied);
            Leave();
        }

        private void Leave()
        {
            if (!hasLeft)
            {
                hasLeft = true;
                upgrade.gate.Leave();
            }
        }
    }

    private sealed class GatedMoment(UpgradeGate upgrade, HomeMoment home) : IMoment
    {
        private bool hasLeft;

        public HomeMoment Home => home;

        public long Cut => NoCut.Gated;

        public IReadOnlyCollection<string> UnheardDeciders => [];

        public Task? ObstacleAt(Owner owner) => upgrade.AppliedAsync(owner) is { IsCompleted: false } late ? late : null;

        public async ValueTask<bool> ConfirmAsync(IReadOnlyList<Place> places, IReadOnlyList<Task> calls, CancellationToken cancel)
        {
            await upgrade.WaitBrieflyAsync(Task.WhenAll(calls)).ConfigureAwait(false);
            List<int> late = [.. Enumerable.Range(0, calls.Count).Where(i => !calls[i].IsCompleted)];
            late.ForEach(i => places[i].Owner.FallSilent(calls[i]));
            return late.Count == 0;
        }

        public void Dispose()
        {
            if (!hasLeft)
            {
                hasLeft = true;
                home.View.Dispose();
                upgrade.gate.Leave();
                Interlocked.Decrement(ref upgrade.readers);
            }
        }
    }
}
