using System.Runtime.InteropServices;

namespace Picodata.Storage;

/// <summary>A growing list of byte strings, stored end to end.</summary>
internal sealed class ByteStrings
{
    private readonly List<byte> bytes = [];
    private readonly List<int> ends = [];

    public int Count => ends.Count;

    /// <summary>The bytes that <see cref="CopyTo"/> needs; a multiple of four.</summary>
    public int Size => (sizeof(int) * Count) + ((bytes.Count + 3) & ~3);

    public ReadOnlySpan<byte> this[int index] => CollectionsMarshal.AsSpan(bytes)[(index == 0 ? 0 : ends[index - 1])..ends[index]];

    public void Add(ReadOnlySpan<byte> item)
    {
        Append(item);
        EndItem();
    }

    /// <summary>Extends the item that <see cref="EndItem"/> will add.</summary>
    public void Append(ReadOnlySpan<byte> part) => bytes.AddRange(part);

    /// <inheritdoc cref="Append(ReadOnlySpan{byte})"/>
    public void Append(byte part) => bytes.Add(part);

    public void EndItem() => ends.Add(bytes.Count);

    /// <summary>Frees the items' memory, and allocates none.</summary>
    public void Clear()
    {
        bytes.Clear();
        ends.Clear();
        bytes.Capacity = ends.Capacity = 0;
    }

    /// <summary>Copies the list into native memory of <see cref="Size"/> bytes.</summary>
    public unsafe FrozenStrings CopyTo(byte* target)
    {
        ends.CopyTo(new Span<int>(target, Count));
        bytes.CopyTo(new Span<byte>(target + (sizeof(int) * Count), bytes.Count));
        return new FrozenStrings((int*)target, Count);
    }
}

/// <summary>A list of byte strings in native memory: the offset at which each one ends, then their bytes.</summary>
internal readonly unsafe struct FrozenStrings(int* ends, int count)
{
    public int Count => count;

    public ReadOnlySpan<byte> this[int index] => new(AddressOf(index), ends[index] - StartOf(index));

    public byte* AddressOf(int index) => (byte*)(ends + count) + StartOf(index);

    /// <summary>The total length of all items before this one.</summary>
    public int StartOf(int index) => index == 0 ? 0 : ends[index - 1];

    /// <summary>In a sorted list, the number of items that are less than a string, or also equal to it.</summary>
    public int CountBelow(ReadOnlySpan<byte> item, bool orEqual)
    {
        int low = 0, high = count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = this[middle].SequenceCompareTo(item) < (orEqual ? 1 : 0) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
