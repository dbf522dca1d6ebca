using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>What one instance is told of users and rights holds at the others, for sessions that run there.</summary>
public sealed class UsersOnInstancesTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Sessions_at_another_instance_go_by_the_users_and_policies_of_now()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 2, ClusterProcesses.Apart(2));
        await cluster["i1"].ScalarAsync(
            "create user alice with password 'T0psecret!'; create table docs (id int primary key, tenant text) distributed globally; insert into docs values (1, 'alice'), (2, 'bob'); "
            + "grant read on table docs to alice; alter table docs enable row level security; create policy mine on docs using (tenant = current_user)");
        await using NpgsqlConnection near = await LogInAsync(cluster["i2"], "-c forward=off");
        await using NpgsqlConnection passedOn = await LogInAsync(cluster["i2"], "");
        Assert.Equal(1L, await CountAsync(near));
        Assert.Equal(1L, await CountAsync(passedOn));
        await cluster["i1"].ScalarAsync("create policy others on docs using (tenant = 'bob')");
        Assert.Equal(2L, await CountAsync(near));
        await cluster["i1"].ScalarAsync("revoke read on table docs from alice");
        Assert.Equal("42501", (await Assert.ThrowsAsync<PostgresException>(() => CountAsync(near))).SqlState);

        await cluster["i1"].ScalarAsync("create database first");
        await using var tenant = new NpgsqlConnection($"{near.ConnectionString};Password=T0psecret!;Database=first");
        await Poll.UntilAsync(async () => await Record.ExceptionAsync(() => tenant.OpenAsync()) is null, seconds: 30, pauseMs: 100);
        await cluster["i1"].ScalarAsync("drop database first");
        await cluster["i1"].ScalarAsync("create database first");
        Assert.Equal("57P01", (await Assert.ThrowsAsync<PostgresException>(() => CountAsync(tenant))).SqlState);

        await cluster["i1"].ScalarAsync("drop user alice; create user alice with password 'T0psecret!'; grant read on table docs to alice");
        Assert.Equal("57P01", (await Assert.ThrowsAsync<PostgresException>(() => CountAsync(near))).SqlState);
        Assert.Equal("57P01", (await Assert.ThrowsAsync<PostgresException>(() => CountAsync(passedOn))).SqlState);
        await cluster.UntilAsync("no session of the dropped user is left", async () => await cluster["i2"].ScalarAsync("select count(*) from pg_stat_activity where usename = 'alice'") is 0L);
    }

    private static async Task<NpgsqlConnection> LogInAsync(InstanceProcess instance, string options)
    {
        var text = new NpgsqlConnectionStringBuilder(instance.ConnectionString) { Username = "alice", Password = "T0psecret!", Options = options, Pooling = false };
        var connection = new NpgsqlConnection(text.ConnectionString);
        await InTouchAsync(async () =>
        {
            await connection.OpenAsync(TestContext.Current.CancellationToken);
            return true;
        });
        return connection;
    }

    /// <summary>On a busy machine two instances lose touch for a moment, and answer that they cannot say who is primary: that is no answer to the question.</summary>
    private static async Task<T> InTouchAsync<T>(Func<Task<T>> ask)
    {
        return await Poll.RetryAsync(ask, error => error is PostgresException { SqlState: "40001" or "40003" }, seconds: 30, pauseMs: 100);
    }

    private static async Task<object?> CountAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand("select count(*) from docs", connection);
        return await InTouchAsync(() => command.ExecuteScalarAsync(TestContext.Current.CancellationToken));
    }
}
