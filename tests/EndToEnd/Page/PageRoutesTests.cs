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
    public async Task The_costliest_statements_show_only_the_texts_that_SQL_shows()
    {
        using PageClient author = await instance.VisitAsync("author"), stranger = await instance.VisitAsync("stranger");
        using PageClient admin = await instance.VisitAsync("admin");
        await using NpgsqlConnection connection = await ConnectAsync("author");
        await instance.Process.ScalarAsync("SELECT pg_stat_statements_reset()");
        string wide = $"SELECT {string.Join(", ", Enumerable.Range(0, 1000).Select(n => $"{n} AS secret{n}"))}";
        await new NpgsqlCommand($"SELECT pg_sleep(0.2) AS secret; SELECT pg_sleep(0.1) AS secret; {wide}", connection)
            .ExecuteNonQueryAsync();
        static async Task<JsonNode[]> AuthorsAsync(PageClient client) =>
            [.. (await client.AskAsync("statements"))["statements"]!.AsArray().Where(row => (string?)row!["user"] == "author")!];

        foreach (PageClient client in (PageClient[])[author, admin])
        {
            JsonNode[] rows = await AuthorsAsync(client);
            JsonNode slow = Assert.Single(rows, row => (string?)row["query"] == "SELECT pg_sleep($1) AS secret");
            Assert.Equal("postgres 2 2", $"{slow["database"]} {slow["calls"]} {slow["rows"]}");
            Assert.InRange((double)slow["maxSeconds"]!, 0.19, (double)slow["seconds"]! - 0.09);
            Assert.InRange(((string)Assert.Single(rows, row => row != slow)["query"]!).Length, 1000, 1100);
            Assert.True((double)rows[0]["seconds"]! >= (double)rows[1]["seconds"]!);
        }

        JsonNode hidden = Assert.Single(await AuthorsAsync(stranger));
        Assert.Equal((null, null, 3), ((string?)hidden["id"], (string?)hidden["query"], (int)hidden["calls"]!));
    }

    [Fact]
    public async Task The_load_counts_the_statements_of_clients_and_no_poll()
    {
        using PageClient watcher = await instance.VisitAsync("watcher");
        await using NpgsqlConnection connection = await ConnectAsync("admin");
        JsonNode before = await FreshCountersAsync(watcher);
        foreach (string route in (string[])["activity", "tables", "statements"])
        {
            await watcher.AskAsync(route);
        }

        await new NpgsqlCommand("SELECT pg_sleep(0.11)", connection).ExecuteNonQueryAsync();
        await Assert.ThrowsAsync<PostgresException>(() => new NpgsqlCommand("SELECT 1 / 0", connection).ExecuteNonQueryAsync());
        JsonNode after = await FreshCountersAsync(watcher);

        long[] ended = [.. after["buckets"]!.AsArray().Zip(before["buckets"]!.AsArray(), (now, then) => (long)now! - (long)then!)];
        int fast = (await watcher.AskAsync("load"))["bounds"]!.AsArray().Count(bound => (double)bound! <= 0.1);
        Assert.Equal((2, 1), (ended.Sum(), (long)after["failed"]! - (long)before["failed"]!));
        Assert.True(ended[fast..].Sum() >= 1 && (double)after["seconds"]! - (double)before["seconds"]! >= 0.1, after.ToJsonString());
        Assert.DoesNotContain((await watcher.AskAsync("statements"))["statements"]!.AsArray(), row => (string?)row!["user"] == "watcher");
    }

    [Fact]
    public async Task Tables_are_listed_by_size_to_those_with_a_privilege_on_them()
    {
        using PageClient admin = await instance.VisitAsync("admin"), auditor = await instance.VisitAsync("auditor");
        await instance.Process.ScalarAsync("""
            CREATE SCHEMA sized;
            CREATE TABLE sized.large (id int PRIMARY KEY, note text);
            INSERT INTO sized.large SELECT g, repeat('x', 1000) FROM generate_series(1, 500) g;
            CREATE TABLE sized.parted (id int PRIMARY KEY) PARTITION BY RANGE (id);
            CREATE TABLE sized.part PARTITION OF sized.parted DEFAULT;
            INSERT INTO sized.parted VALUES (1), (2);
            DO $$ BEGIN FOR n IN 1..100 LOOP EXECUTE format('CREATE TABLE sized.empty%s (id int PRIMARY KEY)', n); END LOOP; END $$
            """);
        JsonNode all = await admin.AskAsync("tables?find=SIZED."), large = all["tables"]![0]!;
        Assert.Equal((102, 100), ((int)all["count"]!, all["tables"]!.AsArray().Count));
        Assert.StartsWith("large 500, parted 2, empty1 0", RowsOf(all));
        Assert.InRange((long)large["rowBytes"]!, 500_000, 700_000);

        await instance.Process.ScalarAsync("CREATE INDEX ON sized.large USING gin (note gin_trgm_ops)");
        Assert.True((long)(await admin.AskAsync("tables?find=sized.large"))["tables"]![0]!["indexBytes"]! > (long)large["indexBytes"]!);

        JsonNode none = await auditor.AskAsync("tables");
        Assert.Equal(("", 0, 0), (RowsOf(none), (int)none["count"]!, (int)none["bytes"]!));
        await instance.Process.ScalarAsync("GRANT SELECT (id) ON sized.parted TO auditor; GRANT DELETE ON sized.empty7 TO auditor");
        Assert.Equal("parted 2, empty7 0", RowsOf(await auditor.AskAsync("tables")));
    }

    [Fact]
    public async Task The_tables_of_another_database_need_the_right_to_connect()
    {
        using PageClient admin = await instance.VisitAsync("admin"), outsider = await instance.VisitAsync("outsider");
        await instance.Process.ScalarAsync("CREATE DATABASE closed");
        await instance.Process.ScalarAsync("REVOKE CONNECT ON DATABASE closed FROM PUBLIC");
        await using var inside = new NpgsqlConnection($"{instance.Process.ConnectionString};Database=closed");
        await inside.OpenAsync();
        await new NpgsqlCommand("CREATE TABLE ledger (id int PRIMARY KEY); INSERT INTO ledger VALUES (1)", inside).ExecuteNonQueryAsync();

        Assert.Equal("ledger 1", RowsOf(await admin.AskAsync("tables?database=closed")));
        Assert.Equal("""["closed","postgres"]""", (await admin.AskAsync("tables"))["databases"]!.ToJsonString());
        Assert.Equal("""["postgres"]""", (await outsider.AskAsync("tables"))["databases"]!.ToJsonString());
        Assert.Equal(403, await outsider.StatusAsync("GET", "tables?database=closed"));
        Assert.Equal(400, await outsider.StatusAsync("GET", "tables?database=closed%00"));
        Assert.Equal(404, await admin.StatusAsync("GET", "tables?database=absent"));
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

    private static string RowsOf(JsonNode answer) =>
        string.Join(", ", answer["tables"]!.AsArray().Select(table => $"{table!["name"]} {table["rows"]}"));

    /// <summary>Requests share a reading for a moment. This returns one that was taken after the call.</summary>
    private static async Task<JsonNode> FreshCountersAsync(PageClient client)
    {
        async Task<JsonNode> ReadAsync() => (await client.AskAsync("load"))["instances"]![0]!["counters"]!;
        JsonNode first = await ReadAsync(), next = first;
        await Poll.UntilAsync(async () => (double)(next = await ReadAsync())["clock"]! > (double)first["clock"]!, "a new reading");
        return next;
    }

    private static void AssertFields(JsonNode answer, string names) => Assert.Equal(names.Split(' ').Order(), answer.AsObject().Select(field => field.Key).Order());

    private async Task<NpgsqlConnection> ConnectAsync(string user)
    {
        var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(instance.Process.ConnectionString) { Username = user }.ConnectionString);
        await connection.OpenAsync();
        return connection;
    }
}
