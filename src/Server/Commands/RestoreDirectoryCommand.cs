using System.CommandLine;
using Picodata.Backup;
using Picodata.Core;
using static Picodata.Server.RestoreOptions;

namespace Picodata.Server;

/// <summary>
/// <c>picodata restore</c> into an instance's directory, which starts a cluster of its own at its next start. With <c>--archive</c>,
/// it restores a point in time after the backup.
/// </summary>
internal static class RestoreDirectoryCommand
{
    /// <param name="outcome">Receives the facts for the audit log.</param>
    public static async Task<int> RunAsync(ParseResult parsed, List<(string, string)> outcome, CancellationToken cancel)
    {
        using var stop = new StopSignal(cancel);
        InstanceConfig? config = parsed.GetValue(ConfigFile) is { } configured
            ? new ConfigLoader().Load(
                new Dictionary<string, string>(), configured, [], Environment.GetEnvironmentVariable, Environment.CurrentDirectory)
            : null;
        string directory = parsed.GetValue(InstanceDir) is { } said
            ? Path.GetFullPath(said)
            : config?.InstanceDir
                ?? throw new ConfigException("specify the target directory: --instance-dir DIR, or --config FILE that names it");
        FileRights.FollowGroupOf(directory);
        if (parsed.GetValue(Undo))
        {
            RestorePlace.Undo(new RealFileSystem(), directory, InstanceFiles.Identity);
            Console.Out.WriteLine(
                $"{directory} is back to its state before the last restore; the restored data are kept in {RestorePlace.Kept} inside it");
            return 0;
        }

        string[] archives = [.. (parsed.GetValue(Archive) ?? []).Select(BackupPath.Full)];
        IFileSystem files = RepositoryCommands.FilesFor(parsed, parsed.GetValue(Source), stop.Token);
        RestoreWish wish = ReadWish(parsed, archives, config);
        CheckOptions(parsed, files, wish);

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
            RestoreReport.TellRemarks([.. done.Remarks, .. UnusedArchive(config, wish, done)]);
            outcome.AddRange(done.Facts);
            outcome.AddRange(done.LeftOut.Select(finding => ("left_out", finding)));
            TellNextSteps(parsed, directory, done);
            return RestoreReport.TellLeftOut(done.LeftOut);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            progress.Dispose();
            throw new InterruptedException($"{directory} is either unchanged or fully restored: run the command again");
        }
    }

    /// <summary>A start makes a new cluster, whose first backup then hides the commits that were forgotten here.</summary>
    private static string[] UnusedArchive(InstanceConfig? config, RestoreWish wish, DirectoryOutcome done) =>
        config?.ArchiveDir is { } archive && wish is { Archives: [], Moment: null, IsStandby: false, LeavesRows: false } && !done.Joins
            ? ["the commits after the backup are not restored, because --archive was not given. To get them, run the command again "
                + $"with --archive {archive} --replace, before you start the instance"]
            : [];

    private static RestoreWish ReadWish(ParseResult parsed, string[] archives, InstanceConfig? config) =>
        new(BackupPath.Full(parsed.GetValue(Source)!), archives, Moment(parsed, archives.Length > 0), BackupKeyOptions.Read(parsed))
        {
            Joins = parsed.GetValue(Join) ? true : parsed.GetValue(First) ? false : null,
            IsStandby = parsed.GetValue(Standby),
            LeavesRows = parsed.GetValue(RowsLater),
            Directories = [.. (parsed.GetValue(WithDirectory) ?? []).Select(Path.GetFullPath)],
            Cluster = parsed.GetValue(ClusterOption.One),
            AcceptsLess = parsed.GetValue(Less),
            Self = config is null ? null : (config.ClusterName, ConfiguredMember.Of(config)),
        };

    /// <summary>Refuses options that exclude each other, or that the source does not support.</summary>
    private static void CheckOptions(ParseResult parsed, IFileSystem files, RestoreWish wish)
    {
        if (wish.IsStandby && (FirstGiven(parsed, [.. OfMoments, Archive, RowsLater, WithDirectory]) is not null
            || BackupSource.KindOf(files, wish.Source) == BackupSourceKind.Copy))
        {
            throw new ConfigException(
                "--standby takes a backup alone: no copy of a directory, point in time, --archive, --rows-later or --with-directory. "
                + "Give the archive to `picodata run --standby-archive`");
        }

        if (wish.Directories.Count > 0 && FirstGiven(parsed, [.. OfMoments, Plan, RowsLater, Join]) is { } other)
        {
            throw new ConfigException(
                $"--with-directory takes the newest rows that are left, and cannot be used with {other.Name}. "
                + "Without --incomplete it shows what it would restore");
        }

        if (wish.LeavesRows
            && (wish.Moment is not null || parsed.GetValue(Plan) || BackupSource.KindOf(files, wish.Source) == BackupSourceKind.Copy))
        {
            throw new ConfigException(
                "--rows-later needs a full backup: it cannot be used with --plan, an archive, a point in time or a copy of a directory");
        }

        if (parsed.GetValue(Plan) && BackupSource.KindOf(files, wish.Source) == BackupSourceKind.Copy)
        {
            throw new ConfigException($"{wish.Source} is a copy of an instance's directory: --plan is not available, because its "
                + "contents are known only after recovery");
        }
    }

    private static void TellNextSteps(ParseResult parsed, string directory, DirectoryOutcome done)
    {
        string start = $"picodata run {(parsed.GetValue(ConfigFile) is { } file ? $"--config {file}" : $"--instance-dir {directory}")}";
        start += parsed.GetValue(Standby) && parsed.GetValue(ConfigFile) is null
            ? " --standby-archive ARCHIVE" + BackupKeyOptions.ForStandby(parsed)
            : "";
        string next = done.Joins
            ? $"Start that instance first, then this one: {start}"
            : $"To start a new cluster with it: {start}\nFurther instances join it from empty directories, with --peer";
        Console.Out.WriteLine(done.Text + "\n" + next);
        if (done.IsKept)
        {
            Console.Out.WriteLine($"The previous contents are kept in {Path.Combine(directory, RestorePlace.Kept)}; to bring them "
                + $"back: picodata restore --undo --instance-dir {directory}");
        }
    }

    /// <summary>Prints the plan. Returns the exit code that the restore itself would have with --incomplete.</summary>
    private static int TellPlan(
        IFileSystem files, PointInTime point, BackupKeys keys, string target, RecoveryProgress progress, CancellationToken stop)
    {
        string text = new RestorePlan(files, point, keys, target, null).Text(stop);
        progress.Dispose();
        Console.Out.WriteLine(text);
        return point.LeftOut.Count == 0 ? 0 : RestoreReport.Incomplete;
    }

    /// <summary>Describes a directory, which may not exist yet, with its free space.</summary>
    private static string Room(string directory)
    {
        string there = directory;
        while (!Directory.Exists(there))
        {
            there = Path.GetDirectoryName(there)!;
        }

        return $"{directory}, where {new RealFileSystem().AvailableBytes(there) >> 20} MiB are free";
    }
}
