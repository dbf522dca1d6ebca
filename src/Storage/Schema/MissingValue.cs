using System.Runtime.CompilerServices;

namespace Picodata.Storage;

/// <summary>
/// The value of a field in the rows that end before it. It lets ADD COLUMN give existing rows a default without rewriting them.
/// Whoever makes such a row longer must write this value, not nil (docs/internals/schema-changes.md).
/// </summary>
public sealed class MissingValue : IEquatable<MissingValue>
{
    /// <summary>The key of a format entry that holds the value's MessagePack, as binary data.</summary>
    public const string FormatKey = "missing";

    /// <summary>The key that marks such a field as NOT NULL. Tarantool accepts a short row only if <c>is_nullable</c> is true.</summary>
    public const string NotNullKey = "not_null";

    /// <summary><see cref="RowFields"/> reads up to eight bytes before a value.</summary>
    private const int Margin = 8;

    private readonly byte[] pinned;

    /// <param name="value">One MessagePack value.</param>
    public MissingValue(ReadOnlySpan<byte> value)
    {
        pinned = GC.AllocateArray<byte>(Margin + value.Length, pinned: true);
        value.CopyTo(pinned.AsSpan(Margin));
    }

    public ReadOnlySpan<byte> Bytes => pinned.AsSpan(Margin);

    /// <summary>Valid while this object is referenced.</summary>
    internal unsafe byte* Address => (byte*)Unsafe.AsPointer(ref pinned[Margin]);

    public bool Equals(MissingValue? other) => other is not null && Bytes.SequenceEqual(other.Bytes);

    public override bool Equals(object? obj) => Equals(obj as MissingValue);

    public override int GetHashCode() => pinned.Length;
}
