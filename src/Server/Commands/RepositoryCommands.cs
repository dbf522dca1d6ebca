using System.CommandLine;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary><c>picodata backup copy|repair</c>, and the option <c>--also</c> of the commands that restore.</summary>
internal static class RepositoryCommands
{
    public static readonly Option<string[]> Also = new("--also")
    {
        HelpName = "DIR",
        Description = "Another directory of backups, from which damaged and missing pieces are taken; may be repeated",
    };

    private const string Place = "a directory of backups, or s3://BUCKET/PREFIX";

    private static readonly Option<bool> Parity = new("--parity")
    {
        Description = "Add parity, about 6 % of each backup, which repairs bad sectors without a second copy",
    };

    private static readonly Option<string?> Rate = new("--rate") { HelpName = "SIZE", Description = "Bytes a second, such as 50M" };

    /// <summary>The files for a restore from a path. Each piece that is taken from elsewhere is named on standard error.</summary>
    public static IFileSystem FilesFor(ParseResult parsed, string? path, CancellationToken cancel)
    {
        IFileSystem files = BucketOptions.Files(parsed, cancel);
        return path is null ? files : RedundantShelf.Over(
            files, BackupPath.Full(path), Others(parsed),
            file => Console.Error.WriteLine($"picodata: {file} is damaged or missing; using another copy or its parity"), cancel);
    }

    public static Command Copy()
    {
        Argument<string> from = new("FROM") { Description = $"The source: {Place}" };
        Argument<string> to = new("TO") { Description = $"The target: {Place}" };
        Option<string?> archive = new("--archive") { HelpName = "DIR", Description = "Copy this archive too" };
        Option<string?> toArchive = new("--to-archive") { HelpName = "DIR", Description = "The directory for the copy of the archive" };
        var command = new Command(
            "copy", "Copy all backups to another place, verify every byte there, and replace damaged files; exit code 1 if damage remains")
        {
            Arguments = { from, to },
            Options = { archive, toArchive, Parity, Rate },
        };
        AuditOption.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            string source = Full(parsed.GetValue(from)!), target = Full(parsed.GetValue(to)!);
            string[] logs = [.. new[] { parsed.GetValue(archive), parsed.GetValue(toArchive) }.OfType<string>().Select(Full)];
            if (logs.Length == 1 || (logs.Length == 2 && (logs[1] + '/').StartsWith(logs[0] + '/', StringComparison.Ordinal)))
            {
                throw new ConfigException("to copy an archive, specify both --archive and --to-archive, with a target outside the source");
            }

            return RunAsync(parsed, "backup_copy", [source], target, logs, cancel);
        });
        return command;
    }

    public static Command Repair()
    {
        var root = new Argument<string>("DIR") { Description = $"What to repair: {Place}" };
        var command = new Command("repair", "Repair damaged backups from their parity and from other copies; exit code 1 if damage remains")
        {
            Arguments = { root },
            Options = { Also, Parity, Rate },
        };
        AuditOption.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            string target = Full(parsed.GetValue(root)!);
            return RunAsync(parsed, "backup_repair", [target, .. Others(parsed)], target, [], cancel);
        });
        return command;
    }

    private static string Full(string path) => Path.TrimEndingDirectorySeparator(BackupPath.Full(path));

    private static string[] Others(ParseResult parsed) => [.. (parsed.GetValue(Also) ?? []).Select(Full)];

    /// <param name="logs">Empty, or the archive and the directory for its copy.</param>
    private static Task<int> RunAsync(
        ParseResult parsed, string title, string[] sources, string target, string[] logs, CancellationToken cancel) =>
        AuditOption.RunAsync(parsed, title, [("from", string.Join(", ", sources)), ("directory", target)], () =>
        {
            using var stop = new StopSignal(cancel);
            long rate = parsed.GetValue(Rate) is { } text ? ConfigText.Size(Rate.Name, text) : 0;
            var files = new RateLimitedFiles(BucketOptions.Files(parsed, stop.Token), new ByteRate(rate, TimeProvider.System, stop.Token));
            Array.ForEach(sources, source => BackupShelf.Require(files, source));
            if (logs is [var absent, _] && !files.DirectoryExists(absent))
            {
                throw new BackupException($"{absent}: there is no such directory");
            }

            try
            {
                var copy = new BackupCopy(files, sources, target, Wrote, stop.Token) { AddsParity = parsed.GetValue(Parity) };
                int damaged = copy.Backups().Count(backup => !Report(Path.Combine(target, backup.Name), copy.Run(backup.Name)));
                if (logs is [var archive, var toArchive])
                {
                    IReadOnlyList<string> damage = new ArchiveCopy(files, Wrote, stop.Token).Run(archive, toArchive);
                    damaged += Report(toArchive, damage.Count == 0 ? null : string.Join("\n  ", damage)) ? 0 : 1;
                }

                return Task.FromResult(damaged == 0 ? 0 : 1);
            }
            catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
            {
                throw new InterruptedException("the files that were written are whole; run the command again to continue");
            }
        });

    private static void Wrote(string path) => Console.Out.WriteLine($"wrote {path}");

    private static bool Report(string path, string? damage)
    {
        Console.Out.WriteLine(damage is null ? $"{path} is intact" : $"DAMAGED {path}: {damage}");
        return damage is null;
    }
}
