using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>More instances are no more guesses: wrong passwords are counted for the whole cluster.</summary>
public sealed class LoginCountTests : IDisposable
{
    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Wrong_passwords_at_any_instance_lock_a_user_out_of_all()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2"), second = await cluster.StartAsync("i2");
        await first.ScalarAsync("CREATE USER alice WITH PASSWORD 'T0psecret!'");
        await ScenarioCluster.WaitAsync(second, "SELECT count(*) FROM _pico_user WHERE name = 'alice'", "1");

        // The question above ran at the primary. The second instance takes sessions of its own once its rows have come.
        await UntilLoggedInAsync(second);

        foreach (InstanceProcess instance in new[] { second, first, second, first, second, first })
        {
            Assert.Equal("28P01", await LogInAsync(instance, "wrong"));
        }

        Assert.Equal("28P01", await LogInAsync(second, "T0psecret!"));
        Assert.Equal("28P01", await LogInAsync(first, "T0psecret!"));
        await first.ScalarAsync("ALTER USER alice LOGIN");
        foreach (InstanceProcess instance in new[] { second, first })
        {
            // a session may still hear of the past, or of a change of roles: the next one goes on
            await UntilLoggedInAsync(instance);
        }
    }

    private static Task UntilLoggedInAsync(InstanceProcess at) => Poll.UntilNothingMissingAsync(() => LogInAsync(at, "T0psecret!"));

    private static Task<string> LogInAsync(InstanceProcess at, string password) => Logins.TryAsync(at, "alice", password, "-c forward=off");
}
