using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Looks up many keys of an index, with one request to each place.</summary>
internal sealed class KeySearch(Transaction local, uint spaceId, uint indexId)
{
    /// <summary>Returns the position of the first key that has no row in the statement's view, or -1.</summary>
    /// <param name="keys">One after the other.</param>
    public int FindMissingHere(ReadOnlySpan<byte> keys)
    {
        var reader = new MsgPackReader(keys);
        for (int position = 0; !reader.AtEnd; position++)
        {
            if (!local.TryGet(spaceId, indexId, reader.ReadRaw(), out _))
            {
                return position;
            }
        }

        return -1;
    }

    /// <summary>
    /// Writes the rows of one key after the other, and a nil after each key's last row. It stops when the page has reached a length,
    /// even within a key.
    /// </summary>
    /// <param name="keys">Leading parts of the index, one key after the other.</param>
    public void FillPage(ReadOnlyMemory<byte> keys, MsgPackWriter page, int length)
    {
        foreach (Range key in RowPages.Split(keys.Span))
        {
            using IndexCursor rows = local.OpenCursor(spaceId, indexId, KeyRange.Prefix(keys[key]), descending: false);
            while (rows.MoveNext())
            {
                if (page.Length >= length)
                {
                    return;
                }

                page.WriteRaw(rows.Current);
            }

            page.WriteNil();
        }
    }

    /// <summary>As <see cref="FindMissingHere"/>, at all places. The home's own keys are looked up before the call returns.</summary>
    /// <param name="placeOf">Returns the branch that has a key, or null for the home.</param>
    public async Task<int> FindMissingAsync(IReadOnlyList<ReadOnlyMemory<byte>> keys, Func<ReadOnlyMemory<byte>, Place?> placeOf)
    {
        IEnumerable<IGrouping<Place?, int>> shares = Enumerable.Range(0, keys.Count).GroupBy(position => placeOf(keys[position]));
        int[] firsts = await Task.WhenAll(shares.Select(share => FindInShareAsync(share.Key, keys, [.. share]))).ConfigureAwait(false);
        return firsts.Where(position => position >= 0).DefaultIfEmpty(-1).Min();
    }

    private async Task<int> FindInShareAsync(Place? place, IReadOnlyList<ReadOnlyMemory<byte>> keys, int[] positions)
    {
        ReadOnlyMemory<byte> page = RowPages.Join(positions.Select(position => keys[position]));
        int missing = place is null
            ? FindMissingHere(page.Span)
            : await place.AskAsync(branch => branch.FindMissingAsync(spaceId, indexId, page)).ConfigureAwait(false);
        return missing < 0 ? -1 : positions[missing];
    }
}
