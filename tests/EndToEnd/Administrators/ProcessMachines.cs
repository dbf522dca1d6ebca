using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Picodata.Harness.Administrators;
using Picodata.Peers;

namespace Picodata.EndToEnd.Administrators;

/// <summary>The machines of an administrator as they are: the built program in processes of its own, and the tools that people copy with.</summary>
internal sealed partial class ProcessMachines(int replicationFactor) : IMachines
{
    private static readonly TimeSpan SettlePatience = TimeSpan.FromSeconds(25), InSyncPatience = TimeSpan.FromSeconds(30);

    /// <summary>Longer than an instance waits for the order to follow a cluster that has begun anew.</summary>
    private static readonly TimeSpan OrderPatience = TimeSpan.FromSeconds(150);

    private readonly TempDirectory place = new();
    private readonly Dictionary<string, InstanceProcess> instances = [];

    /// <summary>They did not serve at the last look, so the next one need not be patient.</summary>
    private readonly HashSet<string> waiting = [];

    /// <summary>Lines of their logs when they were started last.</summary>
    private readonly Dictionary<string, int> read = [];

    /// <summary>An instance that does not serve so long after its start counts as waiting for others.</summary>
    public TimeSpan StartPatience { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The same for an instance that has served before.</summary>
    public TimeSpan LookPatience { get; init; } = TimeSpan.FromSeconds(4);

    public Task<Answer> RunAsync(string directory, params string[] orders) =>
        LaunchAsync(directory, [.. orders.Contains("--peer") ? [] : Arguments(directory), .. orders]);

    public Task<Answer> RunAloneAsync(string directory) => LaunchAsync(directory, []);

    public Task<Answer> LookAsync(string directory) => UntilServingAsync(directory, waiting.Contains(directory) ? TimeSpan.Zero : LookPatience);

    public async Task SettleAsync()
    {
        var watch = Stopwatch.StartNew();
        foreach (string directory in instances.Keys.Where(directory => !instances[directory].HasExited))
        {
            await UntilServingAsync(directory, SettlePatience - watch.Elapsed);
        }
    }

    public string AddressOf(string directory) => Of(directory).IprotoAddress;

    public string DirectoryAt(string address) => instances.First(pair => pair.Value.IprotoAddress == address).Key;

    public Task StopAsync(string directory) => instances[directory].StopAsync();

    public Task KillAsync(string directory)
    {
        instances[directory].Kill();
        return Task.CompletedTask;
    }

    public async Task<int> WriteAsync(string directory, int firstRow, int count)
    {
        int done = 0;
        try
        {
            await using NpgsqlConnection connection = await instances[directory].OpenAsync();
            await ExecuteAsync(connection, "CREATE TABLE IF NOT EXISTS rows (id INT PRIMARY KEY)");
            for (; done < count; done++)
            {
                await ExecuteAsync(connection, string.Create(CultureInfo.InvariantCulture, $"INSERT INTO rows VALUES ({firstRow + done})"));
            }

            await UntilNoneAsync(connection, "SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending'");
        }
        catch (Exception refused) when (refused is NpgsqlException or TimeoutException)
        {
            // the rest is unknown
        }

        return done;
    }

    public async Task CheckpointAsync(string directory)
    {
        await using NpgsqlConnection connection = await instances[directory].OpenAsync();
        await ExecuteAsync(connection, "CHECKPOINT");
    }

    public async Task<Answer> BackUpAsync(string directory)
    {
        try
        {
            // a cluster that has just begun may be making its first one
            object? made = await Poll.RetryAsync(
                () => instances[directory].ScalarAsync("BACKUP"), error => error is PostgresException, StartPatience.TotalSeconds, pauseMs: 300);
            return new Answer(Outcome.Done, Assert(made));
        }
        catch (PostgresException refused)
        {
            return new Answer(Outcome.Refused, refused.Message);
        }
    }

    public async Task<Answer> RestoreAsync(string backup, string directory, ArchiveChoice archive, IReadOnlyList<string> orders)
    {
        string[] logs = archive == ArchiveChoice.None ? [] : ["--archive", Directory.CreateDirectory(place.Sub(archive == ArchiveChoice.Mounted ? "archive" : "unmounted")).FullName];
        (int exitCode, string output, string errors) = await Peer.RunAsync(
            InstanceProcess.Program,
            ["restore", "--path", Path.Combine(place.Sub("backup"), backup), "--instance-dir", place.Sub(directory), .. logs, .. orders]);
        return new Answer(exitCode == 0 || (exitCode == 3 && orders.Contains("--incomplete")) ? Outcome.Done : Outcome.Refused, output + errors);
    }

    /// <summary>Asks again when the primary changes meanwhile, as it does on a busy machine.</summary>
    public async Task<Content?> ReadAsync(string directory)
    {
        for (var watch = Stopwatch.StartNew(); ;)
        {
            try
            {
                return await ReadOnceAsync(instances[directory]);
            }
            catch (NpgsqlException failed) when (watch.Elapsed < InSyncPatience && failed.SqlState is null or "40001" or "40003" or "57P01" or "57P03")
            {
                if ((await UntilServingAsync(directory, StartPatience)).Outcome == Outcome.Waits)
                {
                    return null;
                }
            }
        }
    }

    private static async Task<Content> ReadOnceAsync(InstanceProcess instance)
    {
        string uuid = Assert(await instance.ScalarAsync("SELECT CAST(value AS TEXT) FROM _pico_property WHERE key = 'cluster_uuid'"));
        string home = Assert(await instance.ScalarAsync(
            $"SELECT count(*) FROM _pico_instance i JOIN _pico_peer_address a ON a.raft_id = i.raft_id WHERE a.address = '{instance.IprotoAddress}' AND i.replicaset_name = '{ClusterProcesses.DataReplicaset}'"));
        var rows = new HashSet<int>();
        if (Convert.ToInt64(await instance.ScalarAsync("SELECT count(*) FROM _pico_table WHERE name = 'rows'"), CultureInfo.InvariantCulture) > 0)
        {
            await using NpgsqlConnection connection = await instance.OpenAsync();
            await using var command = new NpgsqlCommand("SELECT id FROM rows", connection);
            await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
            while (await reader.ReadAsync())
            {
                rows.Add((int)reader.GetInt64(0));
            }
        }

        return new Content(Guid.Parse(uuid.Trim('"')), home != "0", rows);
    }

    public async Task CopyAsync(string from, string to, CopyTool tool, Func<Task> meanwhile)
    {
        (string source, string target) = (place.Sub(from), place.Sub(to));
        Directory.CreateDirectory(target);
        Task<(int ExitCode, string Output, string Errors)> copying = tool switch
        {
            CopyTool.Cp => Peer.RunAsync(Peer.Require("cp"), ["-r", source + "/.", target]),
            CopyTool.Rsync => Peer.RunAsync(Peer.Require("rsync"), ["-r", source + "/", target]),
            CopyTool.RsyncDelete => Peer.RunAsync(Peer.Require("rsync"), ["-a", "--delete", source + "/", target]),
            CopyTool.Tar => Peer.RunAsync("/bin/sh", ["-c", $"tar -C '{source}' --warning=no-file-changed -cf - . | tar -C '{target}' -xf -"]),
            _ => Peer.RunAsync(Peer.Require("rsync"), ["-r", "--bwlimit=100K", source + "/", target]),
        };
        while (!copying.IsCompleted)
        {
            await meanwhile();
            await Task.WhenAny(copying, Task.Delay(50));
        }

        // 1: cp met a socket or a vanished file, tar a growing one; 23 and 24: rsync met such files
        if ((await copying) is var (exitCode, _, errors) && exitCode is not (0 or 1 or 2 or 23 or 24))
        {
            throw new InvalidOperationException($"{tool} ended with {exitCode}: {errors}");
        }
    }

    public Task RemoveAsync(string directory)
    {
        Directory.Delete(place.Sub(directory), recursive: true);
        return Task.CompletedTask;
    }

    public Task DeleteLogsAsync(string directory, LogChoice which)
    {
        string[] logs = [.. Directory.GetFiles(place.Sub(directory), "*.xlog").Order(StringComparer.Ordinal)];
        foreach (string log in which switch { LogChoice.Oldest => logs.Take(1), LogChoice.Newest => logs.TakeLast(1), _ => logs })
        {
            File.Delete(log);
        }

        return Task.CompletedTask;
    }

    public Task MoveAsideAsync(string directory, IReadOnlyList<string> files)
    {
        string aside = Path.Combine(place.Sub(directory), "other-history");
        Directory.CreateDirectory(aside);
        foreach (string file in files)
        {
            File.Move(Path.Combine(place.Sub(directory), file), Path.Combine(aside, file), overwrite: true);
        }

        return Task.CompletedTask;
    }

    public async Task<Answer> RecoverAsync(string directory)
    {
        string[] at = ["--peer", instances[directory].IprotoAddress];
        (_, string plan, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["recover", "--plan", .. at]);
        if (!Execute().IsMatch(plan))
        {
            return new Answer(Outcome.Refused, plan + errors);
        }

        (int exitCode, string output, errors) = await Peer.RunAsync(InstanceProcess.Program, ["recover", "--execute", Execute().Match(plan).Groups[1].Value, .. at]);
        await SettleAsync();
        return new Answer(exitCode == 0 ? Outcome.Done : Outcome.Refused, output + errors);
    }

    public IEnumerable<string> LogTails() => instances.Select(
        pair => $"--- the log of {pair.Key} at {pair.Value.IprotoAddress}\n{string.Join('\n', pair.Value.LogLines().TakeLast(60))}");

    public ValueTask DisposeAsync()
    {
        foreach (InstanceProcess instance in instances.Values)
        {
            instance.Dispose();
        }

        place.Dispose();
        return ValueTask.CompletedTask;
    }

    private static string Assert(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture) ?? throw new InvalidOperationException("a query without an answer");

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    [GeneratedRegex("--execute ([0-9a-f]{8})")]
    private static partial Regex Execute();

    private InstanceProcess Of(string directory) =>
        instances.TryGetValue(directory, out InstanceProcess? known) ? known : instances[directory] = InstanceProcess.Planned(place.Sub(directory), []);

    private string[] Arguments(string directory) =>
        directory == "i1" ? ["--init-replication-factor", $"{replicationFactor}"]
        : directory.StartsWith('i') ? ["--peer", Of("i1").IprotoAddress]
        : [];

    private Task<Answer> LaunchAsync(string directory, string[] options)
    {
        InstanceProcess instance = Of(directory);
        instance.Reconfigure(["--backup-dir", place.Sub("backup"), "--archive-dir", place.Sub("archive"), .. options]);
        read[directory] = instance.LogLines().Count;
        instance.Launch();
        return UntilServingAsync(directory, StartPatience);
    }

    private async Task<Answer> UntilServingAsync(string directory, TimeSpan patience)
    {
        InstanceProcess instance = instances[directory];
        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(100))
        {
            if (instance.HasExited)
            {
                return new Answer(Outcome.Refused, Said(directory));
            }

            try
            {
                await instance.ScalarAsync("SELECT count(*) FROM _pico_table");
                await UntilInSyncAsync(instance);
                waiting.Remove(directory);
                return new Answer(Outcome.Done);
            }
            catch (Exception notYet) when (notYet is NpgsqlException or System.Net.Sockets.SocketException or TimeoutException)
            {
                // who waits for an order ends by itself without one
                if (watch.Elapsed > patience && (watch.Elapsed > OrderPatience || !instance.LogLines().Skip(read[directory]).Any(line => line.EndsWith("for `picodata recover` to add it", StringComparison.Ordinal))))
                {
                    waiting.Add(directory);
                    return new Answer(Outcome.Waits, Said(directory));
                }
            }
        }
    }

    /// <summary>Only whoever is in sync must have what is acknowledged from now on.</summary>
    private static async Task UntilInSyncAsync(InstanceProcess instance)
    {
        const string Behind = """
            SELECT count(*) FROM _pico_instance i JOIN _pico_reign r ON r.replicaset_name = i.replicaset_name
            WHERE CAST(i.current_state AS TEXT) LIKE '%Online%' AND NOT CAST(r.in_sync AS TEXT) LIKE '%' || i.name || '%'
            """;
        await using NpgsqlConnection connection = await instance.OpenAsync();
        await UntilNoneAsync(connection, Behind);
    }

    private static async Task UntilNoneAsync(NpgsqlConnection connection, string count)
    {
        await using var command = new NpgsqlCommand(count, connection);
        await Poll.TryUntilAsync(async () => await command.ExecuteScalarAsync() is 0L, InSyncPatience.TotalSeconds, pauseMs: 100);
    }

    /// <summary>What the instance has said since it was started last, apart from how it goes on.</summary>
    private string Said(string directory) =>
        string.Join('\n', instances[directory].LogLines().Skip(read[directory]).Where(line => !line.Contains(" I> ", StringComparison.Ordinal)).TakeLast(15));
}
