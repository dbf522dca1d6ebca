using System.Diagnostics;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>What comes in between.</summary>
public enum Accident
{
    /// <summary>kill -9.</summary>
    Kill,

    /// <summary>The disk has no room left from some moment on.</summary>
    FullDisk,
}

/// <summary>
/// BACKUP and all kinds of restore are broken off at random moments (K1, K2, N2 of docs/internals/backup.md): what is there behind that is a whole backup or none, the old rows or the restored ones, a whole table or
/// none, and the next run goes on as if nothing had been. What losses of power do at each operation is in tests/Unit/Backup.
/// <c>PICODATA_ROUNDS</c> says how many moments of each kind of restore; of BACKUP there are three times as many.
/// </summary>
public sealed class BrokenOffTests(BrokenOffTests.Past past) : IClassFixture<BrokenOffTests.Past>, IDisposable
{
    private const int Rows = 40_000, Room = 1024;
    private const string Shown = "SELECT count(*) || ' ' || min(v) || ' ' || max(v) FROM ";

    private static readonly int Rounds = int.TryParse(Environment.GetEnvironmentVariable("PICODATA_ROUNDS"), out int told) ? told : Soak.Count(34);

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(Accident.Kill)]
    [InlineData(Accident.FullDisk, Traits = ["peer", "mount"])]
    [Trait("speed", "long")]
    public async Task A_backup_is_whole_or_none(Accident accident)
    {
        using SmallDisk? disk = accident == Accident.FullDisk ? await SmallDisk.MountAsync(directory.Sub("small"), Room) : null;
        string shelf = Path.Combine(disk?.Path ?? directory.Path, "shelf");
        using InstanceProcess instance = await StartAsync(directory.Sub("i1"));
        var chance = new Random(1);
        TimeSpan length = await TimeAsync(() => instance.ScalarAsync($"BACKUP TO '{shelf}'"));
        (int whole, int none) = (0, 0);
        for (int round = 1; round <= 3 * Rounds; round++)
        {
            await instance.ScalarAsync($"UPDATE accounts SET v = {round}");
            string[] before = Directory.GetDirectories(shelf);
            disk?.Leave(megabytes: 8);
            if (round == 1)
            {
                disk?.Fill();
            }

            Task<object?> backup = instance.ScalarAsync($"BACKUP TO '{shelf}' {(round % 2 == 0 ? "INCREMENTAL" : "")}");
            await Task.Delay(Moment(round, length, chance));
            disk?.Fill();
            if (disk is null)
            {
                instance.Kill();
            }

            Exception? failure = await Record.ExceptionAsync(() => backup);
            (whole, none) = failure is null ? (whole + 1, none) : (whole, none + 1);
            if (disk is null)
            {
                await instance.StartAgainAsync();
            }
            else
            {
                Assert.True(failure is null or PostgresException { SqlState: "53100" }, failure?.ToString());
                Assert.All(Directory.GetDirectories(shelf), RequireManifest);
                await disk.FreeAsync();
            }

            Assert.Equal($"{Rows} {round} {round}", await instance.ScalarAsync(Shown + "accounts"));

            // Names are compared, because a backup also removes the directory that a killed one has left.
            Assert.True(failure is not null || Directory.GetDirectories(shelf).Except(before).Any(), $"round {round} made no backup");
        }

        await instance.ScalarAsync($"BACKUP TO '{shelf}'");

        // A kill before the mark has its text leaves a directory without an owner, which is removed only after an hour.
        static bool HasOwner(string made) => new DirectoryInfo(made).GetFiles().Any(file => file is not { Name: "unfinished", Length: 0 });
        foreach (string made in Directory.GetDirectories(shelf).Where(made => disk is not null || HasOwner(made)))
        {
            RequireManifest(made);
            await Peer.PicodataAsync(0, "backup", "verify", made);
        }

        Report($"{accident}: {none} of {none + whole} backups were broken off");
        Assert.True(none > Soak.Count((none + whole) / 4, brief: 0), $"only {none} were broken off");
    }

    [Theory]
    [InlineData("full", Accident.Kill)]
    [InlineData("incremental", Accident.Kill)]
    [InlineData("moment", Accident.Kill)]
    [InlineData("full", Accident.FullDisk, Traits = ["peer", "mount"])]
    [InlineData("incremental", Accident.FullDisk, Traits = ["peer", "mount"])]
    [InlineData("moment", Accident.FullDisk, Traits = ["peer", "mount"])]
    [Trait("speed", "long")]
    public async Task A_directory_holds_the_old_rows_or_the_restored_ones(string kind, Accident accident)
    {
        // Filling a larger disk takes longer than the restore.
        using SmallDisk? disk = accident == Accident.FullDisk ? await SmallDisk.MountAsync(directory.Sub("small"), Room / 16) : null;
        string target = Path.Combine(disk?.Path ?? directory.Path, "i1");
        (string[] what, int v) = past.Of(kind);
        string[] command = ["restore", .. what, "--instance-dir", target, "--replace"];
        var chance = new Random(1);
        TimeSpan length = await TimeAsync(() => Peer.PicodataAsync(0, command));
        using InstanceProcess instance = InstanceProcess.Planned(target, []);
        string restored = $"{Rows} {v} {v}", old = restored;
        (int broken, int changed) = (0, 0);
        for (int round = 0; round < Rounds; round++)
        {
            await instance.StartAgainAsync();
            string found = (string)(await instance.ScalarAsync(Shown + "accounts"))!;
            Assert.True(found == old || found == restored, $"round {round}: {found}, which is neither {old} nor {restored}");
            changed += found == old ? 0 : 1;
            await instance.ScalarAsync($"UPDATE accounts SET v = {100 + round}");
            old = $"{Rows} {100 + round} {100 + round}";
            instance.Kill();
            Forget(target);
            (int exitCode, string output) = await BreakOffAsync(disk, Moment(round, length, chance), command);
            broken += exitCode == 0 ? 0 : 1;
            old = exitCode == 0 ? restored : old;
            Assert.True(exitCode is 0 or 1 or 137, $"exit code {exitCode}: {output}");
        }

        Forget(target);
        await Peer.PicodataAsync(0, command);
        Assert.Empty(Directory.EnumerateFileSystemEntries(target, "restore.*"));
        await instance.StartAgainAsync();
        Assert.Equal(restored, await instance.ScalarAsync(Shown + "accounts"));
        Report($"{kind}, {accident}: {broken} of {Rounds} restores were broken off, {changed} times the new rows were there");
        Assert.True(broken > Soak.Count(Rounds / 4, brief: 0), $"only {broken} were broken off");
    }

    /// <summary>The command is killed or the primary, in turn, or the disk of both is full.</summary>
    [Theory]
    [InlineData(Accident.Kill)]
    [InlineData(Accident.FullDisk, Traits = ["peer", "mount"])]
    [Trait("speed", "long")]
    public async Task A_table_comes_back_whole_or_not_at_all(Accident accident)
    {
        using SmallDisk? disk = accident == Accident.FullDisk ? await SmallDisk.MountAsync(directory.Sub("small"), Room) : null;
        string place = disk?.Path ?? directory.Path, temporary = Directory.CreateDirectory(Path.Combine(place, "tmp")).FullName;
        using InstanceProcess instance = await StartAsync(Path.Combine(place, "i1"));
        (string[] what, int v) = past.Of("moment");
        string[] command = ["restore", .. what, "--table", "accounts", "--as", "earlier", "--peer", instance.IprotoAddress];
        var chance = new Random(1);
        TimeSpan length = await TimeAsync(() => Peer.PicodataAsync(0, command));
        (int broken, int there) = (0, 0);
        for (int round = 0; round < Rounds; round++)
        {
            await instance.ScalarAsync("DROP TABLE IF EXISTS earlier");
            bool killsPrimary = disk is null && round % 2 == 0;
            (int exitCode, string output) = await BreakOffAsync(disk, Moment(round, length, chance), command, temporary, killsPrimary ? instance : null);
            Assert.True(exitCode is 0 or 1 or 137, $"exit code {exitCode}: {output}");
            broken += exitCode == 0 ? 0 : 1;
            await UntilAloneAsync(instance);
            object? found = await instance.ScalarAsync("SELECT count(*) FROM pg_class WHERE relname = 'earlier'");
            there += found is 1L ? 1 : 0;
            Assert.True(found is 1L || exitCode != 0, output);
            if (found is 1L)
            {
                Assert.Equal($"{Rows} {v} {v}", await instance.ScalarAsync(Shown + "earlier"));
            }

            Assert.Equal($"{Rows} 0 0", await instance.ScalarAsync(Shown + "accounts"));
        }

        await instance.ScalarAsync("DROP TABLE IF EXISTS earlier");
        (int last, string told) = await BreakOffAsync(null, null, command, temporary);
        Assert.True(last == 0, told);
        await Poll.UntilAsync(
            async () => await instance.ScalarAsync("SELECT count(*) FROM pg_class WHERE relname LIKE 'restoring%'") is 0L,
            "the staged tables are dropped");
        Assert.Empty(Directory.EnumerateFileSystemEntries(temporary, "picodata-*")); // others are the runtime's
        Report($"{accident}: {broken} of {Rounds} restores were broken off, {there} times the table was there");
        Assert.True(broken > Soak.Count(Rounds / 4, brief: 0), $"only {broken} were broken off");
    }

    /// <summary>The first rounds break off at once, so that even a brief run interrupts something.</summary>
    private static TimeSpan Moment(int round, TimeSpan length, Random chance) => round <= 1 ? TimeSpan.Zero : length * chance.NextDouble();

    /// <summary>Runs a command, and breaks it off behind a time: by the full disk, or the death of the instance that it works with, or its own.</summary>
    private static async Task<(int ExitCode, string Output)> BreakOffAsync(SmallDisk? disk, TimeSpan? after, string[] command, string? temporary = null, InstanceProcess? victim = null)
    {
        var start = new ProcessStartInfo(InstanceProcess.Program, command) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["TMPDIR"] = temporary ?? Path.GetTempPath();
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(), errors = process.StandardError.ReadToEndAsync();
        if (after is { } moment)
        {
            await Task.Delay(moment);
            if (disk is not null)
            {
                disk.Fill();
            }
            else if (victim is not null)
            {
                victim.Kill();
                await victim.StartAgainAsync();
            }
            else
            {
                process.Kill();
            }
        }

        await process.WaitForExitAsync();
        if (disk is not null)
        {
            await disk.FreeAsync();
        }

        return (process.ExitCode, await output + await errors);
    }

    /// <summary>What a killed command has begun ends, too.</summary>
    private static async Task UntilAloneAsync(InstanceProcess instance)
    {
        await Poll.UntilAsync(
            async () => await instance.ScalarAsync("SELECT count(*) FROM pg_stat_activity WHERE pid <> pg_backend_pid()") is 0L,
            "the sessions of the killed command end",
            pauseMs: 5);
    }

    private static async Task<InstanceProcess> StartAsync(string directory, params string[] arguments)
    {
        InstanceProcess instance = await InstanceProcess.StartAsync(directory, arguments);
        await instance.ScalarAsync($"CREATE TABLE accounts (id INT PRIMARY KEY, v INT, filler TEXT); INSERT INTO accounts SELECT i, 0, md5(i::text) FROM generate_series(1, {Rows}) AS g(i)");
        return instance;
    }

    /// <summary>As the administrator does who does not need the old data any more.</summary>
    private static void Forget(string target)
    {
        if (Directory.Exists(Path.Combine(target, "before-restore")))
        {
            Directory.Delete(Path.Combine(target, "before-restore"), recursive: true);
        }
    }

    private static async Task<TimeSpan> TimeAsync(Func<Task> run)
    {
        var watch = Stopwatch.StartNew();
        await run();
        return watch.Elapsed;
    }

    private static void RequireManifest(string backup) => Assert.True(File.Exists(Path.Combine(backup, "manifest.json")), $"{backup} is no backup, and was not removed");

    private static void Report(string text) => TestContext.Current.TestOutputHelper?.WriteLine(text);

    /// <summary>Backups and an archive of one table, in which all rows have the same number at each moment.</summary>
    public sealed class Past : IAsyncLifetime
    {
        private readonly TempDirectory directory = new();
        private string full = "", incremental = "";

        /// <summary>What to say to <c>picodata restore</c>, and the number that comes back.</summary>
        public (string[] Arguments, int Number) Of(string kind) => kind switch
        {
            "full" => (["--path", full], 1),
            "incremental" => (["--path", incremental], 2),
            _ => (["--path", directory.Sub("shelf"), "--archive", directory.Sub("archive"), "--to-name", "good"], 3),
        };

        public async ValueTask InitializeAsync()
        {
            string shelf = directory.Sub("shelf");
            using InstanceProcess instance = await StartAsync(directory.Sub("i1"), "--backup-dir", shelf, "--archive-dir", directory.Sub("archive"));
            await instance.ScalarAsync("UPDATE accounts SET v = 1");
            full = Path.Combine(shelf, (string)(await instance.ScalarAsync("BACKUP"))!);
            await instance.ScalarAsync("UPDATE accounts SET v = 2");
            incremental = Path.Combine(shelf, (string)(await instance.ScalarAsync("BACKUP INCREMENTAL"))!);
            await instance.ScalarAsync("UPDATE accounts SET v = 3");
            await instance.ScalarAsync("SELECT pico_create_restore_point('good')");
            await instance.ScalarAsync("UPDATE accounts SET v = 4");
            Assert.Equal(0, await instance.StopAsync());
        }

        public ValueTask DisposeAsync()
        {
            directory.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
