using System.CommandLine;
using System.Globalization;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// <c>picodata restore --path BACKUP</c>: lays a backup down as one instance's directory, which begins a cluster of its own at its next start. With <c>--archive</c>, any moment behind it. With
/// <c>--table</c>, single tables go into a running cluster instead.
/// </summary>
internal static class RestoreCommand
{
    /// <summary>Exit code of a restore that was asked to do with less than all, and had to. 0 is a whole one, 1 none.</summary>
    public const int Incomplete = 3;

    /// <summary>For who has not said that less than all will do.</summary>
    public const string AskForLess = "Bring back what is missing, or say --incomplete: then that much is restored, with exit code 3";

    private static readonly Option<string> Backup = new("--path", "-p") { HelpName = "BACKUP", Description = "Directory of the backup, or its address s3://BUCKET/PREFIX/NAME, a directory of backups, whose newest one that fits is taken, or a copy of an instance's directory, made by any tool" };
    private static readonly Option<string?> Directory = new("--instance-dir") { HelpName = "DIR", Description = "Where to restore to [default: what --config says]" };
    private static readonly Option<string?> ConfigFile = new("--config", "-c") { HelpName = "FILE", Description = "Configuration that the instance will run with; tells its directory" };
    private static readonly Option<bool> Replace = new("--replace") { Description = "The directory may hold data: they are kept in before-restore when the backup is in their place, until you remove them" };
    private static readonly Option<bool> Undo = new("--undo") { Description = "Bring back what the directory held before the last restore, instead of restoring; what it holds now is kept. Also undoes itself" };
    private static readonly Option<bool> Join = new("--join") { Description = "Another instance begins the restored cluster, and this one joins it with its next start [default: as the peers in --config tell; without them, when the directory is that of a member which did not make the backup]" };
    private static readonly Option<bool> First = new("--first") { Description = "This instance begins the restored cluster, whatever peers and backup tell" };
    private static readonly Option<bool> Less = new("--incomplete") { Description = "When a part of what was committed is damaged or out of reach, restore what there is, say what is left out, and end with exit code 3; else nothing is restored then" };
    private static readonly Option<bool> RowsLater = new("--rows-later") { Description = "For a cluster with more rows than one machine holds: restore all but the rows of sharded tables, which --rows brings when all replicasets have joined" };
    private static readonly Option<string[]> Archive = new("--archive") { HelpName = "DIR", Description = "Archive of the log (archive_dir), several where instances had one each: restores the newest moment, or the one that is said by:" };
    private static readonly Option<string?> ToTime = new("--to-time") { HelpName = "TIME", Description = "With all that was committed until then, as 2026-12-17T10:15:00.250+01:00; without an offset it is UTC" };
    private static readonly Option<long?> ToLsn = new("--to-lsn") { HelpName = "LSN", Description = "With all transactions up to this position of the log" };
    private static readonly Option<string?> ToName = new("--to-name") { HelpName = "NAME", Description = "To a point that pico_create_restore_point has named" };
    private static readonly Option<long?> BeforeTransaction = new("--before-transaction") { HelpName = "LSN", Description = "The moment before a mistake; `picodata backup log` finds it" };
    private static readonly Option<bool> Plan = new("--plan") { Description = "Show which moment will be reached, what that takes, and how long; change nothing" };
    private static readonly Option<string[]> Table = new("--table") { HelpName = "TABLE", Description = "Put this table into the running cluster that --peer is in, instead of making a directory; may be said several times" };
    private static readonly Option<string[]> As = new("--as") { HelpName = "NAME", Description = "Name that the table gets there [default: its own, when that is free]; one for each --table, in the same order" };
    private static readonly Option<bool> Rows = new("--rows") { Description = "Bring the rows that --rows-later has left out into the running cluster that --peer is in, each to its replicaset; run again, it goes on where it was interrupted" };

