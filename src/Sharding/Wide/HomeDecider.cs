using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>What the home needs to decide transactions, for one reign (docs/internals/commits.md). Thread-safe.</summary>
internal sealed class HomeDecider : IAsyncDisposable
{
    private readonly Coordinator coordinator;
    private readonly PartWire wire;

    /// <summary>Goes on with the decisions of earlier reigns. The coordinator must be able to reach its owners.</summary>
    public HomeDecider(Coordinator coordinator, IOwners owners, CoordinatorEnvironment environment)
    {
        this.coordinator = coordinator;
        Commits = new CommitTurn(environment.Time);
        Decisions = new Decisions(coordinator.Database, environment.Random.NextInt64(), environment.Log);
        owners.Ask(Decisions, () => coordinator.Gate.IsUpgraded);
        wire = new PartWire(owners.CallAsync, environment.FailoverTime, environment.Time, Work.Life)
        {
            Replicaset = PartNote.Home,
            FateOf = environment.FateOf,
            AreAllUpgraded = () => coordinator.Gate.IsUpgraded,
        };
        Decider = new Decider(Decisions, wire, Work, TellAsync, DoubtIfMixed);
        Loans = new CutDesk(coordinator, Work, environment.Random.NextInt64(long.MaxValue / 2));
        var deadlocks = new DirectDeadlocks(coordinator.Locks, coordinator.Database.BlockersOfDirect, environment.Time);
        Desk = new PartDesk(Work, Decider, owner: null, Loans, deadlocks);
    }

    public ReignWork Work { get; } = new();

    /// <summary>Its holds stop only decisions and changes of maps.</summary>
    public CommitTurn Commits { get; }

    /// <summary>The home's own parts of direct blocks.</summary>
    public OpenBlocks Blocks { get; } = new();

    public Decisions Decisions { get; }

    public Decider Decider { get; }

    public PartDesk Desk { get; }

    public CutDesk Loans { get; }

    public async ValueTask DisposeAsync()
    {
        await Decider.StopAsync().ConfigureAwait(false);
        await Work.EndAsync().ConfigureAwait(false);
    }

    /// <summary>While a member runs 0.2.0, only a handshake applies a part whose branch has ended.</summary>
    private void DoubtIfMixed(string name)
    {
        if (!wire.AreAllUpgraded() && coordinator.Owner(name) is var owner)
        {
            owner.Doubt(owner.Epoch);
        }
    }

    private async Task<bool> TellAsync(string owner, Guid id)
    {
        if (wire.AreAllUpgraded())
        {
            return await wire.TellAsync(owner, PartCall.Commit, id).ConfigureAwait(false);
        }

        // Release 0.2.0 would confirm that call without applying the part. The owner is in doubt, and its handshake applies it.
        try
        {
            await coordinator.Owner(owner).TrustAsync(Work.Life).ConfigureAwait(false);
            return !wire.AreAllUpgraded();
        }
        catch (DbException)
        {
            return false;
        }
    }
}
