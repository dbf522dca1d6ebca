using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Pages of rows or keys, as branches exchange them: MessagePack values one after the other.</summary>
internal static class RowPages
{
    public static List<Range> Split(ReadOnlySpan<byte> page)
    {
        var ranges = new List<Range>();
        var reader = new MsgPackReader(page);
        while (!reader.AtEnd)
        {
            int start = reader.Position;
            reader.Skip();
            ranges.Add(start..reader.Position);
        }

        return ranges;
    }

    public static ReadOnlyMemory<byte> Join(IEnumerable<ReadOnlyMemory<byte>> values)
    {
        var page = new MsgPackWriter();
        foreach (ReadOnlyMemory<byte> value in values)
        {
            page.WriteRaw(value.Span);
        }

        return page.WrittenMemory;
    }

    /// <summary>The length of a page's first value.</summary>
    public static int LengthOfFirst(ReadOnlySpan<byte> page) => new MsgPackReader(page).ReadRaw().Length;

    /// <summary>Asks a place for one page, and copies it.</summary>
    public static Task<BranchRows> AskAsync(Place place, Func<IBranch, ValueTask<BranchRows>> call) => place.AskAsync(async branch =>
    {
        BranchRows rows = await call(branch).ConfigureAwait(false);
        return rows with { Rows = rows.Rows.ToArray() };
    });

    /// <summary>Gives copies of all pages of a scan.</summary>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> ScanAsync(Place place, Func<IBranch, ValueTask<BranchRows>> begin)
    {
        BranchRows given = default;
        do
        {
            int scan = given.Scan;
            given = await AskAsync(place, scan == 0 ? begin : branch => branch.ContinueAsync(scan)).ConfigureAwait(false);
            yield return given.Rows;
        }
        while (given.Scan != 0);
    }

    /// <summary>Waits until a place's replicas have its commits so far. A place does that whenever it has no row to take.</summary>
    public static Task<BranchRows> ConfirmAsync(Place place, uint spaceId) =>
        AskAsync(place, branch => branch.TakeAsync(spaceId, default));
}
