using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Updates or deletes of one table that go to an owner in one call. The statement's thread adds rows while the call waits for its turn,
/// so a single row is never delayed. Thread-safe.
/// </summary>
internal sealed class WriteQueue(BranchWrite write, uint spaceId)
{
    private const int MostBytes = 256 << 10;

    private readonly Lock gate = new();
    private readonly MsgPackWriter rows = new();
    private bool isSent;

    /// <summary>False when the row needs another call.</summary>
    /// <param name="tuple">The new row of an update.</param>
    public bool TryAdd(BranchWrite kind, uint space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        lock (gate)
        {
            if (isSent || (kind, space) != (write, spaceId) || rows.Length >= MostBytes)
            {
                return false;
            }

            if (write == BranchWrite.Update)
            {
                rows.WriteArrayHead(2);
            }

            rows.WriteRaw(key);
            rows.WriteRaw(tuple);
            return true;
        }
    }

    public ValueTask<BranchAnswer> SendAsync(IBranch branch)
    {
        lock (gate)
        {
            isSent = true;
        }

        return branch.WriteAllAsync(write, spaceId, rows.WrittenMemory);
    }
}
