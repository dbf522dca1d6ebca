using System.Buffers.Binary;
using System.Text;

namespace Picodata.Sql.Types;

/// <summary>What the clocks of a zone show between two transitions.</summary>
/// <param name="Offset">Seconds east of UTC.</param>
internal sealed record ZonePeriod(int Offset, bool IsSummer, string Abbreviation);

/// <summary>
/// The history of a zone, from a TZif file of version 2 or later (RFC 8536): a header and data with 32-bit times, which are
/// skipped, the same with 64-bit times, and a POSIX rule for the time after the last transition.
/// .NET's own reader rounds offsets to minutes and drops abbreviations.
/// </summary>
/// <param name="transitions">Seconds since 2000-01-01 UTC, rising.</param>
/// <param name="periods">One before each transition, and one after the last.</param>
internal sealed class ZoneRules(long[] transitions, ZonePeriod[] periods, PosixZone? future)
{
    private const int HeaderSize = 44;

    /// <summary>True when the offset never changes.</summary>
    public bool IsFixed { get; } = future is not { HasSummer: true } && periods.All(period => period.Offset == periods[0].Offset);

    public static ZoneRules Fixed(ZonePeriod period) => new([], [period], null);

    /// <summary>Null for a file of another kind, and for one that is cut short.</summary>
    public static ZoneRules? Read(ReadOnlySpan<byte> file)
    {
        if (SizeOfBlock(file, 4) is not { } skipped || SizeOfBlock(file[skipped..], 8) is not { } size)
        {
            return null;
        }

        ReadOnlySpan<byte> block = file[skipped..], data = block[HeaderSize..];
        int count = (int)Count(block, 3);
        var types = new ZonePeriod[Count(block, 4)];
        for (int i = 0; i < types.Length; i++)
        {
            ReadOnlySpan<byte> type = data[(count * 9 + i * 6)..], name = data[(count * 9 + types.Length * 6 + type[5])..];
            types[i] = new(BinaryPrimitives.ReadInt32BigEndian(type), type[4] != 0, Encoding.ASCII.GetString(name[..name.IndexOf((byte)0)]));
        }

        long[] transitions = new long[count];
        var periods = new ZonePeriod[count + 1];
        periods[0] = types[0];
        for (int i = 0; i < count; i++)
        {
            transitions[i] = BinaryPrimitives.ReadInt64BigEndian(data[(i * 8)..]) - Calendar.UnixDays * 86400L;
            periods[i + 1] = types[data[count * 8 + i]];
        }

        return new ZoneRules(transitions, periods, PosixZone.Parse(Encoding.ASCII.GetString(block[size..]).Trim()));
    }

    /// <summary>The period of a moment, in microseconds since 2000-01-01 UTC.</summary>
    public ZonePeriod At(long utc)
    {
        int index = IndexOf(utc);
        return index == transitions.Length && future is not null ? future.At(utc) : periods[index];
    }

    /// <summary>What an abbreviation last meant at a moment, or else first meant after it. Null when the zone never had it.</summary>
    public ZonePeriod? Meaning(string abbreviation, long utc)
    {
        Predicate<ZonePeriod> isNamed = period => period.Abbreviation == abbreviation;
        int index = Array.FindLastIndex(periods, IndexOf(utc), isNamed);
        return index >= 0 ? periods[index] : Array.Find(periods, isNamed);
    }

    private int IndexOf(long utc)
    {
        (long seconds, long rest) = Math.DivRem(utc, Calendar.MicrosPerSecond);
        int found = Array.BinarySearch(transitions, rest < 0 ? seconds - 1 : seconds);
        return found >= 0 ? found + 1 : ~found;
    }

    /// <summary>The header counts UT flags, standard flags, leap seconds, transitions, types, and bytes of abbreviations.</summary>
    private static long Count(ReadOnlySpan<byte> block, int which) => BinaryPrimitives.ReadUInt32BigEndian(block[(20 + which * 4)..]);

    private static int? SizeOfBlock(ReadOnlySpan<byte> block, int timeSize)
    {
        if (block.Length < HeaderSize || !block.StartsWith("TZif"u8))
        {
            return null;
        }

        long size = HeaderSize + Count(block, 0) + Count(block, 1) + Count(block, 2) * (timeSize + 4)
            + Count(block, 3) * (timeSize + 1) + Count(block, 4) * 6 + Count(block, 5);
        return size <= block.Length ? (int)size : null;
    }
}
