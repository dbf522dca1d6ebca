using System.Diagnostics;
using System.Text.Json;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The audit log of real processes.</summary>
public sealed class AuditTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task All_instances_tell_what_a_user_has_changed_and_files_can_be_rotated()
    {
        string first = directory.Sub("i1.audit"), second = directory.Sub("i2.audit"), shelf = directory.Sub("shelf");
        using InstanceProcess i1 = await InstanceProcess.StartAsync(directory.Sub("i1"), "--audit", first, "--init-replication-factor", "2", "--backup-dir", shelf);
        using InstanceProcess i2 = await InstanceProcess.StartAsync(directory.Sub("i2"), "--audit", $"pipe: cat >> {second}", "--peer", i1.IprotoAddress, "--backup-dir", shelf);
        await i1.ScalarAsync("CREATE USER alice WITH PASSWORD 'T0psecret!'; GRANT CREATE TABLE TO alice");
        await using (var alice = new NpgsqlConnection(i2.ConnectionString.Replace("Username=admin;Password=T0psecret", "Username=alice;Password=T0psecret!", StringComparison.Ordinal)))
        {
            await alice.OpenAsync();
            await using var create = new NpgsqlCommand("CREATE TABLE t (id INT PRIMARY KEY)", alice);
            await create.ExecuteNonQueryAsync();
        }

        foreach (string file in new[] { first, second })
        {
            JsonElement created = await UntilAsync(file, "create_table");
            Assert.Equal(("alice", "t"), (Text(created, "initiator"), Text(created, "name")));
            JsonElement[] events = Read(file);
            Assert.Equal(["init_audit", "local_startup"], events.Take(2).Select(what => Text(what, "title")));
            Assert.Equal(Enumerable.Range(1, events.Length).Select(number => $"{(file == first ? 1 : 2)}.1.{number}"), events.Select(what => Text(what, "id")));
            Assert.DoesNotContain(events, what => what.TryGetProperty("uncertain", out _));
        }

        Assert.Equal(["i1", "i2"], Read(first).Where(what => Text(what, "title") == "join_instance").Select(what => Text(what, "instance_name") == "default_1_1" ? "i1" : "i2"));

        File.Move(first, first + ".1");
        await i1.HangUpAsync();
        await UntilExistsAsync(first, i1);

        string backup = Path.Combine(shelf, (string)(await i1.ScalarAsync("BACKUP"))!);
        Assert.Equal(backup, Path.Combine(shelf, Text(await UntilAsync(first, "backup_finished"), "backup")));
        Assert.Equal(0, await i1.StopAsync());
        Assert.Contains(Read(first), what => Text(what, "title") == "local_shutdown");

        await using (FileStream damage = File.OpenWrite(Directory.GetFiles(backup, "*.snap").Single()))
        {
            damage.Position = damage.Length / 2;
            damage.Write("damage"u8);
        }

        using (Process verify = Process.Start(new ProcessStartInfo(InstanceProcess.Program, ["backup", "verify", backup, "--audit", first]) { RedirectStandardOutput = true })!)
        {
            await verify.WaitForExitAsync();
            Assert.Equal(1, verify.ExitCode);
        }

        Assert.Equal(["backup_verify_started", "backup_verify_failed"], Read(first)[^2..].Select(what => Text(what, "title")));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Under_nohup_files_can_be_rotated_and_commands_outlive_the_terminal_too()
    {
        string log = directory.Sub("i.words"), audit = directory.Sub("i.audit");
        using var instance = InstanceProcess.Planned(directory.Sub("i"), ["-c", $"instance.log.destination=file:{log}", "--audit", $"pipe: kill -HUP $$; cat >> {audit}"], ignoresHangups: true);
        await instance.StartAgainAsync();
        File.Move(log, log + ".1");
        await instance.HangUpAsync();
        await UntilExistsAsync(log, instance);
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY)");
        await UntilAsync(audit, "create_table");
        Assert.Equal(0, await instance.StopAsync());
        Assert.NotEmpty(await File.ReadAllTextAsync(log));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task The_commands_of_the_page_check_a_log_across_a_rotation_and_a_restart()
    {
        Queue<string> commands = ManualPage.Read("docs/operate/audit.md").Under("Finding tampering");
        string log = directory.Sub("audit.log"), key = directory.Sub("audit.key");
        Assert.Equal(0, (await RunAsync(commands.Dequeue())).ExitCode);
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--audit", log, "--audit-key-file", key);
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY)");
        await UntilAsync(log, "create_table");
        Assert.Equal(0, await instance.StopAsync());
        Assert.Equal("signal SIGTERM", Text(await UntilAsync(log, "local_shutdown"), "reason"));
        await RunAsync($"gzip -c {log} > {log}.2.gz; rm {log}");
        await instance.StartAgainAsync();
        await UntilAsync(log, "connect_local_db");
        File.Move(log, log + ".1");
        await instance.HangUpAsync();
        await UntilExistsAsync(log, instance);
        Assert.Equal(0, await instance.StopAsync());

        string verify = Assert.Single(commands);
        (int exitCode, string output) = await RunAsync(verify);
        Assert.True(exitCode == 0 && output.Contains("chains: 1"), output);
        (exitCode, output) = await RunAsync(verify.Replace(" audit.log.1", ""));
        Assert.True(exitCode == 1 && output.Contains("audit.log:1: the line before it is missing"), output);
        (exitCode, output) = await RunAsync($"sed -i '$d' {log}; {verify}");
        Assert.True(exitCode == 1 && output.Contains("the log was cut short"), output);
    }

    private async Task<(int ExitCode, string Output)> RunAsync(string command)
    {
        string script = command.Replace("/etc/picodata/", "").Replace("/var/lib/picodata", "i1")
            .Replace("picodata audit", $"{InstanceProcess.Program} audit");
        using Process shell = Process.Start(
            new ProcessStartInfo("sh", ["-c", $"exec 2>&1; {script}"])
            {
                RedirectStandardOutput = true,
                WorkingDirectory = directory.Sub(""),
            })!;
        string output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        return (shell.ExitCode, output);
    }

    private static async Task UntilExistsAsync(string file, InstanceProcess instance)
    {
        await Poll.UntilAsync(() => File.Exists(file), $"{file} is opened again", detail: () => instance.LogTail());
    }

    private static async Task<JsonElement> UntilAsync(string file, string title)
    {
        JsonElement found = default;
        await Poll.UntilAsync(
            () => (found = Read(file).FirstOrDefault(what => Text(what, "title") == title)).ValueKind == JsonValueKind.Object,
            $"{title} is in {file}",
            pauseMs: 20,
            detail: () => File.ReadAllText(file));
        return found;
    }

    private static JsonElement[] Read(string file) => !File.Exists(file) ? []
        : [.. File.ReadAllText(file).Split('\n')[..^1].Select(line => JsonDocument.Parse(line).RootElement)];

    private static string Text(JsonElement what, string member) => what.GetProperty(member).GetString()!;
}
