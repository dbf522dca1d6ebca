using Picodata.Core;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Constant folding and the search for dependent objects ignore the errors of expressions, but not an exhausted heap.</summary>
public sealed class InterruptedBindingTests
{
    private const string Large = "length(repeat('x', 1000000))";

    [Theory]
    [InlineData("select 1", $"select {Large}, {Large}, {Large}")]
    [InlineData($"create view v as select {Large}, n from t", "alter table t drop column n")]
    [InlineData($"create policy p on t using ({Large} > n)", "alter table t drop column n")]
    public async Task The_first_refusal_ends_the_statement(string setup, string statement)
    {
        var guard = new RefusingGuard();
        await using SqlBench bench = await SqlBench.OpenAsync(
            settle: options => options with { ClientMemory = new MemoryShare("all clients", 0) { Guard = guard } });
        await using var client = new SqlClient(bench.Session("admin"));
        await client.RunAsync("create table t (id int primary key, n int)");
        await client.RunAsync(setup);

        guard.IsFull = true;
        DbException error = await Assert.ThrowsAsync<DbException>(() => client.RunAsync(statement));
        Assert.Equal((SqlStates.OutOfMemory, 1), (error.SqlState, guard.Refusals));
    }

    private sealed class RefusingGuard : IMemoryGuard
    {
        public bool IsFull { get; set; }

        public int Refusals { get; private set; }

        public void Expect(long bytes)
        {
        }

        public bool Admit(long bytes)
        {
            bool isRefused = IsFull && bytes > 0;
            Refusals += isRefused ? 1 : 0;
            return !isRefused;
        }
    }
}
