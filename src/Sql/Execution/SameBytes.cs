namespace Picodata.Sql;

/// <summary>Arrays of bytes as keys, by what is in them.</summary>
public sealed class SameBytes : IEqualityComparer<byte[]>
{
    public static SameBytes Instance { get; } = new();

    /// <inheritdoc/>
    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    /// <inheritdoc/>
    public int GetHashCode(byte[] obj)
    {
        var hash = default(HashCode);
        hash.AddBytes(obj);
        return hash.ToHashCode();
    }
}
