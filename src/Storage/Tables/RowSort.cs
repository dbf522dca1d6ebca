using System.Numerics;
using System.Runtime.InteropServices;

namespace Picodata.Storage;

/// <summary>
/// Sorts rows in the order of a tree, on several threads. The rows are dealt out to parts by the highest 8 bits in which their hints differ; each part is
/// sorted by itself, in the processor's cache: by the rest of the hints, least significant byte first, then by whole keys where hints are equal.
///
/// Every step but the last is stable: rows that come in the order of the primary key need no comparing of keys in an index that is not unique.
/// The buffers are native, so that nothing of them is left when the tree stands. Used by one thread, which waits for the others.
/// </summary>
internal sealed unsafe class RowSort : IDisposable
{
    /// <summary>Fewer rows than this are not worth waking other threads for.</summary>
    public const int Worthwhile = 1 << 16;

    private const int Digits = 256;
    private const int SmallPart = 256;

    private readonly KeyDef key;
    private readonly int threads;
    private readonly int[] chunks;
    private readonly Lock telling = new();
    private ulong* hints;
    private nint* rows;
    private ulong* spareHints;
    private nint* spareRows;
    private int conflictAt = int.MaxValue;

    /// <param name="key">The order.</param>
    /// <param name="source">The rows; left as they are.</param>
    /// <param name="threads">Threads that may work at the same time.</param>
    public RowSort(KeyDef key, nint[] source, int threads)
    {
        this.key = key;
        Count = source.Length;
        this.threads = Count < Worthwhile ? 1 : threads;

        // more chunks than threads: others may be busy
        int count = this.threads == 1 ? 1 : this.threads * 4;
        chunks = [.. Enumerable.Range(0, count + 1).Select(chunk => (int)((long)Count * chunk / count))];
        hints = Allocate<ulong>();
        rows = Allocate<nint>();
        spareHints = Allocate<ulong>();
        spareRows = Allocate<nint>();
        source.CopyTo(new Span<nint>(rows, Count));
    }

    public int Count { get; }

    /// <summary>In the order of the tree, once sorted.</summary>
    public nint* Rows => rows;

    /// <summary>Hints of <see cref="Rows"/>.</summary>
    public ulong* Hints => hints;

    /// <summary>Sorts. Gives the first two neighbours that have the same full key, or the same own parts without NULL of a unique index; else nothing.</summary>
    public (nint First, nint Second) Sort()
    {
        if (Count == 0)
        {
            return default;
        }

        (ulong differing, bool isSorted) = TakeHints();
        int low = Math.Max(0, 56 - BitOperations.LeadingZeroCount(differing));
        int[] parts = isSorted ? WholeRuns() : Deal(low);
        InParallel(parts.Length - 1, part => SortPart(parts[part], parts[part + 1], isSorted ? 0 : low));
        return conflictAt == int.MaxValue ? default : (rows[conflictAt - 1], rows[conflictAt]);
    }

