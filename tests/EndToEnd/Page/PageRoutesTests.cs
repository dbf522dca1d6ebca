using System.Net;
using System.Text.Json.Nodes;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>One instance with an HTTP port and an audit log, for the tests of a class.</summary>
public sealed class PagedInstance : IAsyncLifetime
{
    private readonly TempDirectory directory = new();
    private readonly int port = Ports.Next();

    public string AuditFile => directory.Sub("audit.log");

    internal InstanceProcess Process { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Process = await InstanceProcess.StartAsync(directory.Sub("i1"), [.. PageClient.Listening(port), "--memtx-memory", "64M", "--failure-domain", "zone=a", "--audit", $"file:{AuditFile}"]);

    public ValueTask DisposeAsync()
    {
        Process?.Dispose();
        directory.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <param name="user">Is made and logged in; null: nobody is.</param>
    internal async Task<PageClient> VisitAsync(string? user, string method = "")
    {
        var client = new PageClient($"http://127.0.0.1:{port}");
        if (user is not (null or "admin"))
        {
            await Process.ScalarAsync($"CREATE USER {user} WITH PASSWORD '{InstanceProcess.AdminPassword}' {method}");
        }

        Assert.True(user is null || (await client.LogInAsync(user)).Status == 200);
        return client;
    }
}

/// <summary>The routes under /api/v1 as scripts use them.</summary>
public sealed class PageRoutesTests(PagedInstance instance) : IClassFixture<PagedInstance>
{
    [Fact]
    public async Task The_routes_of_Picodata_have_its_fields()
    {
        using PageClient admin = await instance.VisitAsync("admin"), other = await instance.VisitAsync("reader", "USING md5");
        Assert.True((bool)(await admin.AskAsync("config"))["isAuthEnabled"]!);
        JsonNode cluster = await other.AskAsync("cluster"), tier = (await other.AskAsync("tiers"))[0]!, replicaset = tier["replicasets"]![0]!, member = replicaset["instances"]![0]!;
        AssertFields(cluster, "capacityUsage clusterName clusterVersion currentInstaceVersion replicasetsCount instancesCurrentStateOffline memory instancesCurrentStateOnline plugins");
        AssertFields(tier, "replicasets replicasetCount rf bucketCount instanceCount can_vote name services memory capacityUsage");
        AssertFields(replicaset, "version state replicasetState instanceCount uuid instances capacityUsage memory name");
        AssertFields(member, "uuid httpAddress version failureDomain isLeader isVoter isRaftLeader currentState targetState name binaryAddress pgAddress");
        Assert.Equal("1 67108864 ready", $"{cluster["instancesCurrentStateOnline"]} {cluster["memory"]!["usable"]} {replicaset["replicasetState"]}");
        Assert.Equal("Online A true true true", $"{member["currentState"]} {member["failureDomain"]!["ZONE"]} {member["isLeader"]} {member["isVoter"]} {member["isRaftLeader"]}");
        Assert.True((long)(await other.AskAsync("memory"))[0]!["replicasets"]![0]!["used"]! > 0);

        JsonNode health = await other.AskAsync("health/status");
        Assert.Equal("healthy Leader 3000", $"{health["status"]} {health["raft"]!["state"]} {health["buckets"]!["active"]}");
        Assert.Equal(instance.Process.Directory, (string?)(await admin.AskAsync($"instance/{member["uuid"]}"))["instanceDir"]);
        Assert.Equal("", (string?)(await other.AskAsync($"instance/{member["uuid"]}"))["instanceDir"]);
        (int status, JsonNode? body) = await admin.SendAsync("GET", "instance/none");
        Assert.Equal((404, "instance with uuid 'none' not found"), (status, (string?)body!["errorMessage"]));
    }

    [Fact]
    public async Task Nothing_is_told_without_a_token_and_the_page_may_load_only_itself()
    {
        using PageClient stranger = await instance.VisitAsync(null);
        foreach (string? token in new[] { null, "1.unknown", "7.unknown", "junk" })
        {
            stranger.Token = token;
            foreach (string route in "session cluster tiers memory instance/x health/status picture backups activity".Split(' '))
            {
                Assert.Equal((route, 401), (route, await stranger.StatusAsync("GET", route)));
            }

            foreach (string route in "backups backups/x/verify activity/1/cancel activity/1/terminate".Split(' '))
            {
                Assert.Equal((route, 401), (route, await stranger.StatusAsync("POST", route)));
            }
        }

        foreach ((string body, int status) in new[] { ("", 400), ("[", 400), ("null", 400), ("""{"username":1}""", 400), ("""{"username":"\ud800","password":""}""", 400), (new string(' ', 10_000), 413) })
        {
            Assert.Equal(status, await stranger.StatusAsync("POST", "session", body));
        }

        Assert.Equal(405, await stranger.StatusAsync("PUT", "session"));
        using HttpResponseMessage page = await stranger.Http.GetAsync("/", TestContext.Current.CancellationToken);
        Assert.Contains("page/main.js", await page.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        Assert.StartsWith("default-src 'none'; script-src 'self';", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);

        // as a form of another site would come
        stranger.Http.DefaultRequestHeaders.Add("Origin", "null");
        Assert.Equal((int)HttpStatusCode.UnsupportedMediaType, (await stranger.LogInAsync("admin")).Status);
    }

    [Theory]
    [InlineData("dropped", "DROP USER dropped; CREATE USER dropped WITH PASSWORD 'T0psecret'")]
    [InlineData("blocked", "ALTER USER blocked NOLOGIN")]
    [InlineData("changed", "ALTER USER changed WITH PASSWORD 'An0ther one'")]
    [InlineData("expired", "ALTER USER expired VALID UNTIL '2001-01-01'")]
    public async Task A_session_ends_with_its_user(string user, string change)
    {
        using PageClient client = await instance.VisitAsync(user);
        await client.AskAsync("picture");
        await instance.Process.ScalarAsync(change);
        Assert.Equal(401, await client.StatusAsync("GET", "picture"));
    }

    [Fact]
    public async Task Tokens_are_refreshed_and_end_together()
    {
        using PageClient client = await instance.VisitAsync(null);
        JsonNode first = (await client.LogInAsync("admin")).Body;
        Assert.Equal(401, await client.StatusAsync("GET", "session"));
        client.Token = (string?)first["refresh"];
        Assert.Equal(401, await client.StatusAsync("GET", "cluster"));
        client.Token = (string?)(await client.AskAsync("session"))["auth"];
        await client.AskAsync("cluster");
        Assert.Equal(204, await client.StatusAsync("DELETE", "session"));
        client.Token = (string?)first["refresh"];
        Assert.Equal(401, await client.StatusAsync("GET", "session"));
    }

    [Fact]
    public async Task Wrong_passwords_lock_a_user_out_of_HTTP_alone_and_are_audited()
    {
        using PageClient client = await instance.VisitAsync("careless");
        string unknown = (await client.LogInAsync("nobody")).Body.ToJsonString();
        for (int attempt = 0; attempt < 4; attempt++)
        {
            Assert.Equal(unknown, (await client.LogInAsync("careless", "wrong")).Body.ToJsonString());
        }

        Assert.Equal(200, await client.StatusAsync("GET", "picture"));
        Assert.Equal(unknown, (await client.LogInAsync("careless")).Body.ToJsonString());
        await Poll.UntilAsync(() => Task.FromResult(File.ReadLines(
            instance.AuditFile).Count(line => line.Contains("auth_fail") && line.Contains("careless")) == 5), "it is audited");
        await (await ConnectAsync("careless")).DisposeAsync();
        await instance.Process.ScalarAsync("ALTER USER careless LOGIN");
        Assert.Equal(200, (await client.LogInAsync("careless")).Status);
    }

    [Fact]
    public async Task Statements_are_seen_and_stopped_by_the_rights_of_SQL()
    {
        using PageClient owner = await instance.VisitAsync("owner"), other = await instance.VisitAsync("neighbour"), admin = await instance.VisitAsync("admin");
        await using NpgsqlConnection connection = await ConnectAsync("owner");
        await using var command = new NpgsqlCommand("SELECT pg_sleep(600)", connection) { CommandTimeout = 0 };
        Task sleeping = command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        string route = $"activity/{connection.ProcessID}";
        async Task<JsonNode> SeenByAsync(PageClient client) => (await client.AskAsync("activity"))["sessions"]!.AsArray().Single(row => (int)row!["pid"]! == connection.ProcessID)!;
        await Poll.UntilAsync(async () => await SeenByAsync(owner) is var row
            && $"{row["state"]} {row["query"]}" == "active SELECT pg_sleep(600)", "it runs");

        Assert.Equal("<insufficient privilege>", (string?)(await SeenByAsync(other))["query"]);
        Assert.Equal("", (string?)(await SeenByAsync(other))["state"]);
        Assert.Equal(403, await other.StatusAsync("POST", $"{route}/cancel"));
        Assert.Equal(403, await other.StatusAsync("POST", "backups"));
        Assert.Null((await other.AskAsync("backups"))["directory"]);
        Assert.False((bool)(await owner.AskAsync($"{route}/cancel", """{"start":1}"""))["isSent"]!);
        Assert.True((bool)(await owner.AskAsync($"{route}/cancel", $$"""{"start":{{(await SeenByAsync(owner))["statementStart"]}}}"""))["isSent"]!);
        Assert.Equal("57014", (await Assert.ThrowsAsync<PostgresException>(() => sleeping)).SqlState);
        Assert.True((bool)(await admin.AskAsync($"{route}/terminate", $$"""{"start":{{(await SeenByAsync(admin))["sessionStart"]}}}"""))["isSent"]!);
    }

    [Fact]
    public async Task A_waiting_session_is_shown_with_its_blocker()
    {
        using PageClient admin = await instance.VisitAsync("admin");
        await using NpgsqlConnection holder = await ConnectAsync("admin"), waiter = await ConnectAsync("admin");
        await new NpgsqlCommand("SELECT pg_advisory_lock(41)", holder).ExecuteNonQueryAsync();
        Task waiting = new NpgsqlCommand("SELECT pg_advisory_lock(41)", waiter).ExecuteNonQueryAsync();
        await Poll.UntilAsync(async () => (await admin.AskAsync("activity"))["sessions"]!.AsArray()
            .Single(row => (int)row!["pid"]! == waiter.ProcessID)!["blockedBy"]!.ToJsonString() == $"[{holder.ProcessID}]",
            "the holder is named");
        await new NpgsqlCommand("SELECT pg_advisory_unlock(41)", holder).ExecuteNonQueryAsync();
        await waiting;
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_verification_is_noted_beside_its_backup_and_so_is_damage()
    {
        using PageClient admin = await instance.VisitAsync("admin");
        string name = (string)(await admin.RunJobAsync("backups"))["backup"]!, shelf = Path.Combine(instance.Process.Directory, "backup");
        async Task<JsonNode> ListedAsync() => (await admin.AskAsync("backups"))["backups"]![0]!;
        Assert.Null((await ListedAsync())["verified"]);
        JsonNode job = await admin.RunJobAsync($"backups/{name}/verify");
        Assert.True(job["error"] is null && (int)job["percent"]! > 0, job.ToString());
        Assert.True(await ListedAsync() is var whole && whole["verified"] is not null && whole["damage"] is null);

        string snapshot = Directory.GetFiles(Path.Combine(shelf, name), "*.snap").Single();
        byte[] bytes = await File.ReadAllBytesAsync(snapshot, TestContext.Current.CancellationToken);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(snapshot, bytes, TestContext.Current.CancellationToken);
        Assert.NotNull((await admin.RunJobAsync($"backups/{name}/verify"))["error"]);
        Assert.Contains("its contents have changed since it was written", (string?)(await ListedAsync())["damage"]);
        Assert.Equal(404, await admin.StatusAsync("POST", "backups/..%2Fraft/verify"));

        await Peer.PicodataAsync(0, "backup", "delete", Path.Combine(shelf, name));
        Assert.Empty(Directory.GetFileSystemEntries(shelf));
    }

    private static void AssertFields(JsonNode answer, string names) => Assert.Equal(names.Split(' ').Order(), answer.AsObject().Select(field => field.Key).Order());

    private async Task<NpgsqlConnection> ConnectAsync(string user)
    {
        var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(instance.Process.ConnectionString) { Username = user }.ConnectionString);
        await connection.OpenAsync();
        return connection;
    }
}
