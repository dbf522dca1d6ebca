using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Unit.Sql.Transactions;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>The system column ctid of tables whose key is hashed.</summary>
public sealed class RowAddressTests
{
    [Fact]
    public void Rows_with_one_hash_differ_and_a_written_ctid_refuses_to_name_both()
    {
        PositionValue one = new(SqlType.Tid, 7) { Key = [1] }, other = new(SqlType.Tid, 7) { Key = [2] }, written = new(SqlType.Tid, 7);

        Assert.NotEqual(0, one.CompareTo(other));
        Assert.Equal(0, written.CompareTo(one));
        Assert.Equal(0, one.CompareTo(written));
        Assert.Equal(SqlStates.CardinalityViolation, Assert.Throws<DbException>(() => other.CompareTo(written)).SqlState);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_queue_with_uuid_keys_gives_each_row_once(int replicasets)
    {
        const string pop = "delete from q where ctid in (select ctid from q order by at limit 2 for update skip locked) returning at";
        await using Sessions s = await Sessions.OpenAsync(replicasets);
        await s.A.RunAsync("create table q (id uuid primary key, at int)");
        await s.A.RunAsync("insert into q select md5(i::text)::uuid, i from generate_series(1, 500) i");
        await (replicasets > 1 ? s.Places.SpreadAsync() : Task.CompletedTask);

        Assert.Equal(["1", "2"], (await s.A.LinesAsync("begin; " + pop)).Split('\n').Order());
        Assert.Equal(["3", "4"], (await s.B.LinesAsync(pop)).Split('\n').Order());
        string address = await s.B.LinesAsync("select ctid from q where at = 9");
        Assert.Equal("(9)", await s.B.RunAsync($"delete from q where ctid = '{address}' returning at"));
    }

    [Fact]
    public async Task A_subquery_of_addresses_finds_its_rows_by_the_primary_index()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync("create table q (id text primary key, at int); create index on q (at)");
        await s.A.RunAsync("insert into q select i, i from generate_series(1, 5000) i");

        string plan = await s.A.LinesAsync("explain (costs off) delete from q where ctid in (select ctid from q order by at limit 1)");
        Assert.DoesNotContain("Seq Scan", plan);
    }
}
