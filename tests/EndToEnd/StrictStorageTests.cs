using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>What storages ask for beyond the protocol: checksums, keys that change, roles; and what a person reads when they refuse.</summary>
public sealed class StrictStorageTests : IDisposable
{
    private const string Shelf = $"s3://{StrictStorage.Bucket}/night", Log = $"s3://{StrictStorage.Bucket}/log", Role = "arn:aws:iam::123456789012:role/backups";

    private readonly TempDirectory directory = new();
    private readonly StrictStorage storage = new();

    public void Dispose()
    {
        storage.Dispose();
        directory.Dispose();
    }

    /// <summary>As Kubernetes exchanges a mounted secret: the file that is named stays the same link.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task Keys_may_be_exchanged_while_a_server_writes()
    {
        string secrets = directory.Sub("secrets"), file = Path.Combine(secrets, "credentials");
        Directory.CreateDirectory(secrets);
        Exchange("OLD");
        File.CreateSymbolicLink(file, Path.Combine("..data", "credentials"));
        storage.KeepsVersions = true;
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), ["--archive-dir", Log, "--backup-dir", Shelf, .. Reach(file)]);
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY)");
        await instance.ScalarAsync("BACKUP");
        await UntilArchivedAsync(instance);
        Exchange("NEW");
        await instance.ScalarAsync("INSERT INTO t VALUES (1)");
        await UntilArchivedAsync(instance);
        await instance.ScalarAsync("BACKUP");
        Assert.Contains("reachable", await Peer.PicodataAsync(0, ["backup", "window", Shelf, "--archive", Log, .. Reach(file)]), StringComparison.Ordinal);
        Assert.DoesNotContain(instance.LogLines(), line => line.Contains("credentials (", StringComparison.Ordinal));

        // a server that ends leaves the large logs alone, and nothing of the small ones under them
        Assert.Equal(0, await instance.StopAsync());
        Assert.Equal(0, storage.Buried);
        Assert.All(storage.Seen.Where(key => key.StartsWith("log/", StringComparison.Ordinal) && key.EndsWith(".xlog", StringComparison.Ordinal)), key => Assert.Contains("-000001/", key, StringComparison.Ordinal));

        storage.Keys.Clear();
        Assert.Contains("have expired", await Peer.PicodataAsync(1, ["backup", "list", Shelf, .. Reach(file)]), StringComparison.Ordinal);

        void Exchange(string id)
        {
            string next = Path.Combine(secrets, $"..{id}"), link = Path.Combine(secrets, "..data");
            Directory.CreateDirectory(next);
            File.WriteAllText(Path.Combine(next, "credentials"), $"[default]\naws_access_key_id = {id}\naws_secret_access_key = secret\naws_session_token = token\n");
            if (Directory.Exists(link))
            {
                Directory.Delete(link);
            }

            Directory.CreateSymbolicLink(link, Path.GetFileName(next));
            storage.Keys.Clear();
            storage.Keys[id] = "";
        }
    }

    /// <summary>In a server and in commands; keys that are taken back before their time are lent anew.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task A_role_lends_its_keys()
    {
        string token = directory.Sub("token"), file = directory.Sub("credentials");
        await File.WriteAllTextAsync(token, "who-i-am");
        await File.WriteAllTextAsync(file, $"[default]\naws_access_key_id = MINE\naws_secret_access_key = secret\n[backups]\nrole_arn = {Role}\nsource_profile = default\n");
        var identity = new Dictionary<string, string> { ["AWS_ROLE_ARN"] = Role, ["AWS_WEB_IDENTITY_TOKEN_FILE"] = token };
        using InstanceProcess instance = InstanceProcess.Planned(directory.Sub("i1"), ["--s3-endpoint", storage.Endpoint]);
        foreach ((string name, string value) in identity)
        {
            instance.Environment[name] = value;
        }

        await instance.StartAgainAsync();
        await instance.ScalarAsync($"BACKUP TO '{Shelf}'");
        storage.Keys.Clear();
        string made = (string)(await instance.ScalarAsync($"BACKUP TO '{Shelf}'"))!;
        Assert.Equal([$"AssumeRoleWithWebIdentity {Role} who-i-am"], storage.Lent.Distinct());

        await ListsAsync(identity, "--s3-endpoint", storage.Endpoint);
        await ListsAsync(new Dictionary<string, string> { ["AWS_PROFILE"] = "backups" }, Reach(file));
        Assert.Equal($"AssumeRole {Role}", storage.Lent.Last());

        File.Delete(token);
        Assert.Contains("AWS_WEB_IDENTITY_TOKEN_FILE", await RefusedAsync(identity, "--s3-endpoint", storage.Endpoint), StringComparison.Ordinal);
        Assert.Contains("AWS_ENDPOINT_URL_STS", await RefusedAsync(new Dictionary<string, string> { ["AWS_PROFILE"] = "backups", ["AWS_ENDPOINT_URL_STS"] = $"http://127.0.0.1:{Ports.Next()}" }, Reach(file)), StringComparison.Ordinal);
        Assert.Contains("[nobody]", await RefusedAsync(new Dictionary<string, string> { ["AWS_PROFILE"] = "nobody" }, Reach(file)), StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, "the-secret-itself\n");
        Assert.DoesNotContain("the-secret-itself", await RefusedAsync([], Reach(file)), StringComparison.Ordinal);

        async Task ListsAsync(Dictionary<string, string> environment, params string[] reach)
        {
            (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["backup", "list", Shelf, .. reach], environment);
            Assert.True(exitCode == 0 && output.Contains(made, StringComparison.Ordinal), output + errors);
        }
    }

    [Theory]
    [InlineData(301, "PermanentRedirect", "eu-west-1", "in region eu-west-1: set `instance.s3.region`")]
    [InlineData(400, "AuthorizationHeaderMalformed", "eu-west-1", "in region eu-west-1: set `instance.s3.region`")]
    [InlineData(404, "NoSuchBucket", null, "there is no bucket safe: create it")]
    [InlineData(403, "RequestTimeTooSkewed", null, "the clocks of this machine and the object storage differ")]
    [InlineData(400, "ExpiredToken", null, "have expired")]
    [InlineData(403, "SignatureDoesNotMatch", null, "the credentials were rejected")]
    [InlineData(403, "AccessDenied", null, "allow them to list it")]
    [InlineData(501, "NotImplemented", null, "the storage says no (NotImplemented, HTTP 501)")]
    [Trait("speed", "slow")]
    public async Task A_refusal_names_the_cause_in_one_line(int status, string code, string? region, string expected)
    {
        storage.Refusal = (status, code, region);
        var keys = new Dictionary<string, string> { ["AWS_ACCESS_KEY_ID"] = "MINE", ["AWS_SECRET_ACCESS_KEY"] = "secret" };
        Assert.Contains(expected, await RefusedAsync(keys, "--s3-endpoint", storage.Endpoint), StringComparison.Ordinal);
    }

    /// <summary>The server would have gone to another storage than was said.</summary>
    [Fact]
    public async Task Create_takes_no_options_that_the_server_does_not_hear_of() =>
        Assert.Contains("--s3-endpoint has no effect here", await Peer.PicodataAsync(1, "backup", "create", directory.Sub("admin.sock"), "--s3-endpoint", storage.Endpoint), StringComparison.Ordinal);

    private string[] Reach(string file) => ["--s3-endpoint", storage.Endpoint, "--s3-credentials-file", file];

    private static async Task<string> RefusedAsync(Dictionary<string, string> environment, params string[] reach)
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["backup", "list", Shelf, .. reach], environment);
        Assert.Equal((1, ""), (exitCode, output));
        return Assert.Single(errors.TrimEnd().Split('\n'));
    }

    private static async Task UntilArchivedAsync(InstanceProcess instance)
    {
        await Poll.UntilAsync(
            async () => await instance.ScalarAsync("SELECT count(*) FROM _pico_recovery_window WHERE state <> 'reachable'") is 0L,
            pauseMs: 50,
            detail: () => instance.LogTail());
    }
}
