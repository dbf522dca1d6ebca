using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Images of the replicasets at one instant. Nobody waits while they are read. Disposing closes them.</summary>
public sealed class ClusterCut : IDisposable
{
    private readonly Database home;
    private readonly Dictionary<string, Place> places;
    private readonly CancellationToken cancel;
    private readonly Lazy<IReadOnlyCollection<string>> holders;
    private readonly Lazy<ILookup<string, uint>> tables;

    internal ClusterCut(Coordinator coordinator, DatabaseImage image, Dictionary<string, Place> places, CancellationToken cancel)
    {
        (home, Image, this.places, this.cancel) = (coordinator.Database, image, places, cancel);
        holders = new Lazy<IReadOnlyCollection<string>>(() => coordinator.Maps.Owners(image));
        tables = new Lazy<ILookup<string, uint>>(() => coordinator.Maps.TablesOfOwners(image));
    }

    /// <summary>The home's rows. After <see cref="MergeRows"/>, the rows of all replicasets.</summary>
    public DatabaseImage Image { get; }

    public required DateTimeOffset Time { get; init; }

    /// <summary>False while a member runs 0.2.0: then the replicasets have neither positions nor parts.</summary>
    public required bool HasParts { get; init; }

    /// <summary>The replicasets other than the home whose rows are in the cut.</summary>
    public IReadOnlyList<string> Owners => [.. places.Keys.Where(holders.Value.Contains).Order(StringComparer.Ordinal)];

    /// <summary>The replicasets that hold rows and are left out.</summary>
    public IReadOnlyList<string> Absent => [.. Unreached.Where(holders.Value.Contains).Order(StringComparer.Ordinal)];

    internal IReadOnlyCollection<string> Unreached { get; init; } = [];

    /// <summary>False when the maps of the image name a replicaset that is neither in the cut nor known to be left out.</summary>
    internal bool AccountsForAllOwners => holders.Value.All(owner => places.ContainsKey(owner) || Unreached.Contains(owner));

    /// <summary>The <see cref="Database.Activity"/> of each replicaset at its image.</summary>
    internal IReadOnlyDictionary<string, long> Activities { get; init; } = new Dictionary<string, long>();

    /// <summary>The tables of which a replicaset has buckets.</summary>
    public IReadOnlyList<uint> TablesOf(string replicaset) => [.. tables.Value[replicaset]];

    /// <summary>
    /// Waits until no failover can undo a commit in any image, and returns the positions. 08006 if a replicaset was lost.
    /// </summary>
    public async Task<ClusterMark> ConfirmAsync()
    {
        KeyValuePair<string, Place>[] asked = HasParts ? [.. places.OrderBy(place => place.Key, StringComparer.Ordinal)] : [];
        Task<MarkedPart[]> parts = Task.WhenAll(asked.Select(async place =>
        {
            CutPosition position = await place.Value.AskAsync(branch => branch.ConfirmCutAsync()).ConfigureAwait(false);
            return new MarkedPart(place.Key, position.Replicaset, position.Place);
        }));
        await Task.WhenAll(parts, home.WaitDurableAsync(Image.Number, cancel).AsTask()).ConfigureAwait(false);
        return new ClusterMark(Time, LogPlace.In(home.Reigns(), Image.Lsn), await parts.ConfigureAwait(false), Absent);
    }

    /// <summary>
    /// Has a replicaset write its image as a part of a backup, and passes on the messages of its <see cref="PartMaker"/>.
    /// </summary>
    public async Task MakePartAsync(
        string replicaset, ReadOnlyMemory<byte> order, Action<ReadOnlyMemory<byte>> receive, CancellationToken stop)
    {
        for (ReadOnlyMemory<byte> request = order; ; request = default)
        {
            ReadOnlyMemory<byte> sent = request;
            ReadOnlyMemory<byte> message =
                await places[replicaset].AskAsync(branch => branch.MakePartAsync(sent, stop)).ConfigureAwait(false);
            if (message.IsEmpty)
            {
                return;
            }

            await PoolThread.Reach; // the receiver may write to a disk
            receive(message);
        }
    }

    /// <summary>
    /// For a cut without parts: <see cref="Image"/> then reads the rows of the other replicasets too, on a thread that may block.
    /// </summary>
    public void MergeRows()
    {
        Image.Complete = Merge;
        if (places.Count > 0)
        {
            // others may hold more than the home, and have the same limit
            Image.MostBytes = home.Options.MemtxMemory * (1 + places.Count);
        }
    }

    public void Dispose()
    {
        Image.Dispose();
        foreach (Place place in places.Values)
        {
            _ = place.RollbackAsync();
        }
    }

    private IndexCursor Merge(uint spaceId, IndexOrder order, IndexCursor own)
    {
        List<IndexCursor> cursors = [own];
        foreach ((_, Place place) in places.Where(place => tables.Value[place.Key].Contains(spaceId)))
        {
            cursors.Add(new PlaceCursor(place, (branch, _) => branch.ScanAsync(spaceId, 0, KeyRange.All, descending: false), null, cancel));
        }

        return cursors.Count == 1 ? own : new PlacesCursor(order, cursors, descending: false);
    }
}
