using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.PgWire;
using Picodata.Unit.Golden;
using Picodata.Unit.PgWire;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary>An engine, and a client that has connected with the options of Picodata's drivers.</summary>
internal sealed class DriverBench(SqlBench sql, WireClient client) : IAsyncDisposable
{
    public SqlBench Sql => sql;

    public WireClient Client => client;

    public static async Task<DriverBench> OpenAsync(string script)
    {
        SqlBench sql = await SqlBench.OpenAsync(settle: options => options with { ClusterFacts = new PrimaryPerBucket() });
        var bench = new DriverBench(sql, Connect(sql));
        await bench.Client.AskAsync(new Frames().Startup("admin", ("pico_query_metadata", "true"), ("pico_stmt_invalidation", "true")));
        await bench.RunAsync(script);
        return bench;
    }

    public static WireClient Connect(SqlBench sql) => WireClient.Connect(
        new PgConnectionService(sql.Engine, new PgWireOptions { TrustedUser = "admin" }, TimeProvider.System, NullLogger.Instance));

    /// <summary>Runs statements that must succeed, and returns the first value.</summary>
    public async Task<string?> RunAsync(string script)
    {
        List<ServerMessage> answer = await client.AskAsync(new Frames().Query(script));
        Assert.Null(answer.Find(message => message.Type == 'E')?.Fields['M']);
        return answer.Find(message => message.Type == 'D')?.Values[0];
    }

    /// <summary>Prepares the statement <c>s</c>, and returns the tier and the key of its notice.</summary>
    public async Task<string> PrepareAsync(string text, params uint[] oids)
    {
        List<ServerMessage> answer = await client.AskAsync(new Frames().Close('S', "s").Parse("s", text, oids).Sync());
        Assert.Equal("3N1Z", WireClient.Types(answer));
        Assert.Equal(("NOTICE", "00000"), (answer[1].Fields['S'], answer[1].SqlState));
        JsonNode notice = JsonNode.Parse(answer[1].Fields['M'])!;
        Assert.Equal(("PreparedStatementMetadata", text), ((string)notice["type"]!, (string)notice["query"]!));
        return $"{(string?)notice["tier"] ?? "null"} {notice["dk_meta"]!.ToJsonString()}";
    }

    /// <summary>Executes <c>s</c>, and returns its error or null.</summary>
    public Task<string?> ExecuteAsync(params string[] values) => ErrorOfAsync(new Frames().Bind("", "s", values).Execute("").Sync());

    public async Task<string?> ErrorOfAsync(Frames frames) =>
        (await client.AskAsync(frames)).Find(message => message.Type == 'E') is { } error ? $"{error.SqlState} {error.Fields['M']}" : null;

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await sql.DisposeAsync();
    }
}
