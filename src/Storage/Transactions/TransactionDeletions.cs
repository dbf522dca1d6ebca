namespace Picodata.Storage;

/// <summary>
/// A row that is deleted and inserted anew is another row, though its key and its lock are the same. Statements that wait for the old one are
/// told, so that they can leave the new one alone when they run again.
/// </summary>
public sealed unsafe partial class Transaction
{
    private ChunkedList<LockKey>? deletions;
    private HashSet<LockKey>? deletedMeanwhile;

    /// <summary>How many deletions were made by statements that have ended.</summary>
    private int statementDeletions;

    internal ChunkedList<LockKey>? CommittedDeletions => isCommitted ? deletions : null;

    /// <summary>The running statement has deleted a row, here or in another database.</summary>
    public void NoteDeleted(uint spaceId, ReadOnlySpan<byte> primaryKey) => (deletions ??= new()).Add(LockKeyOf(spaceId, primaryKey));

    /// <summary>READ COMMITTED: an earlier run of this statement waited for the row, and who held it has deleted it and committed.</summary>
    public bool WasDeletedMeanwhile(uint spaceId, ReadOnlySpan<byte> primaryKey) => deletedMeanwhile?.Contains(LockKeyOf(spaceId, primaryKey)) == true;

    /// <summary>The statement's next run takes the new rows for ordinary ones.</summary>
    public void ForgetDeletedMeanwhile() => deletedMeanwhile = null;

    /// <summary>Under the gate, by another thread, while this transaction waits.</summary>
    internal void NoteDeletedMeanwhile(LockKey key)
    {
        if (!KeepsView)
        {
            deletedMeanwhile = [.. deletedMeanwhile ?? [], key];
        }
    }

    internal bool TakeDeletedMeanwhile(LockKey key) => deletedMeanwhile?.Remove(key) == true;

    private void ForgetDeletions(int kept)
    {
        deletions?.Truncate(kept);
        statementDeletions = kept;
    }

    private LockKey LockKeyOf(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        Space space = CurrentSpace(spaceId)!;
        fixed (byte* bytes = primaryKey)
        {
            return new LockKey(spaceId, 0, space.Primary!.Key.HashKey(FullKey(space, primaryKey, bytes, out _)));
        }
    }
}
