using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>The rows that one place sends in one exchange, as pages for each receiver. One thread fills it. Once it is full, any thread may read.</summary>
public sealed class Outbox : IDisposable
{
    /// <summary>A page ends with the row that makes it this long. Such an array stays out of the large object heap.</summary>
    private const int PageLength = 64 << 10;

    private readonly CancellationTokenSource released = new();
    private readonly StatementMemory memory;
    private readonly List<byte[]>[] pages;
    private MsgPackWriter[] open;

    /// <param name="receivers">1 when all places get the same rows.</param>
    /// <param name="memory">Its own.</param>
    internal Outbox(int receivers, StatementMemory memory)
    {
        this.memory = memory;
        open = [.. Enumerable.Range(0, receivers).Select(_ => new MsgPackWriter())];
        pages = [.. open.Select(_ => new List<byte[]>())];
        Rows = new long[receivers];
    }

    /// <summary>Cancelled when the statement needs the rows no more.</summary>
    public CancellationToken Released => released.Token;

    /// <summary>For each receiver.</summary>
    internal long[] Rows { get; }

    /// <summary>Of all finished pages.</summary>
    internal long Bytes => memory.Used;

    /// <summary>False for the number of a place that does not take part.</summary>
    public bool IsFor(int place) => pages.Length == 1 || place < pages.Length;

    /// <summary>The pages for a place, by its number. Each is whole rows, one behind the other.</summary>
    public IReadOnlyList<byte[]> PagesFor(int place) => pages[pages.Length == 1 ? 0 : place];

    public void Dispose()
    {
        released.Cancel();
        memory.End();
    }

    /// <summary>53200 when there is no room.</summary>
    internal void Add(int receiver, ReadOnlySpan<byte> row)
    {
        open[receiver].WriteRaw(row);
        Rows[receiver]++;
        if (open[receiver].Length >= PageLength)
        {
            EndPage(receiver);
        }
    }

    /// <summary>Behind the last row. 53200 when there is no room.</summary>
    internal void Finish()
    {
        for (int receiver = 0; receiver < open.Length; receiver++)
        {
            if (open[receiver].Length > 0)
            {
                EndPage(receiver);
            }
        }

        open = []; // No limit counts these buffers.
    }

    private void EndPage(int receiver)
    {
        memory.Charge(open[receiver].Length);
        pages[receiver].Add(open[receiver].ToArray());
        open[receiver].Clear();
    }
}
