using System.Text;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Backups in an object storage, by real processes on both sides.</summary>
[Trait("peer", "swift")]
[Trait("turn", "1")]
public sealed class ObjectStorageTests : IDisposable
{
    private const string Shelf = $"s3://{ObjectStorage.Bucket}/night";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_backup_goes_into_a_bucket_and_comes_back()
    {
        using ObjectStorage storage = await ObjectStorage.StartAsync(directory.Sub("storage"));
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), ["--backup-dir", Shelf, "--memtx-memory", "512M", .. Reach(storage)]);
        await FillAsync(instance, rows: 24_000);
        string full = (string)(await instance.ScalarAsync("BACKUP"))!;
        await instance.ScalarAsync("UPDATE t SET v = 'changed' WHERE id <= 10");
        string last = (string)(await instance.ScalarAsync("BACKUP INCREMENTAL"))!;
        Assert.Equal(2L, await instance.ScalarAsync("SELECT count(*) FROM _pico_backup WHERE problem IS NULL AND rows > 24000"));

        Assert.Empty(await storage.UploadsAsync());
        Assert.Contains((await storage.Client.GetObjectMetadataAsync(ObjectStorage.Bucket, (await storage.KeysAsync()).Single(key => key.EndsWith(".snap", StringComparison.Ordinal)))).ETag, tag => tag == '-'); // made of parts
        string log = await File.ReadAllTextAsync(instance.LogFile);
        Assert.DoesNotContain(ObjectStorage.Secret, log + await ReadConfigurationAsync(storage), StringComparison.Ordinal);

        Assert.Contains($"incremental, based on {full}", await Peer.PicodataAsync(0, ["backup", "list", Shelf, .. Reach(storage)]), StringComparison.Ordinal);
        Assert.Contains("compared with the backup's own count", await Peer.PicodataAsync(0, ["restore", "--path", $"{Shelf}/{last}", "--instance-dir", directory.Sub("r1"), .. Reach(storage)]), StringComparison.Ordinal);
        Assert.Contains("there is no bucket gone: create it", (await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync("BACKUP TO 's3://gone/night'"))).MessageText, StringComparison.Ordinal);
        await File.WriteAllTextAsync(storage.CredentialsFile, "[default]\naws_access_key_id = somebody\naws_secret_access_key = else\n");
        Assert.Contains("the credentials were rejected", await Peer.PicodataAsync(1, ["backup", "list", Shelf, .. Reach(storage)]), StringComparison.Ordinal);
    }

    /// <summary>The log is in the bucket a moment after each commit: so the loss of the machine costs that moment, and a mistake nothing.</summary>
    [Fact]
    public async Task The_log_goes_into_a_bucket_and_leads_to_the_moment_before_a_mistake()
    {
        const string Log = $"s3://{ObjectStorage.Bucket}/log";
        using ObjectStorage storage = await ObjectStorage.StartAsync(directory.Sub("storage"));
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), ["--backup-dir", Shelf, "--archive-dir", Log, .. Reach(storage)]);
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t SELECT i, 0 FROM generate_series(1, 300) AS g(i)");
        await instance.ScalarAsync("BACKUP");
        for (int i = 1; i <= 300; i++)
        {
            await instance.ScalarAsync($"UPDATE t SET v = 1 WHERE id = {i}");
        }

        await instance.ScalarAsync("SELECT pico_create_restore_point('good')");
        await instance.ScalarAsync("DROP TABLE t");
        await Poll.UntilAsync(async () => await instance.ScalarAsync("SELECT count(*) FROM _pico_recovery_window WHERE state <> 'reachable'") is 0L, detail: () => instance.LogTail());
        instance.Kill();
        Assert.Contains("DROP t", await Peer.PicodataAsync(0, ["backup", "log", Shelf, "--archive", Log, .. Reach(storage)]), StringComparison.Ordinal);
        await Peer.PicodataAsync(0, ["restore", "--path", Shelf, "--archive", Log, "--to-name", "good", "--instance-dir", directory.Sub("r1"), .. Reach(storage)]);
        using (InstanceProcess restored = await InstanceProcess.StartAsync(directory.Sub("r1")))
        {
            Assert.Equal(300L, await restored.ScalarAsync("SELECT count(*) FROM t WHERE v = 1"));
        }

        // who comes back goes on with the archive where it was cut off
        await instance.StartAgainAsync();
        await instance.ScalarAsync("CREATE TABLE u (id INT PRIMARY KEY)");
        await Poll.UntilAsync(async () => await instance.ScalarAsync("SELECT count(*) FROM _pico_recovery_window WHERE state <> 'reachable'") is 0L, detail: () => instance.LogTail());
        Assert.Contains("CREATE u", await Peer.PicodataAsync(0, ["backup", "log", Shelf, "--archive", Log, .. Reach(storage)]), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task What_a_killed_backup_has_sent_goes_with_the_next_and_the_clock_makes_and_prunes_them()
    {
        using ObjectStorage storage = await ObjectStorage.StartAsync(directory.Sub("storage"));
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), ["--backup-dir", Shelf, "--memtx-memory", "1G", .. Reach(storage)]);
        await FillAsync(instance, rows: 150_000);
        Task<Exception?> cut = Record.ExceptionAsync(() => instance.ScalarAsync("BACKUP")).AsTask();
        await Poll.UntilAsync(async () => (await storage.UploadsAsync()).Count > 0, detail: () => instance.LogTail());
        instance.Kill();
        await cut;
        Assert.NotEmpty(await storage.UploadsAsync());
        await instance.StartAgainAsync();
        string next = (string)(await instance.ScalarAsync("BACKUP"))!;
        Assert.Empty(await storage.UploadsAsync());
        Assert.Contains(" is intact: ", await Peer.PicodataAsync(0, ["backup", "verify", $"{Shelf}/{next}", .. Reach(storage)]), StringComparison.Ordinal);
        Assert.Single((await storage.KeysAsync()).Select(key => key.Split('/')[1]).Distinct());

        await instance.ScalarAsync("DELETE FROM t WHERE id > 100");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_keep = 1");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_full_every = 1");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = '* * * * * *'");
        await Poll.UntilAsync(() => Task.FromResult(instance.LogLines().Count(line => line.Contains("passed a test restore", StringComparison.Ordinal)) >= 2), detail: () => instance.LogTail());
        await instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = ''");
        Assert.True((long)(await instance.ScalarAsync("SELECT count(*) FROM _pico_backup WHERE restore_seconds > 0"))! >= 1);
        Assert.InRange((await storage.KeysAsync()).Count(key => key.EndsWith("/manifest.json", StringComparison.Ordinal)), 1, 2);
    }

    private static string[] Reach(ObjectStorage storage) => ["--s3-endpoint", storage.Endpoint, "--s3-credentials-file", storage.CredentialsFile];

    /// <summary>Rows of a KiB that hardly compress: few make a backup that is sent in parts.</summary>
    private static async Task FillAsync(InstanceProcess instance, int rows)
    {
        var chance = new Random(1);
        byte[] bytes = new byte[768];
        await using NpgsqlConnection connection = await instance.OpenAsync();
        await using (var create = new NpgsqlCommand("CREATE TABLE t (id INT PRIMARY KEY, v TEXT)", connection))
        {
            await create.ExecuteNonQueryAsync();
        }

        await using TextWriter copy = await connection.BeginTextImportAsync("COPY t FROM STDIN");
        for (int i = 1; i <= rows; i++)
        {
            chance.NextBytes(bytes);
            await copy.WriteAsync($"{i}\t{Convert.ToBase64String(bytes)}\n");
        }
    }

    private static async Task<string> ReadConfigurationAsync(ObjectStorage storage)
    {
        var text = new StringBuilder();
        foreach (string key in (await storage.KeysAsync()).Where(key => key.EndsWith(".yaml", StringComparison.Ordinal) || key.EndsWith(".json", StringComparison.Ordinal)))
        {
            using var reader = new StreamReader((await storage.Client.GetObjectAsync(ObjectStorage.Bucket, key)).ResponseStream);
            text.Append(await reader.ReadToEndAsync());
        }

        Assert.Contains("credentials_file", text.ToString(), StringComparison.Ordinal);
        return text.ToString();
    }
}
