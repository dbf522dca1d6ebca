using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;

namespace Picodata.Storage;

/// <summary>
/// A number that all rows of a table give together, whatever their order: the sum, modulo 2^128, of the first 16 bytes (little-endian) of each row's SHA-256,
/// a row being its MessagePack array as it stands in a snapshot.
/// </summary>
public struct RowSum
{
    private UInt128 sum;

    public long Rows { get; private set; }

    public void Add(ReadOnlySpan<byte> tuple)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(tuple, hash);
        AddHash(hash);
    }

    /// <summary>Adds a row by its SHA-256, or by the first 16 bytes of that.</summary>
    internal void AddHash(ReadOnlySpan<byte> hash)
    {
        sum += BinaryPrimitives.ReadUInt128LittleEndian(hash);
        Rows++;
    }

    /// <summary>Adds the rows of another sum.</summary>
    public void Add(in RowSum other)
    {
        sum += other.sum;
        Rows += other.Rows;
    }

    /// <summary>Adds rows that were summed elsewhere, by the text of their sum.</summary>
    public void AddText(string text) => sum += UInt128.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    /// <summary>As <see cref="AddText(string)"/>, and counts the rows.</summary>
    public void AddText(string text, long rows)
    {
        AddText(text);
        Rows += rows;
    }

    /// <summary>32 hexadecimal digits.</summary>
    public override readonly string ToString() => sum.ToString("x32", CultureInfo.InvariantCulture);
}
