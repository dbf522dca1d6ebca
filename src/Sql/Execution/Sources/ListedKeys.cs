using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Reads the keys of <c>IN</c> or <c>= ANY</c> in an index of a spread table, with one request to each place for many.</summary>
/// <param name="ranges">Each has the rows of one key.</param>
internal sealed class ListedKeys(IEnumerator<KeyRange> ranges, SpreadTable table, uint indexId, ExecutionContext context)
{
    private IKeyedRows? found;
    private int unopened;

    /// <summary>Opens the rows of the next key, in the order of the index. Returns null after the last key.</summary>
    public IndexCursor? OpenNext()
    {
        if (unopened == 0)
        {
            List<ReadOnlyMemory<byte>> keys = [];
            while (keys.Count < RowsAhead.MostRows && ranges.MoveNext())
            {
                keys.Add(ranges.Current.From);
            }

            if (keys.Count == 0)
            {
                return null;
            }

            (found, unopened) = (context.Spread!.Transaction.LookUp(table, indexId, keys), keys.Count);
        }

        unopened--;
        return context.Motion.Count(found!.OpenNext());
    }
}
