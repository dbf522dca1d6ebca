using System.Buffers.Binary;
using System.Numerics;
using Picodata.Peers;
using Xunit;
using static Picodata.EndToEnd.Cluster.ScenarioCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Real instances find damage, and repair it when no acknowledged commit can be lost (docs/operate/scrubbing.md).</summary>
[Trait("speed", "slow")]
[Trait("turn", "4")]
public sealed class RepairTests : IDisposable
{
    private const string Needle = "a-needle-in-the-log", Value = "SELECT v FROM t WHERE id = 1";

    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task The_schedule_repairs_the_open_log_of_the_only_instance()
    {
        var audit = new AuditFile(cluster.Sub("audit.log"));
        InstanceProcess only = (await StartAsync(1, "--audit", audit.Path))[0];
        string log = Damage(only);

        await only.ScalarAsync("ALTER SYSTEM SET scrub_interval = 1");

        Assert.Contains("repaired at", await UntilSaysAsync(only, "files     last found whole at", "status"));
        await audit.UntilAsync("integrity_violation", "error", "BLOCK_BAD_CRC");
        await audit.UntilAsync("repair", "action", "from memory");
        foreach (string command in ManualPage.Read("docs/operate/scrubbing.md").Under("Check now"))
        {
            (int exitCode, string output) = await CommandAsync(only, command.Split(' ')[1..^2]);
            Assert.True(exitCode == 0 && output.Contains("last found whole"), output);
        }

        Assert.True(File.Exists(log + ".corrupted"));
        only.Kill();
        await only.StartAgainAsync();
        Assert.Equal(Needle, await only.ScalarAsync(Value));
    }

    /// <summary>Of two instances, neither has a majority without the other.</summary>
    [Theory]
    [InlineData(3, 0)]
    [InlineData(2, 1)]
    public async Task A_member_that_finds_damage_at_its_start_is_in_sync_again_by_itself(int count, int which)
    {
        InstanceProcess[] members = await StartAsync(count);
        InstanceProcess damaged = members[which];
        damaged.Kill();
        string log = Path.GetFileName(Damage(damaged));

        await damaged.StartAgainAsync();

        await LoggedAsync(damaged, "received a copy");
        await UntilWholeAsync(damaged, count);
        Assert.Equal(Needle, await PatientlyAsync(damaged, Value));
        Assert.True(File.Exists(Path.Combine(Assert.Single(Directory.GetDirectories(damaged.Directory, "damaged-*")), log + ".corrupted")));
    }

