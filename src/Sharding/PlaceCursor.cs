using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Rows of an index at one owner. The first page is asked for at once, so that several places work at the same time; from the second on the next one is fetched while rows are used. A page stays as it is: its rows
/// are valid as long as anybody holds them.
/// </summary>
internal sealed class PlaceCursor : IndexCursor
{
    private readonly Place place;
    private readonly int statement;
    private readonly CancellationToken cancel;
    private readonly CancellationTokenSource unwanted = new();
    private readonly PlaceMeter? meter;
    private Task<BranchRows>? coming;
    private ReadOnlyMemory<byte> page;
    private int scan;
    private int pages;
    private int start;
    private int end;

    /// <param name="begin">Is given the token of rows that nobody wants any more.</param>
    public PlaceCursor(Place place, Func<IBranch, CancellationToken, ValueTask<BranchRows>> begin, PlaceMeter? meter, CancellationToken cancel)
    {
        this.place = place;
        this.meter = meter;
        this.cancel = cancel;
        statement = place.Statement;
        coming = Fetch(branch => begin(branch, unwanted.Token));
    }

    /// <summary>The owner has a <see cref="Sql.HeldCursor"/>. Its row is not one of the statement's.</summary>
    public bool IsHeld { get; init; }

    /// <summary>The statement's open cursors. A closed one leaves them, so that its last page can be freed.</summary>
    public HashSet<PlaceCursor>? Among { get; init; }

    public override ReadOnlySpan<byte> Current => page.Span[start..end];

    public override bool MoveNext()
    {
        while (end == page.Length)
        {
            if (!MoveToNextPage())
                return false;
        }
        start = end;
        end += RowPages.LengthOfFirst(page.Span[start..]);
        if (!IsHeld)
            meter?.CountRow(end - start);
        return true;
    }

    /// <summary>Nobody wants further rows: the owner need not make them.</summary>
    public void Stop()
    {
        if (coming is { IsCompleted: false })
            unwanted.Cancel();
    }

    public override void Dispose()
    {
        Stop();
        if (place.Statement != statement)
            return; // it went with its statement
        Among?.Remove(this);
        if (coming is { } unread)
            place.Send(branch => EndAsync(branch, unread));
        else if (scan is not 0 and var rest)
            place.Send(branch => End(branch, rest));
        (coming, scan) = (null, 0);
    }

    /// <summary>A page that failed is nobody's concern any more; its scan goes with the statement.</summary>
    private async ValueTask EndAsync(IBranch branch, Task<BranchRows> unread)
    {
        await ((Task)unread).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (unread.IsCompletedSuccessfully)
            await End(branch, (await unread.ConfigureAwait(false)).Scan).ConfigureAwait(false);
    }

    /// <summary>The end of a scan rides with the next call, which may be long in coming. So a held cursor is read to its end, unless a cancel would break that call.</summary>
    private ValueTask End(IBranch branch, int scan) =>
        scan == 0 ? default : IsHeld && !cancel.IsCancellationRequested ? new ValueTask(branch.ContinueAsync(scan).AsTask()) : branch.EndScanAsync(scan);

    private bool MoveToNextPage()
    {
        if (coming is null && scan == 0)
            return false;
        Task<BranchRows> next = coming ??= Continue();
        BranchRows rows = (next.IsCompleted ? next : next.WaitAsync(cancel)).GetAwaiter().GetResult();
        (page, scan, start, end) = (rows.Rows, rows.Scan, 0, 0);
        coming = scan != 0 && ++pages > 1 ? Continue() : null;
        return true;
    }

    private Task<BranchRows> Continue()
    {
        int at = scan;
        return Fetch(branch => branch.ContinueAsync(at, unwanted.Token));
    }

    private Task<BranchRows> Fetch(Func<IBranch, ValueTask<BranchRows>> call) =>
        RowPages.AskAsync(place, meter is null ? call : branch => meter.MeasureAsync(() => call(branch)));
}

/// <summary>Rows of an index in several places, in its order.</summary>
internal sealed class PlacesCursor(IndexOrder order, List<IndexCursor> cursors, bool descending) : IndexCursor
{
    private readonly List<IndexCursor> left = [.. cursors];
    private IndexCursor? current;

    public override ReadOnlySpan<byte> Current => current!.Current;

    public override bool MoveNext()
    {
        if (current is null)
            left.RemoveAll(cursor => !cursor.MoveNext());
        else if (!current.MoveNext())
            left.Remove(current);
        if (left.Count == 0)
            return false;
        current = left[0];
        for (int i = 1; i < left.Count; i++)
        {
            int comparison = order.Compare(left[i].Current, current.Current);
            if (descending ? comparison > 0 : comparison < 0)
                current = left[i];
        }
        return true;
    }

    public override void Dispose() => cursors.ForEach(cursor => cursor.Dispose());
}
