using System.Security.Cryptography;
using System.Text;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>tests/reader/verify_backup.py, which shares no code with the server and knows only docs/reference/backup-format.md, agrees on what a backup holds.</summary>
[Trait("peer", "python3")]
public sealed class SecondReaderTests : IDisposable
{
    private const string SumMember = "  \"manifest_sha256\": \"";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_reader_in_another_language_agrees_and_finds_damage()
    {
        string python = Peer.Require("python3");
        Peer.Require("zstd");
        Peer.Require("openssl");
        string keys = directory.Sub("keys");
        (int made, _, string refusal) = await Peer.RunAsync(InstanceProcess.Program, ["backup", "keys", keys]);
        Assert.True(made == 0, refusal);
        string backup, later, archive = directory.Sub("archive");
        using (InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--backup-signing-key", Path.Combine(keys, "signing.key"), "--archive-dir", archive))
        {
            backup = await BackupOfAllKindsAsync(instance);
            later = await ChangeAndContinueAsync(instance);
            Assert.Equal(0, await instance.StopAsync());
        }

        await ReadArchiveAsync(python, archive, Path.Combine(keys, "signing.pub"));

        Assert.EndsWith(" is whole", await ReadAsync(0));
        Assert.EndsWith(" is whole", await ReadAsync(0, later, Path.Combine(keys, "signing.pub")));

        string manifest = Path.Combine(backup, "manifest.json"), written = await File.ReadAllTextAsync(manifest);
        await File.WriteAllTextAsync(manifest, WithItsSum(written.Replace("\"rows\": 3002,", "\"rows\": 3001,", StringComparison.Ordinal)));
        string miscounted = Assert.Single((await ReadAsync(1)).Split('\n'));
        Assert.Contains("kinds with 3002 rows", miscounted, StringComparison.Ordinal);
        Assert.Contains("kinds with 3001 rows", miscounted, StringComparison.Ordinal);
        Assert.Contains("it is not signed by ", await ReadAsync(1, null, Path.Combine(keys, "signing.pub")), StringComparison.Ordinal);
        await File.WriteAllTextAsync(manifest, written);

        string snapshot = Directory.EnumerateFiles(backup, "*.snap").Single();
        byte[] bytes = await File.ReadAllBytesAsync(snapshot);
        int firstBlock = bytes.AsSpan().IndexOf("\n\n"u8) + 2;
        bytes[firstBlock + 100] ^= 1;
        await File.WriteAllBytesAsync(snapshot, bytes);
        string[] flipped = (await ReadAsync(1)).Split('\n');
        Assert.Equal(2, flipped.Length);
        Assert.Contains(": SHA-256 ", flipped[0], StringComparison.Ordinal);
        Assert.EndsWith($"block at byte {firstBlock}: the checksum is wrong", flipped[1]);

        Assert.All((await ReadAsync(1, later)).Split('\n'), finding => Assert.StartsWith($"{Path.GetFileName(backup)}/{Path.GetFileName(snapshot)}: ", finding));

        async Task<string> ReadAsync(int expected, string? other = null, string? key = null)
        {
            (int exitCode, string output, string errors) = await Peer.RunAsync(python, [Path.Combine(InstanceProcess.Root, "tests", "reader", "verify_backup.py"), other ?? backup, .. key is null ? Array.Empty<string>() : [key]]);
            Assert.True(exitCode == expected, $"it ended with {exitCode}: {output}{errors}");
            return output.TrimEnd('\n');
        }
    }

    [Fact]
    public async Task The_reader_keeps_its_types()
    {
        string folder = Path.Combine(InstanceProcess.Root, "tests", "reader");
        string[] command = ["--config-file", Path.Combine(folder, "mypy.ini"), "--cache-dir", directory.Sub("mypy"), .. Directory.EnumerateFiles(folder, "*.py")];
        (int exitCode, string output, string errors) = await Peer.RunAsync(Peer.Require("mypy"), command);
        Assert.True(exitCode == 0, output + errors);
    }

    private static async Task ReadArchiveAsync(string python, string archive, string key)
    {
        string[] command = [Path.Combine(InstanceProcess.Root, "tests", "reader", "verify_archive.py"), archive, key];
        (int exitCode, string output, string errors) = await Peer.RunAsync(python, command);
        Assert.True(exitCode == 0 && output.Contains(": LSN 1 to ", StringComparison.Ordinal), output + errors);
        string log = Directory.EnumerateFiles(archive, "*.xlog", SearchOption.AllDirectories).MaxBy(path => new FileInfo(path).Length)!;
        byte[] bytes = await File.ReadAllBytesAsync(log);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(log, bytes);
        (exitCode, output, errors) = await Peer.RunAsync(python, command);
        Assert.True(exitCode == 1 && output.Contains("was changed, or belongs elsewhere", StringComparison.Ordinal), output + errors);
    }

    /// <summary>Values of all types, short and long, and NULLs: 3,002 rows in several blocks.</summary>
    private static async Task<string> BackupOfAllKindsAsync(InstanceProcess instance)
    {
        await instance.ScalarAsync("""
            CREATE TABLE kinds (id INT PRIMARY KEY, small SMALLINT, whole BIGINT, single REAL, double DOUBLE PRECISION, exact NUMERIC, words TEXT, few VARCHAR(9), flag BOOLEAN,
                uid UUID, bytes BYTEA, doc JSONB, day DATE, clock TIME, local TIMESTAMP, moment TIMESTAMPTZ, span INTERVAL, list INT[]);
            INSERT INTO kinds SELECT i, i % 300 - 150, i * 3000000007 - 9000000000000, i / 7.0, -i / 3.0, i * 12345678901234567.89, repeat('ü' || i, i % 40), 'é' || i, i % 2 = 0,
                md5(i::text)::uuid, decode(repeat(md5(i::text), i % 5), 'hex'), '{"a": [1, null]}', DATE '2000-01-01' + i, TIME '00:00:01', TIMESTAMP '1999-12-31 23:59:59.5' + i * INTERVAL '1 hour',
                TIMESTAMPTZ '2026-01-01 00:00:00+03', i * INTERVAL '1 day', ARRAY[i, NULL, -i] FROM generate_series(1, 3000) AS g(i);
            INSERT INTO kinds (id) VALUES (0);
            INSERT INTO kinds (id, words) VALUES (-1, repeat('long', 50000))
            """);
        return Path.Combine(instance.Directory, "backup", (string)(await instance.ScalarAsync("BACKUP"))!);
    }

    /// <summary>Two incremental backups behind it: rows changed and gone, keys of many types, tables made, emptied and dropped. Gives the last one.</summary>
    private static async Task<string> ChangeAndContinueAsync(InstanceProcess instance)
    {
        await instance.ScalarAsync("""
            CREATE TABLE exact (id NUMERIC PRIMARY KEY, v INT); INSERT INTO exact VALUES (1.50, 1), (-2, 2), (0.001, 3);
            CREATE TABLE pairs (a TEXT, b DOUBLE PRECISION, v INT, PRIMARY KEY (b, a)); INSERT INTO pairs VALUES ('x', 1, 1), ('y', 2.5, 2), ('x', -3, 3);
            CREATE TABLE gone (id UUID PRIMARY KEY); INSERT INTO gone VALUES ('11111111-2222-4333-8444-555555555555')
            """);
        await instance.ScalarAsync("BACKUP INCREMENTAL");
        await instance.ScalarAsync("""
            UPDATE kinds SET words = 'changed' WHERE id % 10 = 0; DELETE FROM kinds WHERE id % 10 = 1;
            UPDATE exact SET v = 4 WHERE id = 1.5; DELETE FROM exact WHERE id = -2.0; UPDATE pairs SET v = 5 WHERE a = 'x'; DELETE FROM pairs WHERE b = 2.5;
            DROP TABLE gone; CREATE TABLE emptied (id INT PRIMARY KEY); INSERT INTO emptied VALUES (1); TRUNCATE emptied
            """);
        return Path.Combine(instance.Directory, "backup", (string)(await instance.ScalarAsync("BACKUP INCREMENTAL"))!);
    }

    /// <summary>The manifest with its own checksum made right again, as somebody would who edits it on purpose.</summary>
    private static string WithItsSum(string manifest)
    {
        string body = manifest[..manifest.LastIndexOf(SumMember, StringComparison.Ordinal)];
        return $"{body}{SumMember}{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(body)))}\"\n}}\n";
    }
}
