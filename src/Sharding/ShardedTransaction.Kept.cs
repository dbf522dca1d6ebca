namespace Picodata.Sharding;

/// <summary>PREPARE TRANSACTION: owners keep nothing of it. Its row locks and writes come home.</summary>
internal sealed partial class ShardedTransaction
{
    public async Task GiveUpWritesAsync(Action<ReadOnlyMemory<byte>> take, CancellationToken cancel)
    {
        await BeginStatementAsync([], readsHome: false, cancel).ConfigureAwait(false);
        Place[] parts = [.. places.Values.Where(place => place.IsNeeded).Select(place => PlaceOf(place.Owner.Name, needsView: false))];
        foreach (Place place in parts.Where(place => place.Ticket != 0))
        {
            await foreach (ReadOnlyMemory<byte> page in PagesAsync(place, branch => branch.RowLocksAsync()).ConfigureAwait(false))
            {
                home.TakeLocks(page.Span, _ => true);
            }
        }

        // An operation that has looked at the home too early must meet the branches' locks. The next requests prove that these stood.
        await coordinator.Locks.DrainAsync(cancel).ConfigureAwait(false);
        foreach (Place place in parts)
        {
            await foreach (ReadOnlyMemory<byte> page in PagesAsync(place, branch => branch.WritesAsync()).ConfigureAwait(false))
            {
                take(page);
            }
        }

        locks.End();
        EndStatement();
        LeavePlaces();
        isOver = true;
    }
}
