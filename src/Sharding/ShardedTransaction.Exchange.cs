using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Fragments of places that send rows to each other (docs/internals/exchange.md).</summary>
internal sealed partial class ShardedTransaction
{
    public ExchangePlaces? PlacesOfExchange(IReadOnlyList<SpreadTable> tables)
    {
        Reach[] read = [.. tables.Select(ReachOf)];
        ShardMap map = read[0].Map;
        if (!coordinator.MayExchange || !Array.TrueForAll(read, other => map.IsLike(other.Map)) || !AreTogether(tables))
        {
            return null;
        }

        List<string> names = [.. read.SelectMany(table => table.Owners).Distinct().OrderBy(name => name != coordinator.Here).ThenBy(name => name, StringComparer.Ordinal)];
        Dictionary<string, int> numbers = names.Index().ToDictionary(place => place.Item, place => place.Index);
        ushort[] placeOfBucket = new ushort[map.BucketCount];
        for (int i = 0; i < placeOfBucket.Length; i++)
        {
            // an owner that the statement does not read has no row that could match: any place will do for its buckets
            placeOfBucket[i] = (ushort)numbers.GetValueOrDefault(map.OwnerOf(i + 1), i % names.Count);
        }

        return new ExchangePlaces(names, placeOfBucket);
    }

    public IReadOnlyList<IndexCursor> Run(ExchangePlaces places, Func<int, byte[]> fragmentFor, Func<byte[], IndexCursor> atHome, bool isHeld)
    {
        var cursors = new List<IndexCursor>();
        bool isAtHome = places.Names[0] == coordinator.Here;
        for (int place = isAtHome ? 1 : 0; place < places.Names.Count; place++)
        {
            string owner = places.Names[place];
            byte[] fragment = fragmentFor(place);
            PlaceMeter? meter = MeterOf(owner);
            meter?.CountSent(fragment.Length);
            var cursor = new PlaceCursor(PlaceOf(owner, needsView: true), (branch, unwanted) => branch.RunAsync(fragment, unwanted), meter, cancel) { IsHeld = isHeld };
            fragments.Add(cursor);
            cursors.Add(cursor);
        }

        if (isAtHome)
        {
            IndexCursor own = atHome(fragmentFor(0));
            cursors.Insert(0, isHeld ? own : AtHome(own));
        }

        return cursors;
    }
}
