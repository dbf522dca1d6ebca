using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A correlated subquery with SKIP LOCKED takes the same jobs from a spread table as on one replicaset.</summary>
public sealed class JobQueueTests
{
    private const string Next =
        "lateral (select id from job where queue = w.queue and state = 'new' order by id limit 1 for update skip locked) n";

    [Theory]
    [InlineData($"update job j set state = 'run' from worker w, {Next} where j.id = n.id and w.queue = 1")]
    [InlineData($"delete from job j using worker w, {Next} where j.id = n.id and w.queue = 1")]
    [InlineData($"merge into job j using (select n.id from worker w, {Next} where w.queue = 1) s on j.id = s.id when matched then delete")]
    [InlineData("merge into job j using (select i from generate_series(1, 151, 50) i) s on j.id = s.i when matched and 0 < "
        + "(select id from job where queue = j.queue and id <= 151 order by id limit 1 offset 1 for update skip locked) then delete")]
    public async Task Workers_of_one_queue_get_different_jobs(string take)
    {
        await using SpreadTwins twins = await OpenAsync();

        await twins.RunAsync(take);

        Assert.Equal("(5997)", await twins.RunAsync("select count(*) from job where state = 'new'"));
    }

    [Theory]
    [InlineData("true", 1)]
    [InlineData("j.queue > 2", 3)]
    public async Task No_job_is_locked_after_the_last_row(string condition, int locked)
    {
        await using SpreadTwins twins = await OpenAsync();
        await using var other = new SqlClient(twins.Places.Bench.Session());

        await twins.RunAsync($"begin; select j.id from worker w, {Next} join job j on j.id = n.id where {condition} limit 1");

        Assert.Equal($"({6000 - locked})", await other.RunAsync("select count(*) from (select from job for update skip locked) free"));
    }

    [Fact]
    public async Task Commit_does_not_compute_the_rest_of_a_suspended_portal()
    {
        await using SpreadTwins twins = await OpenAsync();
        ISqlSession session = twins.Places.Bench.Session();
        await using var client = new SqlClient(session);
        await client.RunAsync("begin; delete from job where id = 1 returning id");
        await session.ParseAsync("s", "select 1 / (5000 - id) from job order by id", [], default);
        await session.ExecuteAsync(await session.BindAsync("p", "s", [], [], default), 10, client, default);

        await client.RunAsync("commit");

        Assert.Equal("(5999)", await client.RunAsync("select count(*) from job"));
    }

    private static async Task<SpreadTwins> OpenAsync()
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table job (id int primary key, queue int, state text); create index on job (queue, id);
            create table worker (id int primary key, queue int) distributed globally;
            insert into job select i, i % 50 + 1, 'new' from generate_series(1, 6000) i;
            insert into worker select i, (i - 1) % 50 + 1 from generate_series(1, 150) i
            """);
        await twins.SpreadAsync();
        await twins.RunAsync("analyze");
        return twins;
    }
}
