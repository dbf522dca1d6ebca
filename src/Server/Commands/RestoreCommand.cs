using System.CommandLine;
using System.Globalization;
using Picodata.Backup;
using Picodata.Core;
using static Picodata.Server.RestoreOptions;

namespace Picodata.Server;

/// <summary>
/// <c>picodata restore --path BACKUP</c>: lays a backup down as one instance's directory, which begins a cluster of its own at its next start. With <c>--archive</c>, any moment behind it. With
/// <c>--rows</c>, <c>--table</c>, <c>--schema</c> or <c>--database</c> it passes on to the commands that restore into a running cluster.
/// </summary>
internal static class RestoreCommand
{
    /// <summary>Exit code of a restore that was asked to do with less than all, and had to. 0 is a whole one, 1 none.</summary>
    public const int Incomplete = 3;

    /// <summary>For who has not said that less than all will do.</summary>
    public const string AskForLess = "Supply the missing files, or add --incomplete to restore what is available, with exit code 3";

    public static Command Create()
    {
        var command = new Command("restore", "Restore a backup, or a point in time after it, into an instance's directory to start a new cluster; or restore tables, schemas or a database into a running cluster");
        foreach (Option option in All)
        {
            command.Options.Add(option);
        }

        command.Options.Add(ClusterOption.One);
        BackupKeyOptions.AddTo(command);
        BucketOptions.AddTo(command);
        AuditOption.AddTo(command);
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", 20);
        command.SetAction((parsed, cancel) =>
        {
            if (parsed.GetValue(Source) is null && !parsed.GetValue(Undo))
            {
                throw new ConfigException("specify the backup: --path BACKUP");
            }

            var outcome = new List<(string, string)>();
            Func<Task<int>> run = parsed.GetValue(Rows) ? () => RestoreRowsCommand.RunAsync(parsed, peer, cancel)
                : FirstGiven(parsed, OfObjects) is null ? () => RunAsync(parsed, outcome, cancel)
                : () => RestoreObjectsCommand.RunAsync(parsed, peer, cancel);
            return parsed.GetValue(Plan) ? run() : AuditOption.RunAsync(parsed, "restore", About(parsed), run, parsed.GetValue(ConfigFile), outcome);
        });
        return command;
    }

    /// <summary>What the audit log tells of a restore: all that was said of where from, to which moment, and where to.</summary>
    private static (string Name, string Value)[] About(ParseResult parsed) =>
    [
        .. All.Prepend(ClusterOption.One)
            .Select(option => parsed.GetResult(option)).OfType<System.CommandLine.Parsing.OptionResult>().Where(said => !said.Implicit)
            .Select(said => (said.Option.Name.TrimStart('-').Replace('-', '_'), string.Join(", ", said.Tokens.Select(token => token.Value)))),
    ];