    /// <summary>Does a number of independent pieces of work.</summary>
    public void InParallel(int pieces, Action<int> work)
    {
        if (threads > 1 && pieces > 1)
        {
            Parallel.For(0, pieces, new ParallelOptions { MaxDegreeOfParallelism = threads }, work);
            return;
        }

        for (int piece = 0; piece < pieces; piece++)
        {
            work(piece);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        NativeMemory.Free(hints);
        NativeMemory.Free(rows);
        NativeMemory.Free(spareHints);
        NativeMemory.Free(spareRows);
        hints = spareHints = null;
        rows = spareRows = null;
    }

    private T* Allocate<T>()
        where T : unmanaged => (T*)NativeMemory.Alloc((nuint)Count, (nuint)sizeof(T));

    /// <summary>Computes all hints; tells the bits in which they differ, and whether they rise already.</summary>
    private (ulong Differing, bool IsSorted) TakeHints()
    {
        ulong first = key.HintOf(RowArena.Data(rows[0]));
        var found = new (ulong Differing, bool IsSorted)[chunks.Length - 1];
        InParallel(found.Length, chunk =>
        {
            ulong differing = 0, last = 0;
            bool rises = true;
            for (int i = chunks[chunk]; i < chunks[chunk + 1]; i++)
            {
                ulong hint = key.HintOf(RowArena.Data(rows[i]));
                hints[i] = hint;
                differing |= hint ^ first;
                rises &= hint >= last;
                last = hint;
            }

            found[chunk] = (differing, rises);
        });
        bool isSorted = found.All(chunk => chunk.IsSorted);
        for (int chunk = 1; chunk < found.Length; chunk++)
        {
            isSorted &= chunks[chunk] == 0 || hints[chunks[chunk]] >= hints[chunks[chunk] - 1];
        }

        return (found.Aggregate(0UL, (all, chunk) => all | chunk.Differing), isSorted);
    }

    /// <summary>The chunks, with their bounds moved so that equal hints stay together.</summary>
    private int[] WholeRuns()
    {
        int[] bounds = [.. chunks];
        for (int i = 1; i < bounds.Length - 1; i++)
        {
            bounds[i] = Math.Max(bounds[i], bounds[i - 1]);
            while (bounds[i] > 0 && bounds[i] < Count && hints[bounds[i]] == hints[bounds[i] - 1])
            {
                bounds[i]++;
            }
        }

        return bounds;
    }

    /// <summary>Deals all rows out by the 8 bits from <paramref name="low"/> on, above which all hints are equal; gives the bounds of the parts.</summary>
    private int[] Deal(int low)
    {
        int count = chunks.Length - 1;
        var places = new int[count * Digits];
        InParallel(count, chunk =>
        {
            Span<int> counts = places.AsSpan(chunk * Digits, Digits);
            for (int i = chunks[chunk]; i < chunks[chunk + 1]; i++)
            {
                counts[(int)(hints[i] >> low) & (Digits - 1)]++;
            }
        });
        int[] bounds = ToPlaces(places, count);
        InParallel(count, chunk =>
        {
            Span<int> next = places.AsSpan(chunk * Digits, Digits);
            for (int i = chunks[chunk]; i < chunks[chunk + 1]; i++)
            {
                ulong hint = hints[i];
                int to = next[(int)(hint >> low) & (Digits - 1)]++;
                spareHints[to] = hint;
                spareRows[to] = rows[i];
            }
        });
        Swap<ulong>(ref hints, ref spareHints);
        Swap<nint>(ref rows, ref spareRows);
        return bounds;
    }

    /// <summary>Turns the chunks' counts into the places of their first rows; gives where each digit begins, and the end.</summary>
    private static int[] ToPlaces(int[] counts, int chunks)
    {
        var bounds = new int[Digits + 1];
        int place = 0;
        for (int digit = 0; digit < Digits; digit++)
        {
            bounds[digit] = place;
            for (int chunk = 0; chunk < chunks; chunk++)
            {
                ref int entry = ref counts[(chunk * Digits) + digit];
                (entry, place) = (place, place + entry);
            }
        }

        bounds[Digits] = place;
        return bounds;
    }

    /// <param name="from">First row.</param>
    /// <param name="to">Behind the last.</param>
    /// <param name="bits">Lowest bits in which the hints may still be out of order.</param>
    private void SortPart(int from, int to, int bits)
    {
        if (bits > 0 && to - from < SmallPart)
        {
            new Span<ulong>(hints + from, to - from).Sort(new Span<nint>(rows + from, to - from));
        }
        else if (bits > 0)
        {
            SortByBytes(from, to, (bits + 7) / 8);
        }

        SortEqualHints(from, to);
    }

    /// <summary>Least significant byte first; bytes that are equal in all hints are passed over.</summary>
    private void SortByBytes(int from, int to, int bytes)
    {
        Span<int> counts = stackalloc int[8 * Digits];
        counts.Clear();
        for (int i = from; i < to; i++)
        {
            ulong hint = hints[i];
            for (int at = 0; at < bytes; at++)
            {
                counts[(at * Digits) + ((int)(hint >> (8 * at)) & 0xff)]++;
            }
        }

        ulong* fromHints = hints, toHints = spareHints;
        nint* fromRows = rows, toRows = spareRows;
        for (int at = 0; at < bytes; at++)
        {
            Span<int> places = counts.Slice(at * Digits, Digits);
            if (!ToPlaces(places, from, to - from))
            {
                continue;
            }

            for (int i = from; i < to; i++)
            {
                ulong hint = fromHints[i];
                int place = places[(int)(hint >> (8 * at)) & 0xff]++;
                toHints[place] = hint;
                toRows[place] = fromRows[i];
            }

            Swap<ulong>(ref fromHints, ref toHints);
            Swap<nint>(ref fromRows, ref toRows);
        }

        if (fromHints != hints)
        {
            new Span<ulong>(fromHints + from, to - from).CopyTo(new Span<ulong>(hints + from, to - from));
            new Span<nint>(fromRows + from, to - from).CopyTo(new Span<nint>(rows + from, to - from));
        }
    }

    private static void Swap<T>(ref T* a, ref T* b)
        where T : unmanaged
    {
        T* kept = a;
        a = b;
        b = kept;
    }

    /// <summary>Turns counts into first places; false when all have the same byte.</summary>
    private static bool ToPlaces(Span<int> counts, int place, int total)
    {
        foreach (ref int entry in counts)
        {
            if (entry == total)
            {
                return false;
            }

            (entry, place) = (place, place + entry);
        }

        return true;
    }

    private void SortEqualHints(int from, int to)
    {
        Comparison<nint>? order = null;
        int start = from;
        for (int i = from + 1; i <= to; i++)
        {
            if (i < to && hints[i] == hints[start])
            {
                continue;
            }

            if (i - start > 1)
            {
                order ??= (a, b) => key.CompareRows(RowArena.Data(a), RowArena.Data(b), key.Count);
                SortRun(start, i, order, byFurtherHints: key.Count > 1);
                FindConflict(start, i);
            }

            start = i;
        }
    }

    /// <summary>Runs are often in order already: rows come in the order of the primary key, which is the tail of a non-unique key.</summary>
    private void SortRun(int from, int to, Comparison<nint> order, bool byFurtherHints)
    {
        var run = new Span<nint>(rows + from, to - from);
        int ordered = 1;
        while (ordered < run.Length && order(run[ordered - 1], run[ordered]) <= 0)
        {
            ordered++;
        }

        if (ordered == run.Length)
        {
            return;
        }

        if (byFurtherHints && run.Length >= SmallPart && HasOneFirstValue(run))
        {
            SortBySecondPart(from, to, order);
        }
        else
        {
            run.Sort(order);
        }
    }

    private bool HasOneFirstValue(Span<nint> run)
    {
        foreach (nint row in run)
        {
            if (key.CompareRows(RowArena.Data(run[0]), RowArena.Data(row), 1) != 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>For keys such as (tenant, time). The run holds the hints of the second part meanwhile.</summary>
    private void SortBySecondPart(int from, int to, Comparison<nint> order)
    {
        ulong first = hints[from];
        for (int i = from; i < to; i++)
        {
            hints[i] = key.HintOf(RowArena.Data(rows[i]), 1);
        }

        SortByBytes(from, to, sizeof(ulong));
        for (int start = from, i = from + 1; i <= to; i++)
        {
            if (i == to || hints[i] != hints[start])
            {
                SortRun(start, i, order, byFurtherHints: false);
                start = i;
            }
        }

        new Span<ulong>(hints + from, to - from).Fill(first);
    }

    private void FindConflict(int from, int to)
    {
        for (int i = from + 1; i < to; i++)
        {
            byte* left = RowArena.Data(rows[i - 1]), right = RowArena.Data(rows[i]);
            if (key.CompareRows(left, right, key.Count) == 0 || (key.IsUnique && !key.HasNull(left) && key.CompareRows(left, right, key.Own) == 0))
            {
                lock (telling)
                {
                    conflictAt = Math.Min(conflictAt, i);
                }

                return;
            }
        }
    }
}
