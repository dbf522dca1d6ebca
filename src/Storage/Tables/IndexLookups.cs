using System.Runtime.Intrinsics.X86;

namespace Picodata.Storage;

/// <summary>
/// Finds the rows of many keys in one index of a view. Any thread may ask, until the statement ends.
/// A place is a number that names one row of the index, 0 none.
/// </summary>
public sealed unsafe class IndexLookups
{
    /// <summary>So many keys go down the tree side by side, and wait for memory together.</summary>
    private const int Abreast = 16;

    private const int PlaceBits = 6, CacheLine = 64;

    private readonly KeyDef key;
    private readonly nint root;
    private readonly int parts;

    internal IndexLookups(KeyDef key, nint root, int parts)
    {
        this.key = key;
        this.root = root;
        this.parts = parts;
    }

    /// <summary>The address of the row at a place, for <see cref="RowFields"/>.</summary>
    public static long RowAt(long place) => (long)RowArena.Data(LeafOf(place)->Row(IndexOf(place)));

    /// <summary>The place of each key's first row.</summary>
    /// <param name="keys">MessagePack arrays, one after the other.</param>
    /// <param name="ends">Where each key ends. An empty key finds nothing.</param>
    public void Find(ReadOnlySpan<byte> keys, ReadOnlySpan<int> ends, Span<long> places)
    {
        Probe* probes = stackalloc Probe[Abreast];
        int* askers = stackalloc int[Abreast];
        places[..ends.Length].Clear();
        fixed (byte* bytes = keys)
        {
            for (int i = 0, start = 0, count = 0; i < ends.Length && root != 0; start = ends[i++])
            {
                if (ends[i] > start)
                {
                    byte* first = bytes + start;
                    ArgumentOutOfRangeException.ThrowIfNotEqual(key.CheckKey(keys[start..ends[i]]), parts);
                    RawTuple.ArrayHead(ref first);
                    probes[count] = key.ProbeKey(first, parts);
                    askers[count++] = i;
                }

                if (count == Abreast || i == ends.Length - 1)
                {
                    Descend(probes, askers, count, places);
                    count = 0;
                }
            }
        }
    }

    /// <summary>The place of the next row with the same key.</summary>
    public long Next(long place)
    {
        RowTree.Node* leaf = LeafOf(place);
        int at = IndexOf(place);
        var last = new Probe { Bytes = RowArena.Data(leaf->Row(at)), Hint = leaf->Hints[at], Parts = parts };
        return IfEqual(in last, at + 1 < leaf->Count ? place + 1 : Seek(last with { Parts = key.Count }, orEqual: false));
    }

    internal static long PlaceOf(nint leaf, int index) => ((long)leaf << PlaceBits) | (uint)index;

    private static RowTree.Node* LeafOf(long place) => (RowTree.Node*)(place >> PlaceBits);

    private static int IndexOf(long place) => (int)place & ((1 << PlaceBits) - 1);

    private void Descend(Probe* probes, int* askers, int count, Span<long> places)
    {
        RowTree.Node** nodes = stackalloc RowTree.Node*[Abreast];
        new Span<nint>(nodes, count).Fill(root);
        for (int level = ((RowTree.Node*)root)->Level; level > 0; level--)
        {
            for (int i = 0; i < count; i++)
            {
                nodes[i] = nodes[i]->Child(Math.Max(RowTree.LowerBound(nodes[i], key, in probes[i]) - 1, 0));
                for (int line = 0; Sse.IsSupported && level <= 2 && line <= RowTree.NodeSize / 2; line += CacheLine)
                {
                    Sse.Prefetch0((byte*)nodes[i] + line);
                }
            }
        }

        for (int i = 0; i < count; i++)
        {
            int at = RowTree.LowerBound(nodes[i], key, in probes[i]);
            places[askers[i]] = IfEqual(in probes[i], at < nodes[i]->Count ? PlaceOf((nint)nodes[i], at) : Seek(in probes[i], orEqual: true));
        }
    }

    private long Seek(in Probe probe, bool orEqual)
    {
        TreeCursor cursor = default;
        cursor.SeekFirst(root, key, in probe, orEqual);
        return cursor.Place;
    }

    private long IfEqual(in Probe probe, long place) =>
        place != 0 && key.Compare(in probe, LeafOf(place)->Hints[IndexOf(place)], LeafOf(place)->Row(IndexOf(place))) == 0 ? place : 0;
}
