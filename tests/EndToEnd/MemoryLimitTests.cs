using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>With <c>--memory-limit</c>, large work succeeds or gets 53200 with a hint, and the process stays under the limit.</summary>
[Trait("speed", "slow")]
public sealed class MemoryLimitTests : IDisposable
{
    private const long Limit = 512;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Large_transactions_stay_under_the_limit()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", $"{Limit}M");
        Assert.Contains(instance.LogLines(), line => line.Contains("512 MiB for the process, 128 MiB for rows", StringComparison.Ordinal));
        await instance.ScalarAsync(
            "CREATE TABLE wide (id bigint PRIMARY KEY, a bigint, s text); CREATE TABLE thin (id bigint PRIMARY KEY)");
        await instance.ScalarAsync("INSERT INTO wide SELECT g, g, repeat('x', 4000) FROM generate_series(1, 14000) g");
        for (int round = 0; round < 4; round++)
        {
            await instance.ScalarAsync("UPDATE wide SET a = a + 1");
        }

        Assert.Equal(5L, await instance.ScalarAsync("SELECT min(a) FROM wide"));
        PostgresException refused =
            await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync("INSERT INTO thin SELECT generate_series(1, 2000000)"));
        Assert.Equal("53200", refused.SqlState);
        Assert.Contains("commit in smaller transactions", refused.Hint, StringComparison.Ordinal);
        await instance.ScalarAsync("INSERT INTO thin SELECT generate_series(1, 500000)");

        string peak =
            File.ReadLines($"/proc/{instance.ProcessId}/status").Single(line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
        Assert.InRange(long.Parse(peak[6..^2]) >> 10, 100, Limit);
    }
}
