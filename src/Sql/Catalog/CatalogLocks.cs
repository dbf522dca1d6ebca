using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// The locks that order changes of the catalog (docs/internals/schema-changes.md). They are row locks on keys without rows, and last until
/// the transaction ends. Each method returns what to wait for before it is called again, or null when the lock is held.
/// </summary>
public static class CatalogLocks
{
    private static readonly byte[] Whole = KeyOf(CatalogPart.Whole.ToString()), Queue = KeyOf("queue");

    /// <summary>Excludes all other DDL. While it waits, no other transaction begins its DDL.</summary>
    public static Task? LockWhole(Transaction transaction) =>
        (ModeOfWhole(transaction) == RowLockMode.None ? Lock(transaction, Queue, RowLockMode.Update) : null)
        ?? Lock(transaction, Whole, RowLockMode.Update);

    internal static Task? Lock(Transaction transaction, CatalogPart part, bool isExclusive) =>
        part != CatalogPart.Whole ? Lock(transaction, KeyOf(part.ToString()), isExclusive ? RowLockMode.Update : RowLockMode.Share)
        : isExclusive ? LockWhole(transaction)
        : ModeOfWhole(transaction) == RowLockMode.None ? PassQueue(transaction) ?? Lock(transaction, Whole, RowLockMode.Share)
        : null;

    /// <summary>True when no other transaction can run DDL.</summary>
    internal static bool HoldsWhole(Transaction transaction) => ModeOfWhole(transaction) == RowLockMode.Update;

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

    private static RowLockMode ModeOfWhole(Transaction transaction) => transaction.LockModeOf(SystemSpaces.Schema, Whole);

    private static byte[] KeyOf(string name) => SystemSpaces.SchemaKey(CatalogKey.DdlLock.Prefix + name);
}
