using System.Collections.Immutable;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The home's claims at one primary. Outside the home, a claim of a table is a transaction that locks it there, and is confirmed when it
/// has the lock. Used by one thread at a time.
/// </summary>
internal sealed class HeldClaims(TimeProvider time)
{
    private readonly Dictionary<long, Held> held = [];

    /// <summary>Counts the states that have come, from whichever primary of the home.</summary>
    public long States { get; private set; }

    /// <summary>For each global table, the last of the <see cref="States"/> that has brought an announcement of its rows.</summary>
    public ImmutableDictionary<uint, long> AnnouncedRows { get; private set; } = ImmutableDictionary<uint, long>.Empty;

    /// <summary>The claims of <see cref="ClaimKind.Buckets"/>.</summary>
    public Claim[] Buckets => [.. held.Values.Select(one => one.Claim).Where(claim => claim.Kind == ClaimKind.Buckets)];

    /// <summary>The claims that wait for transactions here, with their waits.</summary>
    public IEnumerable<(long Id, Task Wait)> Waiting =>
        held.Values.Where(one => one.Wait is { IsCompleted: false }).Select(one => (one.Claim.Id, one.Wait!));

    /// <summary>For each kind and table that is claimed, a timestamp of its newest claim.</summary>
    public Dictionary<(ClaimKind Kind, uint SpaceId), long> Standing() => held.Values
        .GroupBy(one => (one.Claim.Kind, one.Claim.SpaceId))
        .ToDictionary(same => same.Key, same => same.Max(one => one.Since));

    /// <summary>Takes the claims of the next state. Returns true when any is new.</summary>
    public bool Add(IReadOnlyList<Claim> claims)
    {
        int before = held.Count;
        States++;
        foreach (Claim claim in claims)
        {
            if (!held.TryGetValue(claim.Id, out Held? known))
            {
                held.Add(claim.Id, known = new Held(claim, SinceOf(claim)));
                AnnouncedRows = claim.Kind == ClaimKind.Rows ? AnnouncedRows.SetItem(claim.SpaceId, States) : AnnouncedRows;
            }

            known.LastState = States;
        }

        return held.Count > before;
    }

    /// <summary>Forgets the claims that had ended before a state. The copy of global rows must be as new as that state.</summary>
    /// <returns>The transactions that hold their locks. The caller disposes of them.</returns>
    public List<Transaction> EndBefore(long state)
    {
        List<Held> ended = [.. held.Values.Where(one => one.LastState < state)];
        ended.ForEach(one => held.Remove(one.Claim.Id));
        return [.. ended.Select(one => one.Holder).OfType<Transaction>()];
    }

    /// <summary>Asks for the locks that are missing. A table may be claimed before its definition has come.</summary>
    public void LockTables(Database database) => held.Values.Where(one => one.Holder is null).ToList().ForEach(one => Lock(one, database));

    /// <summary>Overlapping announcements of rows count as one long one, so that readers stop waiting for their end.</summary>
    private long SinceOf(Claim claim) =>
        held.Values.FirstOrDefault(one => claim.Kind == ClaimKind.Rows && one.Claim == claim with { Id = one.Claim.Id })?.Since
        ?? time.GetTimestamp();

    private static void Lock(Held one, Database database)
    {
#if PLANTED_BUGS
        if (PlantedBugs.ConfirmsWithoutLock)
        {
            return;
        }
#endif
        if (one.Claim.Kind is not (ClaimKind.Writes or ClaimKind.Whole))
        {
            return;
        }

        Transaction holder = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        try
        {
            TableLockMode mode = one.Claim.Kind == ClaimKind.Writes ? TableLockMode.ClaimedWrites : TableLockMode.ClaimedWhole;
            (one.Wait, one.Holder) = (holder.LockTable(one.Claim.SpaceId, mode).Wait, holder);
        }
        catch (DbException absent) when (absent.SqlState == SqlStates.UndefinedTable)
        {
            holder.Dispose();
        }
    }

    private sealed record Held(Claim Claim, long Since)
    {
        /// <summary>The last of the <see cref="States"/> that has listed it.</summary>
        public long LastState { get; set; }

        /// <summary>Null for a claim that locks nothing, and while the table is not here.</summary>
        public Transaction? Holder { get; set; }

        public Task? Wait { get; set; }
    }
}