    [Fact]
    public async Task Without_an_intact_member_the_start_is_refused_and_no_file_moves()
    {
        InstanceProcess[] members = await StartAsync(2);
        Array.ForEach(members, member => member.Kill());
        string log = Damage(members[1]);

        Assert.Contains("BLOCK_BAD_CRC", (await members[1].RefusesAsync()).Output);
        Assert.True(File.Exists(log));

        members[0].Launch();
        await Poll.UntilAsync(async () => (await CommandAsync(members[0], "status")).ExitCode == 0, pauseMs: 300);
        await members[1].StartAgainAsync();
        await UntilWholeAsync(members[1], 2);
        Assert.Equal(Needle, await PatientlyAsync(members[1], Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_whose_rows_differ_from_the_majority_is_copied_again(bool isPrimary)
    {
        InstanceProcess[] members = await StartAsync(3);
        await ForgeAsync(members[2], 3);
        if (isPrimary)
        {
            Assert.Equal(0, (await CommandAsync(members[0], "switchover", "default_1_3")).ExitCode);
            Assert.NotEqual(Needle, await PatientlyAsync(members[0], Value));
        }

        await CommandAsync(members[0], "scrub");

        await LoggedAsync(members[2], "the rows of t on default_1_3 differ from those on default_1_1, default_1_2");
        await UntilWholeAsync(members[0], 3);
        Assert.Equal(Needle, await PatientlyAsync(members[0], Value));
    }

    [Fact]
    public async Task Two_members_that_differ_are_named_and_both_keep_their_rows()
    {
        InstanceProcess[] members = await StartAsync(2);
        await ForgeAsync(members[1], 2);

        await UntilSaysAsync(members[0], "DAMAGED: the rows of t differ between default_1_1, default_1_2", "scrub");

        Assert.Equal(1, (await CommandAsync(members[0], "scrub")).ExitCode);
        Assert.DoesNotContain(members.SelectMany(member => member.LogLines()), line => line.Contains("copied again"));
    }

    [Fact]
    public async Task A_sharded_cluster_under_load_is_whole_until_its_backup_and_archive_are_damaged()
    {
        string[] places = ["--backup-dir", cluster.Sub("backup"), "--archive-dir", cluster.Sub("archive")];
        InstanceProcess home = (await StartAsync(2, places))[0];
        await cluster.StartAsync("i3", places);
        await cluster.StartAsync("i4", places);
        await home.ScalarAsync("CREATE TABLE s (id SERIAL PRIMARY KEY, n INT); CREATE UNLOGGED TABLE u (id INT PRIMARY KEY)");
        await home.ScalarAsync("INSERT INTO u VALUES (1); INSERT INTO s (n) SELECT 0 FROM generate_series(1, 200)");
        await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await using (Npgsql.NpgsqlConnection connection = await home.OpenAsync())
        {
            await Poll.UntilAsync(() => ClusterProcesses.HasMovedAsync(connection, "s"), pauseMs: 200);
        }

        string backup = Path.Combine(places[1], (string)(await PatientlyAsync(home, "BACKUP"))!);
        Task<string> scrub = UntilScrubPassesAsync(home);
        while (!scrub.IsCompleted)
        {
            await PatientlyAsync(home, "INSERT INTO s (n) VALUES (1); UPDATE s SET n = n + 1 WHERE id < 20");
        }

        string[] lines = (await scrub).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.All(lines, line => Assert.Contains("last found whole", line));
        Assert.Equal([4, 2, 1, 2], ((string[])["files", "replicas", "backups", "archive"]).Select(s => lines.Count(l => l.Contains(s))));

        string part = Assert.Single(Directory.GetFiles(backup, "*_*.snap"));
        string log = Directory.GetFiles(places[3], "*.xlog", SearchOption.AllDirectories).Order().First(path => path.Contains(".replicas"));
        Array.ForEach([part, log], path => Write(path, 400, [(byte)~Read(path)[400]]));
        (int exitCode, string found) = await CommandAsync(home, "scrub");
        Assert.Equal(1, exitCode);
        Assert.Contains($"DAMAGED: {backup}: {Path.GetFileName(part)}", found);
        Assert.Contains($"DAMAGED: {log}", found);
        await PatientlyAsync(home, "BACKUP INCREMENTAL");
        await LoggedAsync(home, $"not an incremental one: the previous backup, {Path.GetFileName(backup)}, is damaged");
    }

    private static async Task<string> UntilScrubPassesAsync(InstanceProcess at)
    {
        (int ExitCode, string Output) last = default;
        await Poll.UntilAsync(async () => (last = await CommandAsync(at, "scrub")).ExitCode == 0, detail: () => last.Output!);
        return last.Output!;
    }

    private static async Task UntilWholeAsync(InstanceProcess at, int count)
    {
        await InSyncAsync(at, count);
        await UntilSaysAsync(at, "replicas  last found whole", "scrub");
    }

    /// <summary>Restarts a member with a row that differs, in files that pass every checksum.</summary>
    private async Task ForgeAsync(InstanceProcess member, int count)
    {
        await member.StopAsync();
        Damage(member, correctsChecksum: true);
        await member.StartAgainAsync();
        await InSyncAsync(cluster.First, count);
    }

    /// <summary>Changes the needle in the instance's log, and returns that file.</summary>
    private static string Damage(InstanceProcess instance, bool correctsChecksum = false)
    {
        byte[] needle = System.Text.Encoding.ASCII.GetBytes(Needle);
        string log = Directory.GetFiles(instance.Directory, "*.xlog").Single(path => Read(path).IndexOf(needle) >= 0);
        byte[] bytes = Read(log);
        int at = bytes.IndexOf(needle);
        bytes[at] ^= 2;
        Write(log, at, [bytes[at]]);
        if (correctsChecksum)
        {
            byte[] magic = [0xd5, 0xba, 0x0b, 0xab];
            int block = bytes.AsSpan(0, at).LastIndexOf(magic), end = at + bytes.AsSpan(at).IndexOf(magic);
            byte[] head = [0xce, 0, 0, 0, 0, 0xce, 0, 0, 0, 0, 0xce, 0, 0, 0, 0];
            BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), end - block - 19);
            BinaryPrimitives.WriteUInt32BigEndian(head.AsSpan(11), bytes[(block + 19)..end].Aggregate(0u, BitOperations.Crc32C));
            Write(log, block + magic.Length, head);
        }

        return log;
    }

    private static byte[] Read(string path)
    {
        using var file = new BinaryReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return file.ReadBytes((int)file.BaseStream.Length);
    }

    private static void Write(string path, int at, byte[] bytes)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, bytes, at);
    }

    /// <summary>Starts one replicaset, and puts the needle into the log of every member, before another commit.</summary>
    private async Task<InstanceProcess[]> StartAsync(int count, params string[] arguments)
    {
        var members = new InstanceProcess[count];
        for (int i = 0; i < count; i++)
        {
            members[i] = await cluster.StartAsync($"i{i + 1}", ["--init-replication-factor", $"{count}", .. arguments]);
        }

        await InSyncAsync(members[0], count);
        if (count == 2)
        {
            // The second instance gets its vote a moment after it is in sync.
            await UntilSaysAsync(members[0], "instance default_1_2: no: the cluster would lose its majority of voters", "status");
        }

        await members[0].ScalarAsync($"ALTER SYSTEM SET min_in_sync = {count}");
        await PatientlyAsync(members[0], "CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY, v TEXT)");
        await PatientlyAsync(members[0], $"INSERT INTO t VALUES (1, '{Needle}') ON CONFLICT DO NOTHING");
        await PatientlyAsync(members[0], "INSERT INTO t VALUES (2, 'later') ON CONFLICT DO NOTHING");
        await members[0].ScalarAsync("ALTER SYSTEM SET min_in_sync = 1");
        return members;
    }
}
