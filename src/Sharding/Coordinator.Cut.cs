using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>All places at one moment, for BACKUP (docs/internals/backup.md).</summary>
public sealed partial class Coordinator
{
    /// <summary>
    /// Opens an image of the home whose spread tables have the rows of all other places too. Commits that concern owners are held for a round trip; nobody waits while it is read. 08006 when a place is away. The image's commits at home
    /// may still be taken back (<see cref="DatabaseImage.Number"/>); reading it waits for those at owners, on a thread that may block, and gives 08006 when one is lost.
    /// </summary>
    public async Task<ClusterCut> CutAsync(CancellationToken cancel)
    {
        var places = new Dictionary<string, Place>();
        try
        {
            for (int failures = 0; ;)
            {
                // outside of the gate: a handshake may take long
                foreach (string owner in OwnersNow().Where(owner => !places.ContainsKey(owner)))
                    places.Add(owner, await Owner(owner).BeginAsync(IsolationLevel.RepeatableRead, cancel).ConfigureAwait(false));
#if PLANTED_BUGS
                using IDisposable? hold = PlantedBugs.CutsUnheld ? null : await HoldAsync(cancel).ConfigureAwait(false);
#else
                using IDisposable hold = await HoldAsync(cancel).ConfigureAwait(false);
#endif
                if (!OwnersNow().All(places.ContainsKey))
                    continue;
                var direct = new CommitHold(this, places.Values, failures++);
                await Task.WhenAll(places.Values.Select(place => place.OpenViewAsync(1, cancel))).ConfigureAwait(false);
                DatabaseImage image = Database.OpenImage();
                if (!await direct.ConfirmAsync().ConfigureAwait(false))
                {
                    image.Dispose();
                    foreach (Place place in places.Values)
                        _ = place.RollbackAsync();
                    places.Clear();
                    continue;
                }
                if (places.Count > 0)
                    image.MostBytes = Database.Options.MemtxMemory * (1 + places.Count); // others may hold more than the home, and have the same limit
                return new ClusterCut(image, OwnersOfTables(), places, cancel);
            }
        }
        catch
        {
            foreach (Place place in places.Values)
                _ = place.RollbackAsync();
            throw;
        }
    }

    private IReadOnlyCollection<string> OwnersNow()
    {
        using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return Maps.Owners(transaction);
    }

    private Dictionary<uint, string[]> OwnersOfTables()
    {
        using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return ShardMaps.Tables(transaction).ToDictionary(table => table, table => Maps.OwnersOf(transaction, table).ToArray());
    }
}

/// <summary>An image of all rows of the cluster. Used by one thread; disposed of when it was read.</summary>
public sealed class ClusterCut : IDisposable
{
    private readonly Dictionary<uint, string[]> owners;
    private readonly Dictionary<string, Place> places;
    private readonly CancellationToken cancel;

    internal ClusterCut(DatabaseImage image, Dictionary<uint, string[]> owners, Dictionary<string, Place> places, CancellationToken cancel)
    {
        Image = image;
        this.owners = owners;
        this.places = places;
        this.cancel = cancel;
        image.Complete = Complete;
    }

    /// <summary>The rows, in the order of a snapshot.</summary>
    public DatabaseImage Image { get; }

    /// <summary>Replicasets but the home whose rows are in it.</summary>
    public IReadOnlyCollection<string> Owners => places.Keys;

    public void Dispose()
    {
        Image.Dispose();
        foreach (Place place in places.Values)
            _ = place.RollbackAsync();
    }

    private IndexCursor Complete(uint spaceId, IndexOrder order, IndexCursor home)
    {
        if (!owners.TryGetValue(spaceId, out string[]? elsewhere) || elsewhere.Length == 0)
            return home;
        IEnumerable<IndexCursor> others = elsewhere.Select(owner => new PlaceCursor(places[owner], (branch, _) => branch.ScanAsync(spaceId, 0, KeyRange.All, descending: false), null, cancel));
        return new PlacesCursor(order, [home, .. others], descending: false);
    }
}
