using System.CommandLine;
using System.Globalization;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary><c>picodata backup window|log</c>: what can be restored, and what happened when. On files, without a server.</summary>
internal static class ArchiveCommands
{
    private static readonly Argument<string> Shelf = new("DIR") { Description = "The backup_dir: a directory, or s3://BUCKET/PREFIX" };
    private static readonly Option<string[]> Archive = new("--archive") { HelpName = "DIR", Required = true, Description = "The archive_dir; repeat it if instances have separate archives" };

    public static Command Window()
    {
        var verify = new Option<bool>("--verify") { Description = "Read every byte of the base backups and the archive; exit code 1 if anything is damaged" };
        var command = new Command("window", "Show which points in time can be restored from backups and an archive, and where there are gaps") { Arguments = { Shelf }, Options = { Archive, ClusterOption.One, verify } };
        BackupKeyOptions.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            using var stop = new StopSignal(cancel);
            IFileSystem files = BucketOptions.Files(parsed, stop.Token);
            string shelf = BackupPath.Full(parsed.GetValue(Shelf)!);
            BackupKeys keys = BackupKeyOptions.Read(parsed);
            bool isWhole = true;
            ShelfClusters clusters = Clusters(files, parsed);
            IEnumerable<BackedCluster> wanted = parsed.GetValue(ClusterOption.One) is { } said ? [clusters.Choose(new ClusterWish(said))] : clusters.All;
            foreach (BackedCluster cluster in wanted)
            {
                Console.Out.WriteLine($"cluster {cluster.Name} ({cluster.Uuid:D}){Origin(cluster)}");
                foreach (RecoveryStretch stretch in RecoveryWindow.Of(files, shelf, Archives(parsed), clusters, cluster, keys))
                {
                    string what = stretch.Backup is null ? stretch.Note : $"reachable from backup {stretch.Backup}";
                    Console.Out.WriteLine($"  {Moment(stretch.From)} to {Moment(stretch.To)}  LSN {stretch.FromLsn} to {stretch.ToLsn}  {what}");
                    isWhole &= stretch.Backup is null || !parsed.GetValue(verify) || Verify(files, shelf, cluster, Archives(parsed), stretch, keys, stop.Token);
                }

                foreach (string damage in KnownDamage.Unusable(files, shelf, cluster.Backups).Values.Distinct())
                {
                    Console.Out.WriteLine($"  DAMAGED, and left out: {damage}");
                    isWhole &= !parsed.GetValue(verify);
                }
            }

            return Task.FromResult(isWhole ? 0 : 1);
        });
        return command;
    }

    /// <summary>Reads what restores would read: to the point before each later backup of a stretch, and to its end.</summary>
    private static bool Verify(
        IFileSystem files, string shelf, BackedCluster cluster, string[] archives, RecoveryStretch stretch, BackupKeys keys,
        CancellationToken cancel)
    {
        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        var search = new PointInTimeSearch(files, shelf, archives, progress.Report, cancel)
        {
            Keys = keys,
            Whose = new ClusterWish($"{cluster.Uuid:D}"),
        };
        IEnumerable<string> DamageBefore(long lsn)
        {
            try
            {
                PointInTime found = search.Find(RecoveryTarget.AtLsn(lsn) with { IsRough = lsn < stretch.ToLsn });
                return found.Remarks.Union(found.LeftOut);
            }
            catch (BackupException refused)
            {
                return [refused.Message];
            }
        }

        IEnumerable<long> ends = cluster.Backups.Select(backup => backup.Manifest!.Lsn - 1)
            .Where(lsn => lsn >= stretch.FromLsn && lsn < stretch.ToLsn).Append(stretch.ToLsn).Distinct().Order();
        string[] damage = [.. ends.SelectMany(DamageBefore).Distinct()];
        progress.Dispose();
        Console.Out.WriteLine(damage.Length == 0 ? "    verified: every byte was read" : string.Join('\n', damage.Select(finding => $"    DAMAGED {finding}")));
        return damage.Length == 0;
    }

    public static Command Log()
    {
        var from = new Option<string?>("--from") { HelpName = "TIME", Description = "List transactions from this time on [default: the time of the oldest backup]" };
        var to = new Option<string?>("--to") { HelpName = "TIME", Description = "List transactions up to this time" };
        var command = new Command("log", "List archived transactions with their times, LSNs and changes; use it to find the LSN of a mistake for `picodata restore --before-transaction`")
        {
            Arguments = { Shelf }, Options = { Archive, ClusterOption.One, from, to },
        };
        BackupKeyOptions.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            using var stop = new StopSignal(cancel);
            DateTimeOffset first = parsed.GetValue(from) is { } early ? RestoreOptions.Time(early) : DateTimeOffset.MinValue;
            DateTimeOffset last = parsed.GetValue(to) is { } late ? RestoreOptions.Time(late) : DateTimeOffset.MaxValue;
            IFileSystem files = BucketOptions.Files(parsed, stop.Token);
            ShelfClusters clusters = Clusters(files, parsed);
            BackedCluster[] line = [.. clusters.LineOf(clusters.Choose(new ClusterWish(parsed.GetValue(ClusterOption.One)))).Reverse()];
            bool isWhole = true;
            for (int i = 0; i < line.Length; i++)
            {
                // each of the line was the cluster in its time
                DateTimeOffset begin = line[i].Began is { } began && began > first ? began : first, end = i + 1 < line.Length && line[i + 1].Began is { } next && next < last ? next : last;
                if (begin <= end)
                {
                    isWhole &= List(files, parsed, clusters, line[i], begin, end, line.Length > 1, stop.Token);
                }
            }

            return Task.FromResult(isWhole ? 0 : 1);
        });
        return command;
    }

    /// <summary>Lists what a cluster has done between two moments; false when something could not be read.</summary>
    private static bool List(IFileSystem files, ParseResult parsed, ShelfClusters clusters, BackedCluster cluster, DateTimeOffset first, DateTimeOffset last, bool isOneOfSeveral, CancellationToken cancel)
    {
        BackupKeys keys = BackupKeyOptions.Read(parsed);
        if (ArchivedChanges.Of(files, BackupPath.Full(parsed.GetValue(Shelf)!), Archives(parsed), clusters, cluster, first, keys) is not { } changes)
        {
            return true;
        }

        if (isOneOfSeveral)
        {
            Console.Out.WriteLine($"cluster {cluster.Name} ({cluster.Uuid:D}){Origin(cluster)}");
        }

        using ReplayedRows? catalog = TryLoadCatalog(changes, cancel);
        if (catalog is not null)
        {
            var history = new CatalogHistory(catalog);
            changes.OtherDefinitions = transaction =>
                history.Follow(transaction).Where(change => change.Kind.Word != CatalogKind.Table.Word).Select(change => change.ToString());
        }

        var all = new ClusterChanges(files, changes, Archives(parsed), keys);
        foreach (ArchivedChange change in all.Read().TakeWhile(change => change.Time <= last).Where(change => change.Time >= first))
        {
            cancel.ThrowIfCancellationRequested();
            Console.Out.WriteLine($"{Moment(change.Time)}  LSN {Range(change)}  {change.Text}");
        }

        foreach (string finding in all.Damage)
        {
            Console.Error.WriteLine($"picodata: left out: {finding}");
        }

        return all.Damage.Count == 0 && catalog is not null;
    }

    /// <summary>The log is still listed when the backup before it is damaged.</summary>
    private static ReplayedRows? TryLoadCatalog(ArchivedChanges changes, CancellationToken cancel)
    {
        try
        {
            return changes.LoadCatalog(cancel);
        }
        catch (Exception damaged) when (damaged is BackupException or CorruptionException or InvalidDataException or IOException)
        {
            Console.Error.WriteLine($"picodata: left out: the names of objects other than tables: {damaged.Message}");
            return null;
        }
    }

    private static string Origin(BackedCluster cluster) =>
        cluster.Continues.Count == 0 ? "" : $", created from cluster {cluster.Continues[0].ClusterUuid:D}{(cluster.Began is { } began ? $" at {Moment(began)}" : "")}";

    private static string Range(ArchivedChange change) =>
        change.FirstLsn == change.LastLsn ? change.LastLsn.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"{change.FirstLsn}-{change.LastLsn}");

    private static ShelfClusters Clusters(IFileSystem files, ParseResult parsed)
    {
        string shelf = BackupPath.Full(parsed.GetValue(Shelf)!);
        foreach (string missing in Archives(parsed).Prepend(shelf).Where(directory => !files.DirectoryExists(directory)))
        {
            throw new BackupException($"{missing}: there is no such directory");
        }

        var clusters = ShelfClusters.Read(files, shelf, Archives(parsed));
        return clusters.All.Count > 0 ? clusters : throw new BackupException($"{shelf} has no backup to start from");
    }

    private static string[] Archives(ParseResult parsed) => [.. parsed.GetValue(Archive)!.Select(BackupPath.Full)];

    private static string Moment(DateTimeOffset? time) => time is { } known ? RecoveryTarget.Format(known) : "?";
}
