using System.CommandLine;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Storage;
using static Picodata.Server.RestoreOptions;

namespace Picodata.Server;

/// <summary>
/// <c>picodata restore --table|--schema|--database</c>: restores objects into a running cluster (docs/operate/restore-objects.md).
/// </summary>
internal sealed class RestoreObjectsCommand(ParseResult parsed, PeerReach reach, RecoveryProgress progress, CancellationToken stop)
{
    private readonly IFileSystem files = RepositoryCommands.FilesFor(parsed, parsed.GetValue(Source), stop);
    private readonly BackupKeys keys = BackupKeyOptions.Read(parsed);
    private readonly string path = BackupPath.Full(parsed.GetValue(Source)!);
    private readonly string[] archives = [.. (parsed.GetValue(Archive) ?? []).Select(BackupPath.Full)];

    public static async Task<int> RunAsync(ParseResult parsed, PeerOptions peer, CancellationToken cancel)
    {
        TypedObject[] typed = Typed(parsed);
        using var stop = new StopSignal(cancel);
        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        try
        {
            return await new RestoreObjectsCommand(parsed, peer.Reach(parsed), progress, stop.Token).RunAsync(typed);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            progress.Dispose();
            throw new InterruptedException("the cluster is unchanged");
        }
    }

    private static TypedObject[] Typed(ParseResult parsed)
    {
        (Option<string[]> Option, CatalogKind Kind)[] kinds =
            [(Table, CatalogKind.Table), (Schema, CatalogKind.Schema), (DatabaseName, CatalogKind.Database)];
        if (Array.FindAll(kinds, kind => parsed.GetResult(kind.Option) is not null) is not [var (option, chosen)])
        {
            throw new ConfigException("specify what to restore into the running cluster with one of --table, --schema and --database");
        }

        if (FirstGiven(parsed, OfDirectories) is { } other)
        {
            throw new ConfigException(
                $"{option.Name} restores into a running cluster (--peer), {other.Name} into a directory: use only one of them");
        }

        if (parsed.GetValue(Undrop) && (FirstGiven(parsed, OfMoments) is not null || FirstGiven(parsed, [Archive]) is null))
        {
            throw new ConfigException(
                "--undrop needs --archive to find the DROP, and cannot be used with a point in time");
        }

        (string[] objects, string[] names) = (parsed.GetValue(option)!, parsed.GetValue(As) ?? []);
        return names.Length > 0 && names.Length != objects.Length
            ? throw new ConfigException(
                $"there are {objects.Length} {option.Name} and {names.Length} --as: give one --as for each, or none at all")
            : objects.Concat(names).Any(name => name.Length == 0) ? throw new ConfigException("a name cannot be empty")
            : [.. objects.Select((name, i) => new TypedObject(chosen, name, names.ElementAtOrDefault(i)))];
    }

    private static IEnumerable<string> Texts(IEnumerable<RestoreLine> lines, string what) =>
        lines.Where(line => line.What == what).Select(line => line.Text);

    private async Task<int> RunAsync(TypedObject[] typed)
    {
        // a wrong address or password is reported before the backup is read
        using (PgClient cluster = await ClusterSession.OpenAsync(reach, stop))
        {
            // An older DROP of the same name could otherwise be taken for the last.
            if (parsed.GetValue(Undrop) && await LiveArchive.CatchUpAsync(cluster, stop) is null)
            {
                throw new ConfigException("nothing was restored: the archive is behind the cluster, so it may lack the last DROP. "
                    + "See `picodata status`, or name the point in time with --before-transaction instead of --undrop");
            }
        }

        PointInTime point = await FindPointAsync(
            typed, new ClusterWish(parsed.GetValue(ClusterOption.One), Own: await ClusterSession.FindUuidAsync(reach, stop)));
        var restoration = new Restoration(new StorageEnvironment(files), Guid.NewGuid, progress.Report) { Keys = keys };
        using var past = new PastCatalog(restoration.LoadCatalog(point, stop));
        var request =
            new ObjectRequest([.. typed.Select(one => one.Wish(past, RecoveryTarget.Format(point.Time)))], parsed.GetValue(Undrop));
        var load = new ObjectLoad(
            (database, cancel) => ClusterSession.OpenAsync(reach, cancel, database),
            spaces => restoration.LoadTables(point, spaces, stop),
            progress.Report);
        return parsed.GetValue(Plan)
            ? TellPlan(point, await load.PlanAsync(request, past, stop)) : Tell(point, await load.RunAsync(request, past, stop));
    }

