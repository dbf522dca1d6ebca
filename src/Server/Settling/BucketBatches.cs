using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>Whole buckets that are filled in one transaction.</summary>
/// <param name="Pages">Their rows, one after the other. There is at least one page, which may be empty.</param>
internal sealed record BucketBatch(IReadOnlyList<int> Buckets, IReadOnlyList<ReadOnlyMemory<byte>> Pages);

/// <summary>Cuts the rows of a table into batches.</summary>
internal static class BucketBatches
{
    /// <summary>Writers of the table wait while a batch of about this size is committed. A larger bucket has several pages.</summary>
    public const int PageBytes = 1 << 20;

    /// <param name="rows">By their buckets. A bucket without rows may be missing.</param>
    public static IEnumerable<BucketBatch> Of(IEnumerable<int> buckets, IReadOnlyDictionary<int, List<byte[]>> rows)
    {
        // Empty buckets come first, so that a whole table, whose rows are all in one bucket, is one batch.
        for (var left = new Queue<int>(buckets.Order().OrderBy(rows.ContainsKey)); left.Count > 0;)
        {
            (List<int> batch, List<MsgPackWriter> pages) = ([], [new()]);
            while (pages is [{ Length: < PageBytes }] && left.TryDequeue(out int bucket))
            {
                batch.Add(bucket);
                foreach (byte[] row in rows.GetValueOrDefault(bucket) ?? [])
                {
                    if (pages[^1].Length >= PageBytes)
                    {
                        pages.Add(new MsgPackWriter());
                    }

                    pages[^1].WriteRaw(row);
                }
            }

            yield return new BucketBatch(batch, pages.ConvertAll(page => page.WrittenMemory));
        }
    }
}
