using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Picodata.Storage;

/// <summary>
/// A list that grows by chunks of native memory. A list of millions of items is never copied, no addition takes long, and its memory can
/// be used again as soon as it is truncated, without a collection. Used by one thread at a time.
/// </summary>
internal sealed unsafe class ChunkedList<T>
    where T : unmanaged
{
    private const int Shift = 13, ChunkSize = 1 << Shift, KeptCapacity = 1024;

    /// <summary>Doubles until it is a whole chunk, so that short lists stay small and need no finalizer.</summary>
    private T[] first = [];
    private NativeChunks? later;
    private int holders = 1;

    public int Count { get; private set; }

    /// <summary>The reference is valid until the list grows or is truncated.</summary>
    public ref T this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count);
            return ref index < ChunkSize ? ref first[index] : ref ((T*)later!.Addresses[(index >> Shift) - 1])[index & (ChunkSize - 1)];
        }
    }

    public void Add(in T item)
    {
        if (Count >= first.Length)
        {
            EnsureCapacity(Count + 1);
        }

        this[Count++] = item;
    }

    /// <summary>After this call, additions up to the given count allocate nothing, and so cannot fail.</summary>
    public void EnsureCapacity(int count)
    {
        if (first.Length < Math.Min(count, ChunkSize))
        {
            Array.Resize(ref first, Math.Min(Math.Max(count, Math.Max(4, first.Length * 2)), ChunkSize));
        }

        while ((later?.Addresses.Count ?? 0) < LaterChunksFor(count))
        {
            (later ??= new NativeChunks()).Addresses.Add((nint)NativeMemory.Alloc(ChunkSize, (nuint)sizeof(T)));
        }
    }

    /// <summary>Keeps the first items, and frees the chunks that they do not need.</summary>
    public void Truncate(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)Count);
        Count = count;
        later?.Keep(LaterChunksFor(count));
        if (count == 0 && first.Length > KeptCapacity)
        {
            first = [];
        }
    }

    /// <summary>Adds a holder, who may read on another thread. Nobody may change the items while it does.</summary>
    public ChunkedList<T> Share()
    {
        Interlocked.Increment(ref holders);
        return this;
    }

    /// <summary>Removes a holder. The last one empties the list, and may use it again; all others get false.</summary>
    public bool Release()
    {
        if (Volatile.Read(ref holders) > 1 && Interlocked.Decrement(ref holders) > 0)
        {
            return false;
        }

        holders = 1;
        Truncate(0);
        return true;
    }

    private static int LaterChunksFor(int count) => Math.Max(count - 1, 0) >> Shift;

    /// <summary>Frees the chunks of a list that nobody has truncated, such as the undo record of a database that was closed.</summary>
    private sealed class NativeChunks
    {
        ~NativeChunks() => Keep(0);

        public List<nint> Addresses { get; } = [];

        public void Keep(int count)
        {
            while (Addresses.Count > count)
            {
                NativeMemory.Free((void*)Addresses[^1]);
                Addresses.RemoveAt(Addresses.Count - 1);
            }
        }
    }
}
