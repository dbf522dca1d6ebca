namespace Picodata.Storage;

/// <summary>
/// The roots of trees, one in each slot. Each read view has a copy of the engine's table. That copy is used again by later views, which
/// take only the pages that have changed. Changed under the engine's lock.
/// </summary>
internal sealed class RootTable(int slots)
{
    private const int PageSlots = 64, MostSpare = 16;

    private nint[] roots = new nint[slots];

    /// <summary>The number of writes to each page of the original.</summary>
    private long[] versions = new long[PagesOf(slots)];

    private Stack<RootTable>? spareCopies;

    public int Capacity => roots.Length;

    public nint this[int slot]
    {
        get => roots[slot];
        set
        {
            roots[slot] = value;
            versions[slot / PageSlots]++;
        }
    }

    /// <summary>A copy of this table in any earlier state, for <see cref="CopyFrom"/>.</summary>
    public RootTable RentCopy() => spareCopies?.TryPop(out RootTable? spare) == true ? spare : new RootTable(0);

    public void Return(RootTable copy)
    {
        if ((spareCopies ??= []).Count < MostSpare)
        {
            spareCopies.Push(copy);
        }
    }

    /// <param name="capacity">A multiple of 64.</param>
    public void Grow(int capacity)
    {
        Array.Resize(ref roots, capacity);
        Array.Resize(ref versions, PagesOf(capacity));
    }

    /// <summary>Makes the first slots those of the engine's table, or of an older or newer copy of it.</summary>
    public void CopyFrom(RootTable source, int count)
    {
        int pages = PagesOf(count);
        if (Capacity < pages * PageSlots)
        {
            Grow(pages * PageSlots);
        }

        for (int page = 0; page < pages; page++)
        {
            if (versions[page] != source.versions[page])
            {
                source.roots.AsSpan(page * PageSlots, PageSlots).CopyTo(roots.AsSpan(page * PageSlots));
                versions[page] = source.versions[page];
            }
        }
    }

    private static int PagesOf(int slots) => (slots + PageSlots - 1) / PageSlots;
}
