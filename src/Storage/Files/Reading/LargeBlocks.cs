namespace Picodata.Storage.Files;

/// <summary>
/// Lets all readers of one log share the buffer of a large block: replicas, the archive and backups. Thread-safe.
///
/// It keeps no buffer alive. Readers also take turns at parsing, because the parsed rows can take more memory than the block.
/// </summary>
internal sealed class LargeBlocks
{
    private readonly Lock turn = new(), gate = new();
    private readonly List<WeakReference<byte[]>> known = [];

    /// <summary>Offers a valid block, with its header. Nobody may change it afterwards. Never waits for a reader.</summary>
    public void Offer(byte[] block)
    {
        lock (gate)
        {
            known.RemoveAll(entry => !entry.TryGetTarget(out byte[]? other) || other == block);
            known.Add(new WeakReference<byte[]>(block));
        }
    }

    /// <summary>Waits for the turn, and returns the block if it is in memory. The thread must call <see cref="EndTurn"/> soon.</summary>
    /// <param name="beginning">The first bytes of the block. They hold its checksum, and the LSN and time of its first row.</param>
    public byte[]? BeginTurn(ReadOnlySpan<byte> beginning, long size)
    {
        if (!turn.IsHeldByCurrentThread)
        {
            turn.Enter();
        }

        lock (gate)
        {
            foreach (WeakReference<byte[]> entry in known)
            {
                if (entry.TryGetTarget(out byte[]? block) && block.Length == size && block.AsSpan().StartsWith(beginning))
                {
                    return block;
                }
            }

            return null;
        }
    }

    /// <summary>Does nothing unless this thread has the turn.</summary>
    public void EndTurn()
    {
        if (turn.IsHeldByCurrentThread)
        {
            turn.Exit();
        }
    }
}
