namespace Picodata.PgWire;

/// <summary>
/// Limits the direct rounds and answers that one instance keeps for its clients (docs/internals/direct.md). They count in no session's
/// memory. Every client may have small ones. Large ones need one of a few places, until the client has read the answer. Thread-safe.
/// </summary>
internal sealed class LargeRoom
{
    public const int SmallBytes = 64 * 1024, LargeBytes = 1 << 20;

    private const int Places = 32;

    private int taken;

    public bool TryTake()
    {
        if (Interlocked.Increment(ref taken) <= Places)
        {
            return true;
        }

        GiveBack();
        return false;
    }

    public void GiveBack() => Interlocked.Decrement(ref taken);
}
