namespace Picodata.Storage;

/// <summary>Extends strong table locks to the other databases that run transactions on a table (docs/internals/leases.md).</summary>
public interface ITableClaimer
{
    /// <summary>Called under the engine's lock, so it must not wait. Returns null when no other database uses the table.</summary>
    ITableClaim? Claim(uint spaceId, TableLockMode mode);

    /// <summary>True for a table whose rows may be in other databases. It takes no lock, and nor does a claim for such a table.</summary>
    bool IsSpread(uint spaceId);
}

/// <summary>The request that other databases keep their transactions off a table. It is disposed of under the engine's lock.</summary>
public interface ITableClaim : IDisposable
{
    /// <summary>Completes when they all do. Its continuations must run asynchronously.</summary>
    Task Confirmed { get; }
}

/// <summary>
/// Keeps one claim for each strong mode in which a table is held or wanted. Such a lock is granted only when its claim is confirmed.
/// Used under the gate.
/// </summary>
/// <param name="grantWaiters">Takes the gate, and serves the queue of a table.</param>
internal sealed class TableClaims(ITableClaimer claimer, Action<SpaceState> grantWaiters)
{
    private static readonly TableLockMode[] StrongModes = [TableLockMode.ShareWrite, TableLockMode.Exclusive, TableLockMode.LocalRows];

    private readonly Dictionary<(SpaceState, TableLockMode), (ITableClaim Claim, Task Served)> standing = [];

    public static bool AreNeededBy(TableLockMode mode) =>
        mode is TableLockMode.ShareWrite or TableLockMode.Exclusive or TableLockMode.LocalRows;

    /// <summary>Opens the claim for a mode, unless it stands or is not needed.</summary>
    public void Open(SpaceState space, TableLockMode mode)
    {
        if (AreNeededBy(mode) && !standing.ContainsKey((space, mode)) && claimer.Claim(space.Id, mode) is { } claim)
        {
            Task served = claim.Confirmed.IsCompleted
                ? Task.CompletedTask
                : claim.Confirmed.ContinueWith(_ => grantWaiters(space), CancellationToken.None, default, TaskScheduler.Default);
            standing.Add((space, mode), (claim, served));
        }
    }

    /// <summary>For a request that has waited: its table may have been spread meanwhile. Also on loan.</summary>
    public void OpenIfSpread(SpaceState space, TableLockMode mode)
    {
        if (claimer.IsSpread(space.Id))
        {
            Open(space, mode);
        }
    }

    public bool Allow(SpaceState space, TableLockMode mode) =>
        !standing.TryGetValue((space, mode), out (ITableClaim Claim, Task) open) || open.Claim.Confirmed.IsCompleted;

    /// <summary>Completes when the claim is confirmed and the queue is served. Null when there is no claim.</summary>
    public Task? ServedAfter(SpaceState space, TableLockMode mode) => standing.GetValueOrDefault((space, mode)).Served;

    /// <summary>Ends the claims for the modes that are neither held nor wanted.</summary>
    public void EndUnused(SpaceState space)
    {
        for (int i = 0; standing.Count > 0 && i < StrongModes.Length; i++)
        {
            TableLockMode mode = StrongModes[i];
            if (!space.Lock.IsHeldOrWantedIn(mode) && standing.Remove((space, mode), out (ITableClaim Claim, Task) over))
            {
                over.Claim.Dispose();
            }
        }
    }
}
