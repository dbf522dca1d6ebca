using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>
/// docs/operate/directory-copies.md: what <c>rsync -r</c> of a directory holds, and what a backup says that it leaves out.
/// </summary>
[Trait("speed", "slow")]
[Trait("turn", "5")]
public sealed class DirectoryCopyTests : IDisposable
{
    private const string LargeRow = "INSERT INTO t VALUES (0, repeat('x', 2000000))";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("peer", "rsync")]
    public async Task A_copy_holds_both_configurations_the_procedures_and_the_program()
    {
        string archive = directory.Sub("archive"), shelf = directory.Sub("shelf"), copy = directory.Sub("copy");
        using (InstanceProcess original = await InstanceProcess.StartAsync(
            directory.Sub("original"), "--memtx-max-tuple-size", "4M", "--archive-dir", archive, "--backup-dir", shelf))
        {
            await original.ScalarAsync($"CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PROCEDURE p() LANGUAGE sql AS $${LargeRow}$$");
            await original.ScalarAsync("ALTER SYSTEM SET backup_include_program = true");
            await Poll.UntilAsync(
                () => File.Exists(Path.Combine(original.Directory, "program.tar.gz")), pauseMs: 20, detail: () => original.LogTail());
            await RsyncAsync(original.Directory, copy);
        }

        string program = Directory.CreateDirectory(directory.Sub("program")).FullName;
        string sum = "find . -type f -printf '%P\\n' | LC_ALL=C sort | xargs -d '\\n' sha256sum | sha256sum";
        string hash = (await Peer.RunAsync("/bin/sh", ["-c", $"cd '{program}' && tar xzf '{copy}/program.tar.gz' && {sum}"])).Output[..64];
        Assert.Contains($"sha256: {hash}", await File.ReadAllLinesAsync(Path.Combine(copy, "program.txt")));
        await Peer.PicodataAsync(0, "restore", "--path", copy, "--instance-dir", directory.Sub("restored"));
        string[] archived = Directory.GetFiles(archive, "*", SearchOption.AllDirectories);

        foreach (string name in new[] { "copy", "restored" })
        {
            using InstanceProcess started = InstanceProcess.Planned(directory.Sub(name), []);
            started.Server = Path.Combine(program, "picodata");
            await started.StartAgainAsync();
            await started.ScalarAsync("CALL p()");
            await started.ScalarAsync("BACKUP");
            await started.ScalarAsync("ALTER SYSTEM SET backup_include_program = false");
            await Poll.UntilAsync(
                () => !File.Exists(Path.Combine(started.Directory, "program.tar.gz")), pauseMs: 20, detail: () => started.LogTail());
        }

        Assert.Equal(archived, Directory.GetFiles(archive, "*", SearchOption.AllDirectories));
        Assert.False(Directory.Exists(shelf));
    }

    [Fact]
    [Trait("peer", "rsync")]
    public async Task Rsync_ends_with_0_during_checkpoints()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync("CREATE TABLE t AS SELECT g AS id, md5(g::text) AS v FROM generate_series(1, 100000) AS x(g)");
        Task checkpoints = Task.Run(async () =>
        {
            for (int round = 0; round < 12; round++)
            {
                await instance.ScalarAsync($"UPDATE t SET v = 'changed' WHERE id = {round + 1}");
                await instance.ScalarAsync("CHECKPOINT");
            }
        });
        do
        {
            await RsyncAsync(instance.Directory, directory.Sub("copy"));
            Assert.Empty(Directory.GetFiles(directory.Sub("copy"), "*.snap.inprogress"));
        }
        while (!checkpoints.IsCompleted);
        await checkpoints;
    }

    [Fact]
    public async Task Backup_show_and_restore_name_unlogged_tables_and_the_cookie()
    {
        string home = Directory.CreateDirectory(directory.Sub("i1")).FullName;
        await File.WriteAllTextAsync(Path.Combine(home, ".picodata-cookie"), "s3cret");
        using InstanceProcess instance = await InstanceProcess.StartAsync(home);
        await instance.ScalarAsync("CREATE UNLOGGED TABLE imported (id int PRIMARY KEY)");
        await using Npgsql.NpgsqlConnection session = await instance.OpenAsync();
        await using var temporary = new Npgsql.NpgsqlCommand("CREATE TEMPORARY TABLE scratch (id int)", session);
        await temporary.ExecuteNonQueryAsync();

        string made = await Peer.PicodataAsync(0, "backup", "create", instance.AdminSocket);
        string backup = Path.Combine(home, "backup", made.Split('\n')[0]);
        string shown = await Peer.PicodataAsync(0, "backup", "show", backup);
        string restored = await Peer.PicodataAsync(0, "restore", "--path", backup, "--instance-dir", directory.Sub("new"));
        Assert.All([made, shown, restored], said =>
        {
            Assert.Contains("UNLOGGED tables, which a restore leaves empty: imported\n", said, StringComparison.Ordinal);
            Assert.Contains(".picodata-cookie", said, StringComparison.Ordinal);
        });
    }

    private static async Task RsyncAsync(string from, string to)
    {
        (int exitCode, _, string errors) = await Peer.RunAsync(Peer.Require("rsync"), ["-r", from + "/", to]);
        Assert.True(exitCode == 0, errors);
    }
}
