using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Counts a session's settings against its share of memory. The exact size is measured only when an estimate is large.</summary>
/// <param name="measure">The bytes that the settings hold now.</param>
internal sealed class SettingsMemory(MemoryShare share, Func<long> measure)
{
    /// <summary>Every session may hold so much without a look at the share.</summary>
    private const long Free = 64 << 10;

    /// <summary>Never below the exact size.</summary>
    private long estimate;

    private long reserved;

    public static long SizeOf(string name, string? value) => 128 + (sizeof(char) * ((long)name.Length + (value?.Length ?? 0)));

    /// <summary>Throws 53200 when a new value does not fit.</summary>
    public void Add(long bytes)
    {
        estimate += bytes;
        if (estimate > reserved + Free)
        {
            Reserve(measure() + bytes);
        }
    }

    /// <summary>Gives back the memory of former values at the end of a transaction.</summary>
    public void Settle()
    {
        if (reserved > 0 && measure() is var held && held < reserved / 2)
        {
            Reserve(held);
        }
    }

    public void End() => Reserve(0);

    /// <summary>A quarter more is reserved, so that many small values are not measured again and again.</summary>
    private void Reserve(long bytes)
    {
        long wanted = bytes <= Free / 2 ? 0 : bytes + (bytes / 4);
        if (wanted > reserved)
        {
            share.Take(wanted - reserved);
        }
        else
        {
            share.GiveBack(reserved - wanted);
        }

        (estimate, reserved) = (bytes, wanted);
    }
}
