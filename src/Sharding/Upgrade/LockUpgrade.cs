using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Where a transaction locks the rows of other replicasets.</summary>
[Flags]
internal enum LockSites
{
    None = 0,
    Home = 1,
    Owners = 2,
}

/// <summary>
/// Moves row locks from the home to the owners when the last member of 0.2.0 is upgraded. Transactions lock at both sites until those
/// that lock at the home alone have ended. So any two open transactions have a site in common, and none waits for the change.
/// Thread-safe.
/// </summary>
/// <param name="allKnowTickets">Once this is true, the cluster admits no older member.</param>
internal sealed class LockUpgrade(Func<bool> allKnowTickets)
{
    private readonly Lock gate = new();
    private bool hasBegun;
    private int atHomeOnly;

    /// <summary>True when every row lock is at its owner, now and from now on.</summary>
    public bool IsComplete()
    {
        lock (gate)
        {
            return (hasBegun = hasBegun || allKnowTickets()) && atHomeOnly == 0;
        }
    }

    /// <summary>Chooses the sites for a transaction's whole life.</summary>
    public LockSites Begin()
    {
        lock (gate)
        {
            LockSites sites = IsComplete() ? LockSites.Owners : hasBegun ? LockSites.Home | LockSites.Owners : LockSites.Home;
            atHomeOnly += sites == LockSites.Home ? 1 : 0;
            return sites;
        }
    }

    public void End(LockSites sites)
    {
        lock (gate)
        {
            atHomeOnly -= sites == LockSites.Home ? 1 : 0;
        }
    }

    /// <summary>Stands in for <see cref="IBranch.LockAsync"/> in a shared mode, which 0.2.0 lacks. The home holds the lock.</summary>
    public static async ValueTask<BranchAnswer> ReadSharedAsync(IBranch branch, uint spaceId, byte[] key, bool asFound, bool keepsView)
    {
        byte[] latest = (await branch.GetAsync(spaceId, 0, key, isLatest: true).ConfigureAwait(false)).ToArray();
        return !asFound || (await branch.GetAsync(spaceId, 0, key, isLatest: false).ConfigureAwait(false)).Span.SequenceEqual(latest)
            ? new BranchAnswer(WriteOutcome.Done, Tuple: latest)
            : new BranchAnswer(keepsView ? WriteOutcome.Conflict : WriteOutcome.Gone);
    }
}
