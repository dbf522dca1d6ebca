using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// A list of rows that can be read in any order. It moves pages of rows to the disk when its memory is short.
/// </summary>
internal sealed class PagedRows(int width, IPageBudget account) : IDisposable
{
    private const int PageBytes = 32 << 10;

    /// <summary>A window reads at several places of its partition at once.</summary>
    private const int AlwaysResident = 8;

    private readonly List<Page> pages = [];
    private readonly List<int> starts = [];

    /// <summary>The complete pages in memory, oldest first.</summary>
    private readonly Queue<Page> resident = [];
    private Page open = new();
    private Page? lastRead;

    public PagedRows(int width, ExecutionContext context)
        : this(width, new StatementPages(context))
    {
    }

    public int Count => open.Start + open.Count;

    /// <summary>The span stays valid until <see cref="Clear"/>.</summary>
    public ReadOnlySpan<Datum> this[int row]
    {
        get
        {
            Page page = row >= open.Start ? open
                : lastRead is { Values: not null } last && (uint)(row - last.Start) < last.Count ? last
                : lastRead = Load(PageOf(row));
            return page.Values.AsSpan((row - page.Start) * width, width);
        }
    }

    public void Add(ReadOnlySpan<Datum> row)
    {
        Datum[] values = open.Values ?? new Datum[width * (pages.Count == 0 ? 8 : pages[^1].Count)];
        if ((open.Count + 1) * width > values.Length)
        {
            Array.Resize(ref values, values.Length * 2);
        }

        row.CopyTo(values.AsSpan(open.Count++ * width));
        long bytes = StatementMemory.SizeOf(row);
        (open.Values, open.Bytes) = (values, open.Bytes + bytes);
        account.Charge(bytes);
        if (open.Bytes >= PageBytes)
        {
            pages.Add(open);
            starts.Add(open.Start);
            MakeResident(open);
            open = new Page { Start = Count };
        }
    }

    public void Clear()
    {
        pages.ForEach(page => page.Stored?.Dispose());
        pages.Clear();
        starts.Clear();
        resident.Clear();
        account.ReleaseAll();
        (open.Start, open.Count, open.Bytes, lastRead) = (0, 0, 0, null);
    }

    public void Dispose() => Clear();

    private int PageOf(int row)
    {
        int found = starts.BinarySearch(row);
        return found >= 0 ? found : ~found - 1;
    }

    private Page Load(int number)
    {
        Page page = pages[number];
        if (page.Values is null)
        {
            Datum[] values = page.Stored!.Read().Single();
            account.Charge(page.Bytes);
            page.Values = values;
            MakeResident(page);
        }

        return page;
    }

    private void MakeResident(Page page)
    {
        resident.Enqueue(page);
        while (resident.Count > (page.Bytes > 2 * PageBytes ? 1 : AlwaysResident) && account.IsShort)
        {
            Page oldest = resident.Dequeue();
            if (oldest.Stored is null)
            {
                oldest.Stored = new SpilledRun(account.File);
                oldest.Stored.Write(oldest.Values.AsSpan(0, oldest.Count * width));
                oldest.Stored.Complete();
            }

            oldest.Values = null;
            account.Charge(-oldest.Bytes);
        }
    }

    private sealed class Page
    {
        public int Start { get; set; }

        public int Count { get; set; }

        public long Bytes { get; set; }

        /// <summary>The rows end to end; null while they are only on the disk.</summary>
        public Datum[]? Values { get; set; }

        public SpilledRun? Stored { get; set; }
    }
}
