using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Joins the answers of the places that may have rows of some keys. All places are asked at once.</summary>
internal sealed class KeyedRows : IKeyedRows
{
    private readonly IReadOnlyList<ReadOnlyMemory<byte>> keys;
    private readonly IndexOrder order;
    private readonly string[][] ownersOfKeys;
    private readonly Dictionary<string, Func<KeyRange, IndexCursor>> places = [];
    private int next;

    /// <param name="ownersOf">The places that may have rows of a key.</param>
    /// <param name="ask">Is given a place and its keys. Its result opens the rows of one of these after the other.</param>
    public KeyedRows(
        IReadOnlyList<ReadOnlyMemory<byte>> keys, IndexOrder order, Func<ReadOnlyMemory<byte>, string[]> ownersOf,
        Func<string, ReadOnlyMemory<byte>[], Func<KeyRange, IndexCursor>> ask)
    {
        (this.keys, this.order, ownersOfKeys) = (keys, order, [.. keys.Select(ownersOf)]);
        IEnumerable<(string Owner, ReadOnlyMemory<byte> Key)> questions =
            ownersOfKeys.SelectMany((owners, position) => owners.Select(owner => (owner, keys[position])));
        foreach (IGrouping<string, ReadOnlyMemory<byte>> share in questions.GroupBy(one => one.Owner, one => one.Key))
        {
            places.Add(share.Key, ask(share.Key, [.. share]));
        }
    }

    public IndexCursor OpenNext()
    {
        KeyRange range = KeyRange.Prefix(keys[next]);
        string[] owners = ownersOfKeys[next++];
        return owners is [var only]
            ? places[only](range)
            : new PlacesCursor(order, [.. owners.Select(owner => places[owner](range))], descending: false);
    }
}