    /// <param name="outcome">Gets what the audit log tells of it.</param>
    private static async Task<int> RunAsync(ParseResult parsed, List<(string, string)> outcome, CancellationToken cancel)
    {
        using var stop = new StopSignal(cancel);
        InstanceConfig? config = parsed.GetValue(ConfigFile) is { } configured ? new ConfigLoader().Load(new Dictionary<string, string>(), configured, [], Environment.GetEnvironmentVariable, Environment.CurrentDirectory) : null;
        string directory = parsed.GetValue(InstanceDir) is { } said ? Path.GetFullPath(said) : config?.InstanceDir ?? throw new ConfigException("specify the target directory: --instance-dir DIR, or --config FILE that names it");
        FileRights.FollowGroupOf(directory);
        if (parsed.GetValue(Undo))
        {
            RestorePlace.Undo(new RealFileSystem(), directory, InstanceFiles.Identity);
            Console.Out.WriteLine($"{directory} is back to its state before the last restore; the restored data are kept in {RestorePlace.Kept} inside it");
            return 0;
        }

        string[] archives = [.. (parsed.GetValue(Archive) ?? []).Select(BackupPath.Full)];
        IFileSystem files = BucketOptions.Files(parsed, stop.Token);
        var wish = new RestoreWish(BackupPath.Full(parsed.GetValue(Source)!), archives, Moment(parsed, archives.Length > 0), BackupKeyOptions.Read(parsed))
        {
            Joins = parsed.GetValue(Join) ? true : parsed.GetValue(First) ? false : null,
            LeavesRows = parsed.GetValue(RowsLater),
            Directories = [.. (parsed.GetValue(WithDirectory) ?? []).Select(Path.GetFullPath)],
            Cluster = parsed.GetValue(ClusterOption.One),
            AcceptsLess = parsed.GetValue(Less),
            Self = config is null ? null : (config.ClusterName, ConfiguredMember.Of(config)),
        };
        if (wish.Directories.Count > 0 && FirstGiven(parsed, [.. OfMoments, Plan, RowsLater, Join]) is { } other)
        {
            throw new ConfigException(
                $"--with-directory takes the newest rows that are left, and cannot be used with {other.Name}. "
                + "Without --incomplete it shows what it would restore");
        }

        if (wish.LeavesRows && (wish.Moment is not null || parsed.GetValue(Plan) || BackupSource.KindOf(files, wish.Source) == BackupSourceKind.Copy))
        {
            throw new ConfigException("--rows-later needs a full backup: it cannot be used with --plan, an archive, a point in time or a copy of a directory");
        }

        if (parsed.GetValue(Plan) && BackupSource.KindOf(files, wish.Source) == BackupSourceKind.Copy)
        {
            throw new ConfigException($"{wish.Source} is a copy of an instance's directory: --plan is not available, because its contents are known only after recovery");
        }

        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        var restore = new DirectoryRestore(files, wish, directory, progress.Report, stop.Token);
        try
        {
            if (parsed.GetValue(Plan))
            {
                return TellPlan(files, restore.Find(verifies: false), wish.Keys, Room(directory), progress, stop.Token);
            }

            DirectoryOutcome done = await restore.RunAsync(parsed.GetValue(Replace));
            progress.Dispose();
            TellRemarks(done.Remarks);
            outcome.AddRange(done.Facts);
            outcome.AddRange(done.LeftOut.Select(finding => ("left_out", finding)));
            string start = $"picodata run {(parsed.GetValue(ConfigFile) is { } file ? $"--config {file}" : $"--instance-dir {directory}")}";
            Console.Out.WriteLine(done.Text + "\n" + (done.Joins ? $"Start that instance first, then this one: {start}" : $"To start a new cluster with it: {start}\nFurther instances join it from empty directories, with --peer"));
            if (done.IsKept)
            {
                Console.Out.WriteLine($"The previous contents are kept in {Path.Combine(directory, RestorePlace.Kept)}; to bring them back: picodata restore --undo --instance-dir {directory}");
            }

            return TellLeftOut(done.LeftOut);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            progress.Dispose();
            throw new InterruptedException($"{directory} is either unchanged or fully restored: run the command again");
        }
    }

    /// <summary>Says what it will do; gives the exit code that the restore itself would have with --incomplete.</summary>
    private static int TellPlan(IFileSystem files, PointInTime point, BackupKeys keys, string target, RecoveryProgress progress, CancellationToken stop)
    {
        string text = new RestorePlan(files, point, keys, target, null).Text(stop);
        progress.Dispose();
        Console.Out.WriteLine(text);
        return point.LeftOut.Count == 0 ? 0 : Incomplete;
    }

    /// <summary>A directory that may not be there yet, and the room in it.</summary>
    private static string Room(string directory)
    {
        string there = directory;
        while (!Directory.Exists(there))
        {
            there = Path.GetDirectoryName(there)!;
        }

        return $"{directory}, where {new RealFileSystem().AvailableBytes(there) >> 20} MiB are free";
    }

    public static void TellRemarks(IEnumerable<string> remarks)
    {
        foreach (string remark in remarks)
        {
            Console.Error.WriteLine($"picodata: warning: {remark}");
        }
    }

    /// <summary>Gives the exit code.</summary>
    public static int TellLeftOut(IReadOnlyList<string> leftOut)
    {
        foreach (string finding in leftOut)
        {
            Console.Error.WriteLine($"picodata: LEFT OUT: {finding}");
        }

        return leftOut.Count == 0 ? 0 : Incomplete;
    }
}
