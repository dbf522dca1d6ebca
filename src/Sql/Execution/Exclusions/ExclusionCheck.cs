using System.Globalization;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// Checks rows against one exclusion constraint while other transactions write (docs/internals/exclusion-constraints.md).
///
/// 1. A row passes only under the lock of its group, against rows that are not older than that lock. The lock lasts as long as the
///    write, or until the commit. So of two conflicting writers, the second sees the first one's row.
/// 2. A conflicting row counts only under a KeyShare lock. A transaction that deletes it or changes its key holds an Update lock
///    (<see cref="ExclusionGuard"/>), so the check waits for the outcome.
/// 3. The first search runs before the group is locked. So a check rarely holds a group while it waits for a row.
/// </summary>
internal sealed class ExclusionCheck(ExclusionShape shape, ExecutionContext context)
{
    private readonly Transaction transaction = context.Transaction;

    /// <summary>Looks for a row that conflicts with a tuple. Returns a wait, after which the caller must check again, or null.</summary>
    /// <param name="ownKey">As for <see cref="ExclusionSearch.For"/>.</param>
    public Task? Find(ReadOnlySpan<byte> tuple, byte[]? ownKey, out byte[]? conflict)
    {
        conflict = null;
        if (ExclusionSearch.For(shape, tuple, ownKey, context) is not { } search)
        {
            return null;
        }

        for (bool holdsGroup = false; ;)
        {
            context.CheckCancelled();
            using LatestRows? rows = LatestRows.Open(transaction, shape.Index.Storage, out Task? wait);
            if (rows is null)
            {
                return wait;
            }

            if (search.Find(rows) is { } found)
            {
                wait = transaction.ShareKey(shape.Table.SpaceId, shape.PrimaryKeyOf(found), out ReadOnlySpan<byte> latest);
                conflict = !latest.IsEmpty && shape.HaveSameKey(found, latest) ? found : null;
                if (wait is not null || conflict is not null)
                {
                    return wait;
                }
            }
            else if (holdsGroup || (wait = LockGroup(search.HashOfGroup(rows))) is not null || rows.IsCurrent)
            {
                return wait;
            }
            else
            {
                holdsGroup = true;
            }
        }
    }

    /// <summary>Checks the present versions of rows that were written earlier; 23P01. Returns a wait, or null.</summary>
    public Task? Run(IEnumerable<byte[]> written)
    {
        foreach (byte[] old in written)
        {
            if (!transaction.TryGetLatest(shape.Table.SpaceId, shape.PrimaryKeyOf(old), out ReadOnlySpan<byte> latest))
            {
                continue;
            }

            byte[] tuple = latest.ToArray();
            if (Find(tuple, shape.PrimaryKeyOf(tuple), out byte[]? conflict) is { } wait)
            {
                return wait;
            }

            if (conflict is not null)
            {
                throw shape.Violation(tuple, conflict, context);
            }
        }

        return null;
    }

    /// <summary>A prepared transaction keeps this lock over a restart, so its name is the same in every process.</summary>
    private Task? LockGroup(ulong hash)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"{CatalogKey.DeferredKeyLock.Prefix}{shape.Index.Oid}:{hash}");
        return transaction.LockRow(SystemSpaces.Schema, SystemSpaces.SchemaKey(name)).Wait;
    }
}
