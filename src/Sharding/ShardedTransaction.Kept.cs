namespace Picodata.Sharding;

/// <summary>PREPARE TRANSACTION: owners keep nothing of it. What they were to write comes home, where the locks are.</summary>
internal sealed partial class ShardedTransaction
{
    public async Task GiveUpWritesAsync(Action<ReadOnlyMemory<byte>> take, CancellationToken cancel)
    {
        string[] written = [.. places.Values.Where(place => place.Writes > 0).Select(place => place.Owner.Name)];
        await BeginStatementAsync([], readsHome: false, cancel).ConfigureAwait(false);
        foreach (string owner in written)
        {
            await foreach (ReadOnlyMemory<byte> page in PagesAsync(PlaceOf(owner, needsView: false), branch => branch.WritesAsync()).ConfigureAwait(false))
            {
                take(page);
            }
        }

        EndStatement();
        LeavePlaces();
        isOver = true;
    }
}
