using System.CommandLine;
using System.Globalization;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary><c>picodata backup create|list|show|verify|cat|delete|prune|window|log</c>. All but <c>create</c> work on files, without a server.</summary>
internal static class BackupCommand
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(300);

    public static Command Create()
    {
        var command = new Command("backup", "Create, inspect, verify and delete backups");
        command.Subcommands.Add(Make());
        command.Subcommands.Add(List());
        command.Subcommands.Add(OnBackup("show", "Show what a backup holds", _ => Show));
        command.Subcommands.Add(Verify());
        command.Subcommands.Add(Cat());
        command.Subcommands.Add(Delete());
        command.Subcommands.Add(RetentionCommands.Prune());
        command.Subcommands.Add(RetentionCommands.Pin(isPinned: true));
        command.Subcommands.Add(RetentionCommands.Pin(isPinned: false));
        command.Subcommands.Add(RepositoryCommands.Copy());
        command.Subcommands.Add(RepositoryCommands.Repair());
        command.Subcommands.Add(BackupKeyCommand.Create());
        command.Subcommands.Add(ArchiveCommands.Window());
        command.Subcommands.Add(ArchiveCommands.Log());
        BucketOptions.AddTo(command);
        return command;
    }

    private static Command Verify()
    {
        var progress = new Option<bool>("--progress") { Description = "Show progress even when standard error is not a terminal" };
        Command command = OnBackup(
            "verify", "Read every byte and every row of a backup, without a server; exit code 1 when there is damage",
            parsed => (files, directory, keys, cancel) => Verify(files, directory, keys, parsed.GetValue(progress) || !Console.IsErrorRedirected, cancel), "backup_verify");
        command.Options.Add(progress);
        return command;
    }

    private static Command Cat()
    {
        var command = new Command("cat", "Write one file of a backup to the standard output, decrypted: a configuration file or program.tar.gz");
        var directory = new Argument<string>("BACKUP") { Description = "Directory of the backup, or its address s3://BUCKET/PREFIX/NAME" };
        var name = new Argument<string>("FILE") { Description = "Name of the file in the backup" };
        command.Arguments.Add(directory);
        command.Arguments.Add(name);
        BackupKeyOptions.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            using var stop = new StopSignal(cancel);
            using Stream output = Console.OpenStandardOutput();
            IFileSystem files = BucketOptions.Files(parsed, stop.Token);
            string backup = BackupPath.Full(parsed.GetValue(directory)!);
            BackupSource.Require(files, backup);
            BackedBytes.Copy(files, backup, parsed.GetValue(name)!, BackupKeyOptions.Read(parsed), output, stop.Token);
            return Task.FromResult(0);
        });
        return command;
    }

    private static Command Delete()
    {
        var directories = new Argument<string[]>("BACKUP") { Description = "Directories of the backups", Arity = ArgumentArity.OneOrMore };
        var command = new Command("delete", "Delete backups, including unfinished ones; refuses to delete a backup that a remaining incremental backup needs") { Arguments = { directories } };
        AuditOption.AddTo(command);
        command.SetAction(async (parsed, _) =>
        {
            IFileSystem files = BucketOptions.Files(parsed);
            // who continues another has the later name, and goes first
            foreach (string directory in parsed.GetValue(directories)!.Select(BackupPath.Full).OrderDescending(StringComparer.Ordinal))
            {
                await AuditOption.RunAsync(parsed, "backup_delete", [("backup", directory)], () =>
                {
                    BackupShelf.Delete(files, directory);
                    Console.Out.WriteLine($"removed {directory}");
                    return Task.FromResult(0);
                });
            }

            return 0;
        });
        return command;
    }

    private static Command Make()
    {
        var command = new Command("create", "Back up the cluster, like the BACKUP statement; prints the backup's name");
        var socket = new Argument<string>("SOCKET_PATH") { Description = "admin.sock of any instance", DefaultValueFactory = _ => "admin.sock" };
        var root = new Option<string?>("--to") { HelpName = "DIR", Description = "Directory to write the backup to, or s3://BUCKET/PREFIX [default: backup_dir of the instance that is primary]" };
        var incremental = new Option<bool>("--incremental") { Description = "Store only the changes since the newest backup in the directory, which must then be kept; if that is impossible, make a full backup and print the reason" };
        var program = new Option<bool>("--include-program") { Description = "Include the program's files as program.tar.gz" };
        command.Arguments.Add(socket);
        command.Options.Add(root);
        command.Options.Add(incremental);
        var partial = new Option<bool>("--allow-partial") { Description = "Leave out replicasets that cannot be reached; the backup is then marked as partial" };
        command.Options.Add(program);
        command.Options.Add(partial);
        command.SetAction(async (parsed, cancel) =>
        {
            using var stop = new StopSignal(cancel);
            BucketOptions.Refuse(parsed);
            string to = parsed.GetValue(root) is { } directory ? $" TO {PgClient.Literal(BackupPath.Full(directory))}" : "";
            string[] wanted = [.. parsed.GetValue(program) ? ["INCLUDE_PROGRAM = true"] : Array.Empty<string>(), .. parsed.GetValue(partial) ? ["ALLOW_PARTIAL = true"] : Array.Empty<string>()];
            string options = wanted.Length == 0 ? "" : $" OPTION ({string.Join(", ", wanted)})";
            try
            {
                string path = parsed.GetValue(socket)!;
                using PgClient client = await PgClient.ConnectAsync(path, stop.Token);
                await client.QueryAsync(NeutralSettings.All, stop.Token);
                Task<string?> making = AdminStatement.ScalarAsync(client, path, "BACKUP" + to + (parsed.GetValue(incremental) ? " INCREMENTAL" : "") + options, stop.Token);
                if (!Console.IsErrorRedirected)
                {
                    await ShowProgressAsync(path, making, stop.Token);
                }

                Console.Out.WriteLine(await making);
                client.Notices.ForEach(Console.Error.WriteLine);
                return 0;
            }
            catch (PgServerException cancelled) when (cancelled.SqlState == SqlStates.QueryCanceled && stop.Token.IsCancellationRequested)
            {
                throw new InterruptedException("the server cancelled the backup and removed its files");
            }
            catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
            {
                throw new InterruptedException("no backup was started");
            }
            catch (TimeoutException)
            {
                throw new InterruptedException("it is not known whether the server cancelled the backup; check with `picodata backup list`");
            }
        });
        return command;
    }

    /// <summary>Until the backup ends, however it does.</summary>
    private static async Task ShowProgressAsync(string socket, Task making, CancellationToken cancel)
    {
        using PgClient looking = await PgClient.ConnectAsync(socket, CancellationToken.None);
        using var progress = new RecoveryProgress(Console.Error, isEnabled: true);
        while (await Task.WhenAny(making, Task.Delay(ProgressInterval, cancel)) != making && !cancel.IsCancellationRequested)
        {
            IReadOnlyList<PgResult> found = await looking.QueryAsync("SELECT bytes_done, bytes_total, COALESCE(ceil(seconds_left)::INT, 0) FROM _pico_backup_progress", CancellationToken.None);
            if (found[0].Rows is [[{ } done, { } total, { } left]])
            {
                progress.Report($"backing up, about {left} s left", long.Parse(done, CultureInfo.InvariantCulture), long.Parse(total, CultureInfo.InvariantCulture));
            }
        }
    }

    private static Command List()
    {
        var command = new Command("list", "List the backups in a directory, oldest first");
        var root = new Argument<string>("DIR") { Description = "The backup_dir: a directory, or s3://BUCKET/PREFIX", DefaultValueFactory = _ => Environment.GetEnvironmentVariable("PICODATA_BACKUP_DIR") ?? "backup" };
        command.Arguments.Add(root);
        command.Options.Add(ClusterOption.One);
        command.SetAction(parsed =>
        {
            IFileSystem files = BucketOptions.Files(parsed);
            string shelf = BackupPath.Full(parsed.GetValue(root)!);
            IReadOnlyList<ShelvedBackup> all = BackupShelf.List(files, shelf, passesOver: true);
            if (all.Count == 0 && BackupSource.KindOf(files, shelf) != BackupSourceKind.Shelf)
            {
                Console.Error.WriteLine($"picodata: {(files.DirectoryExists(shelf) ? $"{shelf} has no backups" : $"{shelf}: there is no such directory")}");
            }

            Guid? cluster = parsed.GetValue(ClusterOption.One) is { } said ? ShelfClusters.Read(files, shelf, []).Choose(new ClusterWish(said)).Uuid : null;
            bool areSeveral = all.Select(backup => backup.Manifest?.ClusterUuid).Distinct().Count(uuid => uuid is not null) > 1;
            HashSet<string> pinned = BackupPin.In(files, shelf);
            Dictionary<string, string> damaged = KnownDamage.Unusable(files, shelf, all);
            foreach (ShelvedBackup backup in all.Where(backup => cluster is null || backup.Manifest?.ClusterUuid == cluster))
            {
                string notes = (pinned.Contains(backup.Name) ? ", pinned" : "") + (damaged.ContainsKey(backup.Name) ? ", DAMAGED" : "");
                Console.Out.WriteLine(backup.Manifest is { } manifest ? Line(manifest, areSeveral) + notes : $"{backup.Name}  {backup.Problem}");
            }

            return 0;
        });
        return command;
    }

    /// <param name="areSeveral">Backups of several clusters are there, which may have the same name.</param>
    private static string Line(BackupManifest manifest, bool areSeveral)
    {
        string rows = manifest.Encryption is null ? $"{manifest.Rows,12} rows" : "        encrypted", kind = manifest.Parent is { } parent ? $"incremental, based on {parent.Name}"
            : manifest.IsPartial ? $"PARTIAL, without replicaset {string.Join(", ", manifest.MissingReplicasets)}" : "full";
        return $"{manifest.Name}  {Size(manifest.Bytes),10}  {rows}  cluster {manifest.ClusterName}{(areSeveral ? $" ({manifest.ClusterUuid:D})" : "")}  {kind}";
    }

    /// <param name="audited">What the audit log calls it; null for what only looks.</param>
    private static Command OnBackup(string name, string description, Func<ParseResult, Func<IFileSystem, string, BackupKeys, CancellationToken, int>> action, string? audited = null)
    {
        var command = new Command(name, description);
        var directory = new Argument<string>("BACKUP") { Description = "Directory of the backup, or its address s3://BUCKET/PREFIX/NAME" };
        command.Arguments.Add(directory);
        BackupKeyOptions.AddTo(command);
        if (audited is not null)
        {
            AuditOption.AddTo(command);
        }

        command.SetAction((parsed, cancel) =>
        {
            string backup = BackupPath.Full(parsed.GetValue(directory)!);
            return audited is null ? RunAsync() : AuditOption.RunAsync(parsed, audited, [("backup", backup)], RunAsync);

            Task<int> RunAsync()
            {
                using var stop = new StopSignal(cancel);
                return Task.FromResult(action(parsed)(BucketOptions.Files(parsed, stop.Token), backup, BackupKeyOptions.Read(parsed), stop.Token));
            }
        });
        return command;
    }

    private static int Show(IFileSystem files, string directory, BackupKeys keys, CancellationToken cancel)
    {
        BackupChain chain = Readable(files, directory, keys);
        BackupManifest manifest = chain.Links[^1].Manifest;
        string kind = manifest.Parent is null ? "full" : $"incremental; also needed: {string.Join(", ", chain.Links.SkipLast(1).Reverse().Select(link => link.Manifest.Name))}{(chain.Problem is null ? "" : $"; BROKEN: {chain.Problem}")}";
        Console.Out.WriteLine(
            $"""
            name        {manifest.Name}
            kind        {kind}
            cluster     {manifest.ClusterName} ({manifest.ClusterUuid:D}){(manifest.Continues.Count > 0 ? $", created from {manifest.Continues[0].ClusterUuid:D}" : "")}
            time        {manifest.Moment.ToString("yyyy-MM-dd HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)}: LSN {manifest.Lsn} of replicaset {manifest.Replicaset}
            made by     {manifest.Instance}, picodata {manifest.Version}
            size        {Size(manifest.Bytes)} in {manifest.Files.Count} files
            instances   {string.Join(", ", manifest.Instances.Select(instance => instance.Configuration is null ? $"{instance.Name} (without configuration)" : instance.Name))}

            """);
        foreach (BackedPart part in manifest.Parts)
        {
            Console.Out.WriteLine($"part        LSN {part.Lsn} of replicaset {part.Replicaset}, with rows of {part.TableIds.Count} tables");
        }

        if (manifest.IsPartial)
        {
            Console.Out.WriteLine($"the backup is PARTIAL: it lacks the rows of replicaset {string.Join(", ", manifest.MissingReplicasets)}");
        }

        foreach (string omitted in manifest.Omitted?.Describe() ?? [])
        {
            Console.Out.WriteLine($"the backup does not hold {omitted}");
        }

        if (manifest.Encryption is not null && manifest.Tables.Count == 0)
        {
            Console.Out.WriteLine("the list of tables is encrypted: use --key to show it");
        }

        foreach (BackedTable table in manifest.Tables)
        {
            Console.Out.WriteLine($"{table.Rows,12}  {table.Name}");
        }

        return 0;
    }

    internal static BackupChain Readable(IFileSystem files, string directory, BackupKeys keys)
    {
        BackupSource.Require(files, directory);
        try
        {
            return BackupChain.Read(files, directory, keys);
        }
        catch (InvalidDataException damaged)
        {
            throw new BackupException($"{directory}: {damaged.Message}");
        }
    }

    private static int Verify(IFileSystem files, string directory, BackupKeys keys, bool showsProgress, CancellationToken cancel)
    {
        using var progress = new RecoveryProgress(Console.Error, showsProgress);
        DateTimeOffset begun = DateTimeOffset.UtcNow;
        BackupCheck check = BackupCheck.Run(files, directory, (done, total) => progress.Report("verifying", done, total), cancel, keys: keys);
        progress.Dispose();
        RecordDamage(files, directory, check, begun);
        foreach (string finding in check.Damage)
        {
            Console.Out.WriteLine($"DAMAGED {finding}");
        }

        foreach (string stranger in check.Strangers)
        {
            Console.Out.WriteLine($"NOTE {stranger}");
        }

        foreach (string other in check.Affected)
        {
            Console.Out.WriteLine($"AFFECTED {other}: it depends on the damaged backup, and cannot be restored either");
        }

        if (check.Damage.Count == 0)
        {
            Console.Out.WriteLine($"{directory} is intact: {check.Manifest!.Files.Count} files, {check.Manifest.Bytes} bytes, {Rows(check)}{Signature(files, directory, keys)}");
        }

        return check.Damage.Count == 0 ? 0 : 1;
    }

    private static void RecordDamage(IFileSystem files, string directory, BackupCheck check, DateTimeOffset begun)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        try
        {
            var proof = new BackupProof(now, Math.Round((now - begun).TotalSeconds, 1), Environment.MachineName);
            KnownDamage.Record(files, directory, check, proof);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"picodata: the result was not saved next to the backup; make a full backup next: {refused.Message}");
        }
    }

    private static string Rows(BackupCheck check) =>
        check.Unread is null ? $"{check.Manifest!.Rows} rows in {check.Manifest.Tables.Count} tables" : "all unchanged; the rows were not checked because the backup is encrypted (use --key)";

    private static string Signature(IFileSystem files, string directory, BackupKeys keys) => keys.Signers.Count > 0 ? ", signed"
        : files.FileExists(Path.Combine(directory, BackupManifest.SignatureName)) ? "; its signature was not checked (--signed-by)"
        : "";

    private static string Size(long bytes) => bytes < 1 << 20 ? $"{(bytes + 1023) >> 10} KiB" : $"{bytes >> 20} MiB";
}
