using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>The table of docs/operate/sizing.md, in MiB.</summary>
public sealed class MemoryBudgetTests
{
    [Theory]
    [InlineData(384, null, null, 64, 128, 64, false)]
    [InlineData(1024, null, null, 384, 384, 192, false)]
    [InlineData(2304, 1024L, null, 1024, 1024, 512, false)]
    [InlineData(16384, null, null, 8064, 8064, 4032, false)]
    [InlineData(16384, 1024L, 128L, 1024, 12224, 128, false)]
    [InlineData(400, null, null, 72, 128, 64, false)]
    [InlineData(512, null, 200L, 128, 264, 200, true)]
    [InlineData(1024, null, 320L, 384, 384, 320, false)]
    [InlineData(2048, 1024L, null, 1024, 768, 384, true)]
    [InlineData(2048, 8192L, null, 8192, 512, 256, true)]
    public void The_limit_is_divided(long limit, long? setRows, long? setClients, long rows, long work, long clients, bool warns)
    {
        MemoryBudget budget = MemoryBudget.Divide(limit << 20, (limit << 20) / 4 * 3, setRows << 20, setClients << 20);
        Assert.Equal(
            (rows, work, clients, warns), (budget.Rows >> 20, budget.Work >> 20, budget.Clients >> 20, budget.Warning is not null));
    }

    [Fact]
    public void Transactions_and_clients_share_the_work_memory()
    {
        var memory = new ProcessMemory(
            new MemoryBudget(Limit: long.MaxValue, Rows: 0, Work: 100 << 20, Clients: 50 << 20), NullLogger.Instance);
        memory.Work.Take(60 << 20);
        DbException refused = Assert.Throws<DbException>(() => memory.Clients.Take(45 << 20));
        Assert.Equal("out of memory: open transactions and statements of this instance would take more than 100 MB", refused.Message);
        Assert.Contains("instance.memory_limit", refused.Hint, StringComparison.Ordinal);
        Assert.Equal((0, 60 << 20), (memory.Clients.Used, memory.Work.Used));
    }
}
