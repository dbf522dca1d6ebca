using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>The batch is judged by the system's SHA-256, which <see cref="RowSum"/> uses.</summary>
public sealed class RowSumBatchTests
{
    [Fact]
    public void Rows_of_every_length_give_the_same_sum_in_full_and_partial_batches()
    {
        var random = new Random(1);
        var batch = new RowSumBatch();
        for (int length = 0; length < 500; length++)
        {
            Compare(batch, random, Enumerable.Repeat(length, 1 + (length % 19)));
        }
    }

    [Fact]
    public void Rows_of_mixed_lengths_give_the_same_sum()
    {
        var random = new Random(2);
        Compare(new RowSumBatch(), random, Enumerable.Range(0, 5000).Select(_ => random.Next(600)));
    }

    private static void Compare(RowSumBatch batch, Random random, IEnumerable<int> lengths)
    {
        RowSum expected = default;
        foreach (byte[] row in lengths.Select(length => new byte[length]))
        {
            random.NextBytes(row);
            expected.Add(row);
            batch.Add(row);
        }

        RowSum found = batch.Take();
        Assert.Equal((expected.Rows, expected.ToString()), (found.Rows, found.ToString()));
    }
}
