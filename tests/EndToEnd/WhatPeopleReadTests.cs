using System.Diagnostics;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Whatever a person does wrong, or the machine, ends in a line that says what, and an exit code; never in a stack trace.</summary>
public sealed class WhatPeopleReadTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("--peer is empty", "status", "--peer", "")]
    [InlineData("127.0.0.1:2 cannot be reached", "status", "--peer", "127.0.0.1:2")]
    [InlineData("--timeout must be between", "status", "--timeout", "-1")]
    [InlineData("--timeout must be between", "status", "--timeout", "NaN")]
    [InlineData("'x' for option '--keep'", "backup", "prune", "{}", "--keep", "x")]
    [InlineData("manifest.json: it does not end with its own checksum", "backup", "cat", "{}/torn", "x")]
    [InlineData("unknown option '--instnce-dir'; did you mean '--instance-dir'?", "run", "--instnce-dir", "{}/new")]
    [InlineData("unknown command 'stauts'; did you mean 'status'?", "stauts")]
    [InlineData("a name cannot have control characters", "run", "--instance-dir", "{}/new", "--instance-name", "db1\nFORGED")]
    [InlineData("that is a directory; specify the socket in it", "admin", "{}/torn")]
    [InlineData("it does not exist", "admin", "{}/nothing.sock")]
    [InlineData("no process is listening on it", "admin", "{}/file")]
    [InlineData("no process is listening on it", "backup", "create", "{}/file")]
    [InlineData("cannot listen on 192.0.2.1:5555 (pg)", "run", "--instance-dir", "{}/new", "--pg-listen", "192.0.2.1:5555", "--iproto-listen", "127.0.0.1:0", "--http-listen", "127.0.0.1:0")]
    [InlineData("line 2", "run", "--config", "{}/bad.yaml")]
    public async Task A_mistake_is_answered_with_a_sentence(string expected, params string[] command)
    {
        Directory.CreateDirectory(directory.Sub("torn"));
        await File.WriteAllTextAsync(directory.Sub("torn/manifest.json"), "{");
        await File.WriteAllTextAsync(directory.Sub("file"), "x");
        await File.WriteAllTextAsync(directory.Sub("bad.yaml"), "a: [\n");
        string said = await Peer.PicodataAsync(1, [.. command.Select(word => word.Replace("{}", directory.Sub("."), StringComparison.Ordinal))]);
        Assert.Contains(expected, said, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", said, StringComparison.Ordinal);
        Assert.Empty(Directory.Exists(directory.Sub("new")) ? Directory.EnumerateFiles(directory.Sub("new"), "*.snap") : []);
    }

    [Fact]
    public async Task Too_few_files_are_told_before_the_runtime_stumbles()
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync("/bin/sh", ["-c", $"ulimit -n 64; exec {InstanceProcess.Program} run --instance-dir {directory.Sub("i1")}"]);
        Assert.Equal((1, ""), (exitCode, output));
        Assert.Contains("ulimit -n", Assert.Single(errors.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("peer", "prlimit")]
    public async Task A_server_that_has_run_out_of_files_goes_on_when_there_are_some()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await using NpgsqlConnection connection = await instance.OpenAsync();
        await using var backup = new NpgsqlCommand("BACKUP", connection);
        await LimitAsync("64:");
        Assert.Contains("Too many open files", (await Assert.ThrowsAsync<PostgresException>(() => backup.ExecuteScalarAsync())).MessageText, StringComparison.Ordinal);
        await LimitAsync("4096:");
        Assert.NotNull(await instance.ScalarAsync("BACKUP")); // by a new connection: the driver gives the other one up

        async Task LimitAsync(string files) => Assert.Equal(0, (await Peer.RunAsync(Peer.Require("prlimit"), ["--pid", instance.ProcessId.ToString(), $"--nofile={files}"])).ExitCode);
    }

    /// <summary>Copies and restores below other directories, and volumes of Kubernetes, have such paths.</summary>
    [Fact]
    public async Task A_directory_may_have_a_long_path()
    {
        string path = Path.Combine(directory.Sub(new string('x', 90)), new string('y', 90));
        Directory.CreateDirectory(path);
        using InstanceProcess instance = await InstanceProcess.StartAsync(path);
        (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["admin", instance.AdminSocket, "--tuples-only"], input: "SELECT 41 + 1;");
        Assert.Equal((0, "42", ""), (exitCode, output.Trim(), errors));
        Assert.Equal(0, await instance.StopAsync());
        Assert.False(File.Exists(instance.AdminSocket));
    }

    [Theory]
    [InlineData("INT", 130)]
    [InlineData("TERM", 143)]
    [Trait("speed", "slow")]
    public async Task An_interrupted_backup_leaves_a_word_and_nothing_else(string signal, int expected)
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memtx-memory", "512M");
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, v TEXT); INSERT INTO t SELECT i, md5(i::TEXT) FROM generate_series(1, 200000) AS g(i)");
        string made = Path.Combine(instance.Directory, "backup");
        (int ExitCode, string Errors) end = await InterruptAsync(instance, signal);
        for (int attempt = 1; end.ExitCode == 0 && attempt < 20; attempt++)
        {
            // it was there before the signal: that says nothing
            Directory.Delete(made, recursive: true);
            end = await InterruptAsync(instance, signal);
        }

        Assert.Equal((expected, "picodata: interrupted; the server cancelled the backup and removed its files"), end);
        Assert.Empty(Directory.EnumerateFileSystemEntries(made));
    }

    /// <summary>Sends a signal to the command as soon as the server makes the backup.</summary>
    private static async Task<(int ExitCode, string Errors)> InterruptAsync(InstanceProcess instance, string signal)
    {
        // tests that a shell runs in the background would pass on that SIGINT is ignored
        using Process command = Process.Start(new ProcessStartInfo("env", ["--default-signal=INT", InstanceProcess.Program, "backup", "create", instance.AdminSocket]) { RedirectStandardError = true, RedirectStandardOutput = true })!;
        while (!command.HasExited && await instance.ScalarAsync("SELECT count(*) FROM _pico_backup_progress") is 0L)
        {
            // some milliseconds
        }

        if (!command.HasExited)
        {
            using Process kill = Process.Start("/bin/sh", ["-c", $"kill -{signal} {command.Id}"]);
            await kill.WaitForExitAsync();
        }

        string said = await command.StandardError.ReadToEndAsync();
        await command.WaitForExitAsync();
        return (command.ExitCode, said.Trim());
    }
}
