namespace Picodata.Core;

/// <summary>UUIDs from a given source of chance, so that a simulation repeats them.</summary>
public static class RandomUuids
{
    /// <summary>Returns a UUID of version 4.</summary>
    public static Guid NextUuid(this Random random)
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        bytes[6] = (byte)((bytes[6] & 0x0f) | 0x40);
        bytes[8] = (byte)((bytes[8] & 0x3f) | 0x80);
        return new Guid(bytes, bigEndian: true);
    }
}
