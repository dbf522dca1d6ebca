using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

public sealed class BatchRingTests
{
    [Fact]
    public void A_ring_of_small_commits_holds_about_as_much_memory_as_its_limit()
    {
        const int limit = 1 << 20;
        var ring = new BatchRing(limit);
        byte[] commit = new byte[50];
        long before = GC.GetAllocatedBytesForCurrentThread(), lsn = 0;
        for (bool holdsFirst = true; holdsFirst; lsn++)
        {
            ring.Add(lsn, lsn + 1, commit);
            BatchRing.Batch? first = ring.Take(0);
            first?.Return();
            holdsFirst = first is not null;
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, limit / 2, limit * 5 / 4);
        ring.Clear();
        Assert.Equal(0, ring.Bytes);
    }
}