    public static Command Create()
    {
        var command = new Command("restore", "Restore a backup, or a moment behind one, into the directory of one instance, which then begins a new cluster that others join; or single tables into a running cluster");
        foreach (Option option in new Option[] { Backup, Directory, ConfigFile, Replace, Undo, Join, First, RowsLater, Archive, ToTime, ToLsn, ToName, BeforeTransaction, Less, Plan, Table, As, Rows })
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
            if (parsed.GetValue(Backup) is null && !parsed.GetValue(Undo))
            {
                throw new ConfigException("say which backup: --path BACKUP");
            }

            var outcome = new List<(string, string)>();
            Func<Task<int>> run = parsed.GetValue(Rows) ? () => RunRowsAsync(parsed, peer, cancel)
                : parsed.GetResult(Table) is null ? () => RunAsync(parsed, outcome, cancel) : () => RunTablesAsync(parsed, peer, cancel);
            return parsed.GetValue(Plan) ? run() : AuditOption.RunAsync(parsed, "restore", About(parsed), run, parsed.GetValue(ConfigFile), outcome);
        });
        return command;
    }

    /// <summary>What the audit log tells of a restore: all that was said of where from, to which moment, and where to.</summary>
    private static (string Name, string Value)[] About(ParseResult parsed) =>
    [
        .. new Option[] { Backup, ClusterOption.One, Archive, ToTime, ToLsn, ToName, BeforeTransaction, Less, Directory, ConfigFile, Replace, Undo, Join, First, RowsLater, Table, As, Rows }
            .Select(option => parsed.GetResult(option)).OfType<System.CommandLine.Parsing.OptionResult>().Where(said => !said.Implicit)
            .Select(said => (said.Option.Name.TrimStart('-').Replace('-', '_'), string.Join(", ", said.Tokens.Select(token => token.Value)))),
    ];

    /// <summary>A moment as people write it.</summary>
    internal static DateTimeOffset Time(string text) => RecoveryTarget.ParseTime(text) ?? throw new ConfigException($"'{text}' is no time: write it as 2026-12-17T10:15:00Z");

    /// <param name="outcome">Gets what the audit log tells of it.</param>
    private static async Task<int> RunAsync(ParseResult parsed, List<(string, string)> outcome, CancellationToken cancel)
    {
        using var stop = new StopSignal(cancel);
        InstanceConfig? config = parsed.GetValue(ConfigFile) is { } configured ? new ConfigLoader().Load(new Dictionary<string, string>(), configured, [], Environment.GetEnvironmentVariable, Environment.CurrentDirectory) : null;
        string directory = parsed.GetValue(Directory) is { } said ? Path.GetFullPath(said) : config?.InstanceDir ?? throw new ConfigException("say where to restore to: --instance-dir DIR, or --config FILE that names it");
        FileRights.FollowGroupOf(directory);
        if (parsed.GetValue(Undo))
        {
            RestorePlace.Undo(new RealFileSystem(), directory, InstanceFiles.Identity);
            Console.Out.WriteLine($"{directory} holds again what it held before the last restore; what that had brought is in {RestorePlace.Kept} there");
            return 0;
        }

        string[] archives = [.. (parsed.GetValue(Archive) ?? []).Select(BackupPath.Full)];
        IFileSystem files = BucketOptions.Files(parsed, stop.Token);
        var wish = new RestoreWish(BackupPath.Full(parsed.GetValue(Backup)!), archives, Moment(parsed, archives.Length > 0), BackupKeyOptions.Read(parsed))
        {
            Joins = parsed.GetValue(Join) ? true : parsed.GetValue(First) ? false : null,
            LeavesRows = parsed.GetValue(RowsLater),
            Cluster = parsed.GetValue(ClusterOption.One),
            AcceptsLess = parsed.GetValue(Less),
            Self = config is null ? null : (config.ClusterName, ConfiguredMember.Of(config)),
        };
        if (wish.LeavesRows && (wish.Moment is not null || parsed.GetValue(Plan) || BackupSource.KindOf(files, wish.Source) == BackupSourceKind.Copy))
        {
            throw new ConfigException("--rows-later takes a full backup as it is: without --plan, an archive or a moment, and no copy of a directory");
        }

        if (parsed.GetValue(Plan) && BackupSource.KindOf(files, wish.Source) == BackupSourceKind.Copy)
        {
            throw new ConfigException($"{wish.Source} is a copy of an instance's directory: what it leads to is known when it was recovered, and there is no plan before");
        }

        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        var restore = new DirectoryRestore(files, wish, directory, progress.Report, stop.Token);
        try
        {
            if (parsed.GetValue(Plan))
            {
                return TellPlan(files, restore.Find(verifies: false), wish.Keys, Room(directory), null, progress, stop.Token);
            }

            DirectoryOutcome done = await restore.RunAsync(parsed.GetValue(Replace));
            progress.Dispose();
            TellRemarks(done.Remarks);
            outcome.AddRange(done.Facts);
            outcome.AddRange(done.LeftOut.Select(finding => ("left_out", finding)));
            string start = $"picodata run {(parsed.GetValue(ConfigFile) is { } file ? $"--config {file}" : $"--instance-dir {directory}")}";
            Console.Out.WriteLine(done.Text + "\n" + (done.Joins ? $"Start that one first, then this one: {start}" : $"To begin a new cluster with it: {start}\nFurther instances join it from empty directories, with --peer"));
            if (done.IsKept)
            {
                Console.Out.WriteLine($"What was there is kept in {Path.Combine(directory, RestorePlace.Kept)}; this brings it back: picodata restore --undo --instance-dir {directory}");
            }

            return TellLeftOut(done.LeftOut);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            progress.Dispose();
            throw new InterruptedException($"{directory} holds what it held, or all that was to be restored: run the command again");
        }
    }

    private static async Task<int> RunRowsAsync(ParseResult parsed, PeerOptions peer, CancellationToken cancel)
    {
        if (new Option[] { Directory, ConfigFile, Replace, Table, Archive, ToTime, ToLsn, ToName, BeforeTransaction, Plan, RowsLater }.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } other)
        {
            throw new ConfigException($"--rows brings what --rows-later has left out of the same backup into a running cluster: say it without {other.Name}");
        }

        using var stop = new StopSignal(cancel);
        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        using PgClient cluster = await ClusterSession.OpenAsync(peer.Reach(parsed), stop.Token);
        BackupSource.Require(BucketOptions.Files(parsed, stop.Token), BackupPath.Full(parsed.GetValue(Backup)!));
        var rows = new LaterRows(BucketOptions.Files(parsed, stop.Token), BackupPath.Full(parsed.GetValue(Backup)!), BackupKeyOptions.Read(parsed), progress.Report);
        try
        {
            IReadOnlyList<BackedTable> loaded = await rows.LoadAsync(cluster, stop.Token);
            progress.Dispose();
            foreach (BackedTable table in loaded)
            {
                Console.Out.WriteLine($"{table.Name} has its {table.Rows} rows, compared by fingerprint {table.Fingerprint}");
            }

            return 0;
        }
        catch (Exception broken) when (broken is PgServerException or IOException)
        {
            throw new ConfigException($"{broken.Message}\nWhat was loaded stays: run the command again, it goes on there");
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            progress.Dispose();
            throw new InterruptedException("run the command again, it goes on there");
        }
    }

    private static async Task<int> RunTablesAsync(ParseResult parsed, PeerOptions peer, CancellationToken cancel)
    {
        if (parsed.GetValue(Directory) is not null || parsed.GetValue(ConfigFile) is not null || parsed.GetValue(Replace))
        {
            throw new ConfigException("--table restores into a running cluster (--peer), --instance-dir and --config into a directory: say one of them");
        }

        using var stop = new StopSignal(cancel);
        string[] archives = [.. (parsed.GetValue(Archive) ?? []).Select(BackupPath.Full)];
        IFileSystem files = BucketOptions.Files(parsed, stop.Token);
        IReadOnlyList<TypedTable> typed = Typed(parsed.GetValue(Table)!, parsed.GetValue(As) ?? []);
        RecoveryTarget? moment = Moment(parsed, archives.Length > 0);
        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        try
        {
            PeerReach reach = peer.Reach(parsed);
            (await ClusterSession.OpenAsync(reach, stop.Token)).Dispose(); // who cannot come in shall know before all of the backup is read
            BackupKeys keys = BackupKeyOptions.Read(parsed);
            bool isPlan = parsed.GetValue(Plan);
            PointInTime point = new PointInTimeSearch(files, BackupPath.Full(parsed.GetValue(Backup)!), archives, progress.Report, stop.Token)
            {
                Keys = keys, Verifies = !isPlan, AcceptsLess = parsed.GetValue(Less), Whose = new ClusterWish(parsed.GetValue(ClusterOption.One), Own: await ClusterSession.FindUuidAsync(reach, stop.Token)),
            }.Find(moment);
            if (isPlan)
            {
                string[] known = [.. point.Manifest.Tables.Select(table => table.Name)];
                return TellPlan(files, point, keys, $"the cluster at {string.Join(", ", reach.Addresses)}", [.. typed.Select(table => table.Find(known) ?? table.Find(table.Meanings)!)], progress, stop.Token);
            }

            if (!parsed.GetValue(Less))
            {
                point.RequireAll(AskForLess);
            }

            var restoration = new Restoration(new StorageEnvironment(files), Guid.NewGuid, progress.Report) { Keys = keys };
            await using PastTables past = await PastTables.OpenAsync(files, Path.GetTempPath(), directory => restoration.OpenTablesAsync(directory, point, [.. typed.SelectMany(table => table.Meanings)], stop.Token), stop.Token);
            IReadOnlyList<TableWish> wishes = await TypedTable.FindAsync(past.Session, typed, RecoveryTarget.Format(point.Time), stop.Token);
            await past.EnterAsync(wishes[0].From.Database, stop.Token);
            var load = new TableLoad(past.Session, connect => ClusterSession.OpenAsync(reach, connect, wishes[0].To.Database), progress.Report);
            IReadOnlyList<LoadedTable> loaded = await load.RunAsync(wishes, stop.Token);
            progress.Dispose();
            TellRemarks(point.Remarks.Except(point.LeftOut));
            foreach (LoadedTable table in loaded)
            {
                Console.Out.WriteLine($"{table.Wish.As} holds {table.Wish.Name} as it was at {RecoveryTarget.Format(point.Time)}, LSN {point.Place.Lsn}: {table.Rows} rows, compared by fingerprint {table.Fingerprint}");
                TellRemarks(table.Remarks);
            }

            return TellLeftOut(point.LeftOut);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            progress.Dispose();
            throw new InterruptedException("the cluster is as it was");
        }
    }

    /// <summary>Says what it will do; gives the exit code that the restore itself would have with --incomplete.</summary>
    private static int TellPlan(IFileSystem files, PointInTime point, BackupKeys keys, string target, IReadOnlyList<TableWish>? tables, RecoveryProgress progress, CancellationToken stop)
    {
        string text = new RestorePlan(files, point, keys, target, tables).Text(stop);
        progress.Dispose();
        Console.Out.WriteLine(text);
        return point.LeftOut.Count == 0 ? 0 : Incomplete;
    }

    /// <summary>A directory that may not be there yet, and the room in it.</summary>
    private static string Room(string directory)
    {
        string there = directory;
        while (!System.IO.Directory.Exists(there))
        {
            there = Path.GetDirectoryName(there)!;
        }

        return $"{directory}, where {new RealFileSystem().AvailableBytes(there) >> 20} MiB are free";
    }

    private static TypedTable[] Typed(string[] tables, string[] names) =>
        names.Length > 0 && names.Length != tables.Length ? throw new ConfigException($"there are {tables.Length} --table and {names.Length} --as: say a name for each, or for none")
        : [.. tables.Select((table, i) => new TypedTable(table, names.Length > 0 ? names[i] : null))];

    /// <summary>Null: the backup's own.</summary>
    private static RecoveryTarget? Moment(ParseResult parsed, bool hasArchive)
    {
        RecoveryTarget[] said =
        [
            .. parsed.GetValue(ToTime) is { } time ? [RecoveryTarget.AtTime(Time(time))] : Array.Empty<RecoveryTarget>(),
            .. parsed.GetValue(ToLsn) is { } lsn ? [RecoveryTarget.AtLsn(lsn)] : Array.Empty<RecoveryTarget>(),
            .. parsed.GetValue(ToName) is { } name ? [RecoveryTarget.At(name)] : Array.Empty<RecoveryTarget>(),
            .. parsed.GetValue(BeforeTransaction) is { } row ? [RecoveryTarget.Before(row)] : Array.Empty<RecoveryTarget>(),
        ];
        return said.Length > 1 ? throw new ConfigException("say one moment: --to-time, --to-lsn, --to-name or --before-transaction")
            : said.Length == 1 ? said[0]
            : hasArchive ? RecoveryTarget.Newest : null;
    }

    private static void TellRemarks(IEnumerable<string> remarks)
    {
        foreach (string remark in remarks)
        {
            Console.Error.WriteLine($"picodata: done without this: {remark}");
        }
    }

    /// <summary>Gives the exit code.</summary>
    private static int TellLeftOut(IReadOnlyList<string> leftOut)
    {
        foreach (string finding in leftOut)
        {
            Console.Error.WriteLine($"picodata: LEFT OUT: {finding}");
        }

        return leftOut.Count == 0 ? 0 : Incomplete;
    }
}
