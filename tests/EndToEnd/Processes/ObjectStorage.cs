using System.Diagnostics;
using System.Net.Sockets;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Picodata.Peers;

namespace Picodata.EndToEnd;

/// <summary>
/// An object storage on loopback: OpenStack Swift with its S3 door, from Debian's packages, without replicas. It checks signatures, and sends what it does not like back with S3's errors. Ends
/// the processes that it started, by their ids.
/// </summary>
internal sealed class ObjectStorage : IDisposable
{
    public const string User = "test:tester", Secret = "s3cret-of-the-storage", Bucket = "safe";

    private const string MakeRings =
        """
        import sys
        from swift.common.ring import RingBuilder
        for name, port in zip(('account', 'container', 'object'), sys.argv[1:]):
            ring = RingBuilder(4, 1, 1)
            ring.add_dev(dict(region=1, zone=1, ip='127.0.0.1', port=int(port), replication_ip='127.0.0.1', replication_port=int(port), device='disk', weight=1.0, meta=''))
            ring.rebalance()
            ring.get_ring().save(name + '.ring.gz')
        """;

    private static readonly TimeSpan StartTimeLimit = TimeSpan.FromMinutes(1);

    private readonly string directory;
    private readonly List<Process> servers = [];
    private readonly int port = Ports.Next();

    private ObjectStorage(string directory)
    {
        this.directory = directory;
        Client = new AmazonS3Client(new BasicAWSCredentials(User, Secret), new AmazonS3Config { ServiceURL = Endpoint, ForcePathStyle = true, AuthenticationRegion = "us-east-1", MaxErrorRetry = 2 });
    }

    public string Endpoint => $"http://127.0.0.1:{port}";

    /// <summary>As ~/.aws/credentials is.</summary>
    public string CredentialsFile => Path.Combine(directory, "credentials");

    /// <summary>Another way to it than the product's.</summary>
    public AmazonS3Client Client { get; }

    /// <summary>Starts it with one empty bucket; skips the test where it is not installed.</summary>
    public static async Task<ObjectStorage> StartAsync(string directory)
    {
        Peer.Require("swift-proxy-server");
        var storage = new ObjectStorage(directory);
        try
        {
            await storage.LaunchAsync();
            return storage;
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }

    public async Task<IReadOnlyList<string>> KeysAsync() =>
        [.. ((await Client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = Bucket })).S3Objects ?? []).Select(found => found.Key)];

    /// <summary>Keys of which parts are there, and no object was made.</summary>
    public async Task<IReadOnlyList<string>> UploadsAsync() =>
        [.. ((await Client.ListMultipartUploadsAsync(new ListMultipartUploadsRequest { BucketName = Bucket })).MultipartUploads ?? []).Select(found => found.Key)];

    public void Dispose()
    {
        foreach (Process server in servers)
        {
            server.Kill();
            server.WaitForExit();
            server.Dispose();
        }

        Client.Dispose();
    }

    private async Task LaunchAsync()
    {
        Directory.CreateDirectory(Path.Combine(directory, "disks", "disk"));
        await File.WriteAllTextAsync(CredentialsFile, $"[default]\naws_access_key_id = {User}\naws_secret_access_key = {Secret}\n");
        await File.WriteAllTextAsync(Path.Combine(directory, "swift.conf"), "[swift-hash]\nswift_hash_path_prefix = a\nswift_hash_path_suffix = b\n[storage-policy:0]\nname = only\ndefault = yes\n");
        string[] kinds = ["account", "container", "object"];
        int[] ports = [.. kinds.Select(_ => Ports.Next())];
        await RunAsync("/usr/bin/python3", ["-c", MakeRings, .. ports.Select(each => each.ToString())]);
        for (int i = 0; i < kinds.Length; i++)
        {
            Launch(kinds[i], ports[i], $"[pipeline:main]\npipeline = {kinds[i]}-server\n[app:{kinds[i]}-server]\nuse = egg:swift#{kinds[i]}\nfallocate_reserve = 0\n");
        }

        // the proxy asks nothing for a minute of a server that has refused it ten times: it must not start before them
        foreach (int each in ports)
        {
            await UntilAsync(() => ListensAsync(each));
        }

        // there is no memcached: it does without
        Launch(
            "proxy", port,
            $"""
            [pipeline:main]
            pipeline = catch_errors gatekeeper listing_formats cache s3api tempauth bulk slo proxy-server
            [filter:catch_errors]
            use = egg:swift#catch_errors
            [filter:gatekeeper]
            use = egg:swift#gatekeeper
            [filter:listing_formats]
            use = egg:swift#listing_formats
            [filter:cache]
            use = egg:swift#memcache
            memcache_servers = 127.0.0.1:1
            [filter:s3api]
            use = egg:swift#s3api
            location = us-east-1
            [filter:tempauth]
            use = egg:swift#tempauth
            user_{User.Replace(':', '_')} = {Secret} .admin
            [filter:bulk]
            use = egg:swift#bulk
            [filter:slo]
            use = egg:swift#slo
            [app:proxy-server]
            use = egg:swift#proxy
            account_autocreate = true
            """);
        await UntilAsync(HasBucketAsync);
    }

    private void Launch(string kind, int listen, string rest)
    {
        string file = Path.Combine(directory, $"{kind}-server.conf");
        File.WriteAllText(
            file, $"[DEFAULT]\nswift_dir = {directory}\ndevices = {directory}/disks\nmount_check = false\nbind_ip = 127.0.0.1\nbind_port = {listen}\nworkers = 0\nuser = {Environment.UserName}\n{rest}\n");
        servers.Add(Process.Start(new ProcessStartInfo(Peer.Require($"swift-{kind}-server"), [file]) { WorkingDirectory = directory })!);
    }

    private async Task UntilAsync(Func<Task<bool>> isSo)
    {
        await Poll.UntilAsync(
            async () => await isSo() || (servers.Find(server => server.HasExited) is { } ended
                ? throw new InvalidOperationException($"a server of the object storage in {directory} ended with {ended.ExitCode}: {string.Join(' ', ended.StartInfo.ArgumentList)}")
                : false),
            $"the object storage in {directory} starts",
            StartTimeLimit.TotalSeconds,
            pauseMs: 50);
    }

    private static async Task<bool> ListensAsync(int port)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task<bool> HasBucketAsync()
    {
        try
        {
            await Client.PutBucketAsync(Bucket);
            return true;
        }
        catch (Exception early) when (early is AmazonS3Exception or AmazonClientException or HttpRequestException or SocketException)
        {
            return false;
        }
    }

    private async Task RunAsync(string program, string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { WorkingDirectory = directory })!;
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{program} ended with {process.ExitCode}");
        }
    }
}
