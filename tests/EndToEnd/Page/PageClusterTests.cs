using System.Text.Json.Nodes;
using Picodata.EndToEnd.Released;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The routes at instances that are not the primary, and when the cluster is in trouble.</summary>
[Trait("speed", "slow")]
[Trait("turn", "2")]
public sealed class PageClusterTests : IDisposable
{
    private readonly ZonedCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task Any_instance_serves_a_session_and_one_without_a_majority_still_lets_in()
    {
        await cluster.StartAsync();
        await cluster["i1"].ScalarAsync($"CREATE USER clerk WITH PASSWORD '{InstanceProcess.AdminPassword}'");
        using PageClient arbiter = await cluster.VisitAsync("i3"), clerk = await cluster.VisitAsync("i3", "clerk"), replica = new(cluster.AddressOf("i2")) { Token = arbiter.Token };
        JsonNode first = (await replica.AskAsync("tiers"))[0]!["replicasets"]![0]!["instances"]![0]!;
        Assert.Equal(cluster["i1"].Directory, (string?)(await replica.AskAsync($"instance/{first["uuid"]}"))["instanceDir"]);
        Assert.Null((await replica.RunJobAsync("backups"))["error"]);

        // the primary counts for all, and the arbiter hears of it
        using (PageClient guesses = new(cluster.AddressOf("i2")), owner = new(cluster.AddressOf("i3")))
        {
            for (int attempt = 0; attempt < 4; attempt++)
            {
                Assert.Equal(401, (await guesses.LogInAsync("clerk", "wrong")).Status);
            }

            Assert.Equal(401, (await owner.LogInAsync("clerk")).Status);
        }

        await cluster["i1"].ScalarAsync("ALTER USER clerk NOLOGIN");
        await Poll.UntilAsync(async () => await clerk.StatusAsync("GET", "picture") == 401, "the session ends");

        // a machine without power closes no connection
        await cluster["i1"].PauseAsync();
        await UntilHomeIsAsync(arbiter, "Serving, i2, 1 copies, 2 voters");
        cluster["i1"].Kill();
        cluster["i3"].Kill();
        await Poll.UntilAsync(async () => await replica.StatusAsync("GET", "picture") == 401, "the session has gone with its instance");

        // it waits for a majority, and runs no SQL meanwhile
        cluster["i2"].Kill();
        cluster["i2"].Launch();
        using var alone = new PageClient(cluster.AddressOf("i2"));
        await Poll.UntilAsync(async () =>
        {
            try
            {
                return (await alone.LogInAsync("admin")).Status == 200;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }, "it lets in");
        Assert.Equal(401, (await alone.LogInAsync("admin", "wrong")).Status);
        await UntilHomeIsAsync(alone, "Stopped, i2, 1 copies, 1 voters");
        Assert.Single((await alone.AskAsync("backups"))["backups"]!.AsArray());
        Assert.Equal(503, await alone.StatusAsync("GET", "activity"));
        JsonArray load = (await alone.AskAsync("load"))["instances"]!.AsArray();
        Assert.Equal([false, true, false], load.Select(instance => instance!["counters"] is not null));

        await cluster["i3"].StartAgainAsync();
        await UntilHomeIsAsync(alone, "Serving, i2, 1 copies, 2 voters");
        Assert.Equal("i2", (string?)(await alone.AskAsync("activity"))["instance"]);
    }

    [Fact]
    [Trait("peer", "git")]
    [Trait("speed", "long")]
    public async Task A_primary_of_the_first_release_is_in_the_picture_without_figures()
    {
        await cluster.StartAsync(await ReleasedBuild.RequireAsync());
        using PageClient client = await cluster.VisitAsync("i2");
        await UntilHomeIsAsync(client, "Serving, i1, 2 copies, 3 voters");
        JsonNode picture = await client.AskAsync("picture");
        Assert.NotNull(picture["leader"]);
        Assert.Null(picture["tiers"]![0]!["replicasets"]![0]!["instances"]![0]!["figures"]);
        Assert.False((bool)(await client.AskAsync("backups"))["isPrimary"]!);
        Assert.Equal(503, await client.StatusAsync("POST", "backups"));
    }

    private static Task UntilHomeIsAsync(PageClient client, string wanted) => Poll.UntilAsync(async () =>
    {
        JsonNode picture = await client.AskAsync("picture"), home = picture["tiers"]![0]!["replicasets"]![0]!;
        return $"{home["service"]}, {home["primary"]}, {home["copies"]} copies, {picture["votersUp"]} voters" == wanted;
    }, wanted);
}
