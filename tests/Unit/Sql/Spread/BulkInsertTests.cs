using Picodata.Core;
using Picodata.Unit.Sharding;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>An INSERT that needs several batches fails with the true reason, never with a duplicate of its own rows.</summary>
public sealed class BulkInsertTests
{
    /// <summary>More rows than a batch has, and more bytes.</summary>
    public static TheoryData<string> Sources =>
        ["g, 'x' from generate_series(1, 3000) g", "g, repeat('x', 16000) from generate_series(1, 200) g"];

    [Theory]
    [MemberData(nameof(Sources))]
    public Task A_full_replicaset_gives_53200(string source) => FailsAsync(
        source, SqlStates.OutOfMemory, places => places.Owners["owner2"].Reconfigure(options => options with { MemtxMemory = 1024 }));

    [Theory]
    [MemberData(nameof(Sources))]
    public Task An_unreachable_replicaset_gives_08006(string source) => FailsAsync(
        source, SqlStates.ConnectionFailure, places => places.FateOf = (owner, _) => owner == "owner2" ? Fate.IsLost : Fate.Arrives);

    private static async Task FailsAsync(string source, string state, Action<SpreadPlaces> trouble)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id bigint primary key, v text)");
        await places.SpreadAsync();
        await client.RunAsync("select count(*) from t");
        trouble(places);

        DbException failure = await Assert.ThrowsAsync<DbException>(() => client.RunAsync($"insert into t select {source}"));

        Assert.Equal(state, failure.SqlState);
        places.FateOf = (_, _) => Fate.Arrives;
        Assert.Equal("(0)", await client.RunAsync("select count(*) from t"));
    }
}
