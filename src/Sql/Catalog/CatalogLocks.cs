using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// The locks that order changes of the catalog (docs/internals/schema-changes.md). They are row locks on keys without rows, and last until
/// the transaction ends. Each method returns what to wait for before it is called again, or null when the lock is held.
/// </summary>
public static class CatalogLocks
{
    private static readonly byte[] Whole = KeyOf("all"), Queue = KeyOf("queue");

    /// <summary>Excludes all other DDL. While it waits, no other transaction begins its DDL.</summary>
    public static Task? LockWhole(Transaction transaction) =>
        (ModeOf(transaction, Whole) == RowLockMode.None ? Lock(transaction, Queue, RowLockMode.Update) : null)
        ?? Lock(transaction, Whole, RowLockMode.Update);

    /// <summary>Excludes other DDL in a database. Without a database it excludes only <see cref="LockWhole"/>.</summary>
    internal static Task? LockPart(Transaction transaction, uint? database)
    {
        RowLockMode held = ModeOf(transaction, Whole);
        if (held == RowLockMode.Update)
        {
            return null;
        }

        // A waiter holds nothing that the holder of its database may still need. Once it has the database, it does not queue again.
        bool isFirst = held == RowLockMode.None;
        return (isFirst && (database is not { } own || ModeOf(transaction, KeyOf(own)) == RowLockMode.None) ? PassQueue(transaction) : null)
            ?? (database is { } oid ? Lock(transaction, KeyOf(oid), RowLockMode.Update) : null)
            ?? (isFirst ? Lock(transaction, Whole, RowLockMode.Share) : null);
    }

    /// <summary>True when no other transaction can change the database's definitions.</summary>
    internal static bool Holds(Transaction transaction, uint database) =>
        ModeOf(transaction, Whole) is var whole
        && (whole == RowLockMode.Update || (whole != RowLockMode.None && ModeOf(transaction, KeyOf(database)) != RowLockMode.None));

    private static Task? PassQueue(Transaction transaction)
    {
        RowLockUse use = transaction.RowLockUse;
        transaction.RowLockUse = RowLockUse.Pass;
        try
        {
            return Lock(transaction, Queue, RowLockMode.Share);
        }
        finally
        {
            transaction.RowLockUse = use;
        }
    }

    private static Task? Lock(Transaction transaction, byte[] key, RowLockMode mode) =>
        transaction.LockRow(SystemSpaces.Schema, key, mode).Wait;

    private static RowLockMode ModeOf(Transaction transaction, byte[] key) => transaction.LockModeOf(SystemSpaces.Schema, key);

    private static byte[] KeyOf(uint database) => SystemSpaces.SchemaKey(CatalogKey.DdlLock.With(database));

    private static byte[] KeyOf(string name) => SystemSpaces.SchemaKey(CatalogKey.DdlLock.Prefix + name);
}
