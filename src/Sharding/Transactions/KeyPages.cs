using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Reads the rows of some keys at one owner, a page at a time (<see cref="KeySearch.FillPage"/>). A key that does not end in its page
/// gets a scan of its own. So the owner keeps nothing between two pages.
/// </summary>
internal sealed class KeyPages
{
    private readonly ReadOnlyMemory<byte>[] keys;
    private readonly ShardedStatement statement;
    private readonly Func<ReadOnlyMemory<byte>, Task<byte[]>> ask;
    private Task<byte[]>? coming;
    private ReadOnlyMemory<byte> page;
    private int next;

    /// <param name="ask">Requests a page for keys that stand one after the other.</param>
    public KeyPages(ReadOnlyMemory<byte>[] keys, ShardedStatement statement, Func<ReadOnlyMemory<byte>, Task<byte[]>> ask)
    {
        (this.keys, this.statement, this.ask) = (keys, statement, ask);
        coming = AskForRest();
    }

    /// <summary>Returns the rows of the next key; null when it needs a scan.</summary>
    public IndexCursor? TryOpenNext()
    {
        if (page.IsEmpty)
        {
            (page, coming) = (statement.Wait(coming ?? AskForRest()), null);
        }

        next++;
        for (var reader = new MsgPackReader(page.Span); !reader.AtEnd; reader.Skip())
        {
            int end = reader.Position;
            if (reader.TryReadNil())
            {
                var rows = new PageCursor(page[..end]);
                page = page[reader.Position..];
                return rows;
            }
        }

        page = default;
        return null;
    }

    private Task<byte[]> AskForRest() => ask(RowPages.Join(keys.Skip(next)));

    private sealed class PageCursor(ReadOnlyMemory<byte> rows) : IndexCursor
    {
        private int start, end;

        public override ReadOnlySpan<byte> Current => rows.Span[start..end];

        public override bool MoveNext()
        {
            start = end;
            end += end == rows.Length ? 0 : RowPages.LengthOfFirst(rows.Span[end..]);
            return end > start;
        }

        public override void Dispose()
        {
        }
    }
}