    private async Task<PointInTime> FindPointAsync(TypedObject[] typed, ClusterWish whose)
    {
        RecoveryTarget? target = Moment(parsed, archives.Length > 0);
        var drops = new DropSearch(files, path, archives, keys, whose);
        if (parsed.GetValue(Undrop))
        {
            ArchivedChange drop = drops.Find(typed, progress.Report, stop);
            string when = RecoveryTarget.Format(drop.Time);
            Console.Out.WriteLine($"the last DROP of {string.Join(", ", typed)} was committed at {when}, LSN {drop.FirstLsn}");
            target = RecoveryTarget.Before(drop.FirstLsn);
        }

        PointInTime Find(RecoveryTarget? wish) => new PointInTimeSearch(files, path, archives, progress.Report, stop)
        {
            Keys = keys,
            Verifies = !parsed.GetValue(Plan),
            AcceptsLess = parsed.GetValue(Less),
            Whose = whose,
        }.Find(wish);

        PointInTime point = Find(target);
        if (target == RecoveryTarget.Newest && point.LeftOut.Count > 0 && point.Cluster == whose.Own)
        {
            using PgClient cluster = await ClusterSession.OpenAsync(reach, stop);
            point = await LiveArchive.FindPresentAsync(cluster, Find, stop) ?? point;
        }

        point = point with { Remarks = [.. point.Remarks.Union(drops.Damage)] };
        return parsed.GetValue(Plan) || parsed.GetValue(Less) ? point : point.RequireAll(RestoreReport.AskForLess);
    }

    private int TellPlan(PointInTime point, RestoreLine[] lines)
    {
        TableWish[] tables = [.. lines.Where(line => line.What == RestoreLine.Table).Select(line => new TableWish(line.Text, line.Name!))];
        string text = new RestorePlan(files, point, keys, $"the cluster at {string.Join(", ", reach.Addresses)}", tables)
        {
            Spaces = [.. lines.Where(line => line.Space != 0).Select(line => line.Space)],
        }.Text(stop);
        progress.Dispose();
        IEnumerable<string> findings =
        [
            .. lines.Where(line => line.What == RestoreLine.Object).Select(line => $" also restored: {line.Text} {line.Name}"),
            .. Texts(lines, RestoreLine.Note).Select(note => $" note: {note}"),
            .. Texts(lines, RestoreLine.LeftOut).Select(finding => $" will be LEFT OUT: {finding}"),
        ];
        Console.Out.WriteLine(string.Join('\n', findings.Prepend(text)));
        return point.LeftOut.Count > 0 || Texts(lines, RestoreLine.LeftOut).Any() ? RestoreReport.Incomplete : 0;
    }

    private int Tell(PointInTime point, LoadedObjects loaded)
    {
        progress.Dispose();
        RestoreReport.TellRemarks(point.Remarks.Except(point.LeftOut));
        string moment = $"as it was at {RecoveryTarget.Format(point.Time)}, LSN {point.Place.Lsn}";
        foreach (RestoreLine line in loaded.Lines.Where(line => line.What == RestoreLine.Object))
        {
            Console.Out.WriteLine($"{line.Text} {line.Name} is restored {moment}");
        }

        foreach (LoadedTable table in loaded.Tables)
        {
            Console.Out.WriteLine(
                $"{table.As} holds {table.Name} {moment}: {table.Rows} rows, compared by fingerprint {table.Fingerprint}");
        }

        foreach (string note in Texts(loaded.Lines, RestoreLine.Note))
        {
            Console.Error.WriteLine($"picodata: note: {note}");
        }

        return RestoreReport.TellLeftOut([.. point.LeftOut, .. loaded.LeftOut]);
    }
}
