using System.Collections.Immutable;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The locks that LOCK TABLE has taken, under PostgreSQL's names: storage has fewer modes. Other sessions may read them.</summary>
internal sealed class NamedLocks
{
    private ImmutableList<(uint Oid, string Mode, long Stamp)> held = [];

    public static TableLockMode LockModeOf(string name) => name switch
    {
        "access share" or "row share" => TableLockMode.Shared,
        "row exclusive" => TableLockMode.Write,
        "access exclusive" => TableLockMode.Exclusive,
        _ => TableLockMode.ShareWrite,
    };

    public bool Contains(uint oid, string mode) => held.Exists(entry => entry.Oid == oid && entry.Mode == mode);

    public void Add(uint oid, string mode, long stamp) => held = held.Add((oid, mode, stamp));

    /// <summary>Forgets the locks that were taken under this <see cref="SessionTransaction.Stamp"/> or a later one.</summary>
    public void RollBack(long stamp)
    {
        while (!held.IsEmpty && held[^1].Stamp >= stamp)
        {
            held = held.RemoveAt(held.Count - 1);
        }
    }

    /// <summary>The rows of pg_locks for these locks and for the other table locks of a transaction.</summary>
    public IEnumerable<LockEntry> Describe(
        CatalogSnapshot catalog, int holderId, IEnumerable<(uint SpaceId, TableLockMode Mode, bool IsGranted)> others)
    {
        ImmutableList<(uint Oid, string Mode, long Stamp)> named = held;
        foreach ((uint oid, string mode, _) in named)
        {
            yield return new LockEntry(
                oid, holderId, string.Concat(mode.Split(' ').Select(word => char.ToUpperInvariant(word[0]) + word[1..])) + "Lock", true);
        }

        foreach ((uint spaceId, TableLockMode mode, bool isGranted) in others)
        {
            if (mode != TableLockMode.LocalRows && catalog.FindTableBySpace(spaceId) is { } table
                && !named.Exists(entry => entry.Oid == table.Oid && LockModeOf(entry.Mode) == mode))
            {
                string name = mode switch
                {
                    TableLockMode.Shared => "AccessShareLock",
                    TableLockMode.Write => "RowExclusiveLock",
                    TableLockMode.ShareWrite => "ShareRowExclusiveLock",
                    _ => "AccessExclusiveLock",
                };
                yield return new LockEntry(table.Oid, holderId, name, isGranted);
            }
        }
    }
}
