namespace Picodata.Server;

/// <summary>A number that only grows. Thread-safe, without a lock.</summary>
internal sealed class Counter
{
    private long value;

    public long Value => Volatile.Read(ref value);

    public void Add(long amount = 1) => Interlocked.Add(ref value, amount);
}
