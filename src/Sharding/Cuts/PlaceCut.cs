using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// An owner's side of one cut: the hold, and then the view that branches adopt (docs/internals/cuts.md). One branch holds, opens and
/// disposes of it. Any thread may call <see cref="TryUseAsync"/>.
/// </summary>
internal sealed class PlaceCut : IOpenCut, IDisposable
{
    private readonly Lock gate = new();
    private readonly TaskCompletionSource answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly OwnerReign reign;
    private readonly long number;
    private readonly CommitTurn.Hold hold;
    private readonly PlaceLease? lease;
    private readonly LeaseView? atHold;
    private SharedView? view;
    private CutLease? around;

    /// <summary>The parts that the view may lack although they are committed. Their buckets cannot be read in it.</summary>
    private List<PreparedPart> closed = [];

    /// <param name="lease">Null without leases.</param>
    public PlaceCut(OwnerReign reign, long number, TimeSpan length, PlaceLease? lease)
    {
        (this.lease, atHold) = (lease, lease?.Now);
        (this.reign, this.number, hold) = (reign, number, reign.Commits.Begin(length));
        reign.Cuts.Add(number, this);
    }

    public async ValueTask<HoldAnswer> AnswerHoldAsync(CancellationToken cancel)
    {
        await hold.Quiet.Task.WaitAsync(cancel).ConfigureAwait(false);
        List<Guid> decided = await reign.Decider.ListDecidedAsync(cancel).ConfigureAwait(false);
        return new HoldAnswer(decided, reign.Parts.FindAll(_ => true).ConvertAll(part => (part.Id, part.Decider)));
    }

    public async ValueTask<OpenAnswer> OpenAsync(OpenOrder order, CancellationToken cancel)
    {
        try
        {
            long generation = reign.Database.Generation;
            HashSet<Guid> missing = [.. order.Unheard, .. await ApplyAsync(order.Decided).ConfigureAwait(false)];
            SharedView opened = reign.Database.OpenSharedView(order.Uses);
            List<PreparedPart> doubtful = reign.Parts.FindAll(part => missing.Contains(part.Id) || IsLapsed(part, order));

            // A full disk may have taken a decided part back before the view was opened.
            bool hasParts = order.Decided.Count == 0 || reign.Database.Generation == generation;
            bool isOpen = reign.Commits.Release(hold) && hasParts && !(order.HomeLsn is { } home && opened.HomePosition?.Lsn > home);
#if PLANTED_BUGS
            doubtful.RemoveAll(part => PlantedBugs.IgnoresUnheardDecider && part.IsAlive);
#endif
            lock (gate)
            {
                (view, closed, around) = (opened, doubtful, lease is null ? null : new CutLease(number, atHold!, lease.Now));
            }

            // A primary that has lost its lease may lack a decision of its successor.
            await reign.WaitUndeposedAsync(cancel).ConfigureAwait(false);
            return new OpenAnswer(isOpen, hold.Waiters > 0, HasClosed: doubtful.Count > 0);
        }
        finally
        {
            answered.TrySetResult();
        }
    }

    public async ValueTask<bool> TryUseAsync(ReadScope scope, Action<SharedView> use, CancellationToken cancel)
    {
        await answered.Task.WaitAsync(cancel).ConfigureAwait(false);
        List<PreparedPart> obstacles;
        lock (gate)
        {
            obstacles = closed.FindAll(part => part.Buckets.Touches(scope));
            if (view is not null && obstacles.Count == 0)
            {
                use(view);
                return true;
            }
        }

        await reign.Questions.CatchUpAsync(obstacles, cancel).ConfigureAwait(false);
        return false;
    }

    public CutLease? TryGive(Transaction transaction)
    {
        lock (gate)
        {
            if (view is null || closed.Count > 0)
            {
                return null;
            }

            transaction.RenewView(view);
            return around;
        }
    }

    public void Dispose()
    {
        reign.Cuts.Remove(number);
        reign.Commits.Release(hold);
        lock (gate)
        {
            view?.Dispose();
            view = null;
        }

        answered.TrySetResult();
    }

    /// <summary>No table lock protects such a part, so the reader may be a change of its table. It must not be decided later.</summary>
    private static bool IsLapsed(PreparedPart part, OpenOrder order) =>
#if PLANTED_BUGS
        !PlantedBugs.LeavesLapsedPartOpen &&
#endif
        !part.IsAlive && !order.Decided.Contains(part.Id);

    /// <summary>Returns the parts that were not applied.</summary>
    private async ValueTask<IReadOnlyList<Guid>> ApplyAsync(IReadOnlyList<Guid> decided)
    {
#if PLANTED_BUGS
        decided = PlantedBugs.OpensCutPastParts ? [] : decided;
#endif
        if (decided.Count == 0)
        {
            return decided;
        }

        await reign.Parts.LeaveThreadIfLargeAsync(decided).ConfigureAwait(false);
        using CommitTurn.Entry? entry = reign.Commits.TryEnter(hold);
        return [.. decided.Where(id => entry is null || reign.Parts.Apply(id) is null)];
    }
}
