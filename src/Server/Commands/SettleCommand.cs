using System.CommandLine;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// <c>picodata settle REPLICASET</c>: goes on without a replicaset that is lost for good (docs/operate/lost-replicaset.md).
/// </summary>
internal static class SettleCommand
{
    private static readonly Argument<string> Replicaset = new("REPLICASET") { Description = "Name of the lost replicaset" };

    private static readonly Option<string?> Backup = new("--path", "-p")
    {
        HelpName = "BACKUPS",
        Description = "Fill its buckets from this backup, or from the newest one in this directory or at s3://BUCKET/PREFIX",
    };

    private static readonly Option<string[]> Archive = new("--archive")
    {
        HelpName = "DIR",
        Description = "Log archive (archive_dir), for the commits after the backup; repeat it if instances had separate archives",
    };

    private static readonly Option<bool> Less = new("--incomplete")
    {
        Description = "Use a damaged archive as far as it can be read, and exit with code 3",
    };

    private static readonly Option<bool> GiveUp = new("--give-up")
    {
        Description = "Give up its rows, and reopen its buckets empty. With --path, this applies only to tables that cannot be filled",
    };

    private static readonly Option<Guid[]> Rollback = new("--rollback")
    {
        HelpName = "ID",
        Description = "Roll back a transaction that the plan only presumes to be committed; may be given several times",
    };

    private static readonly Option<bool> Plan = new("--plan")
    {
        Description = "Show what is lost and what would be done; change nothing (the default without --execute)",
    };

    private static readonly Option<bool> Execute = new("--execute")
    {
        Description = "Run the plan. This expels the replicaset permanently. If it is interrupted, run it again",
    };

    public static Command Create()
    {
        var command = new Command(
            "settle", "Resolve a lost replicaset: end its transactions, and fill its buckets from a backup or give up their rows");
        command.Arguments.Add(Replicaset);
        foreach (Option option in new Option[] { Backup, RepositoryCommands.Also, Archive, Less, GiveUp, Rollback, Plan, Execute })
        {
            command.Options.Add(option);
        }

        BackupKeyOptions.AddTo(command);
        BucketOptions.AddTo(command);
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", 60);
        command.SetAction((parsed, cancel) => RunAsync(parsed, peer, cancel));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, PeerOptions peer, CancellationToken cancel)
    {
        if (parsed.GetValue(Plan) && parsed.GetValue(Execute))
        {
            throw new ConfigException("--plan and --execute cannot be used together");
        }

        if (parsed.GetValue(Backup) is null && (parsed.GetValue(Archive) is { Length: > 0 } || parsed.GetValue(Less)))
        {
            throw new ConfigException("--archive and --incomplete need a base backup: --path BACKUPS");
        }

        using var stop = new StopSignal(cancel);
        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        string name = parsed.GetValue(Replicaset)!;
        var wish =
            new SettleWish(name, parsed.GetValue(Rollback) ?? [], parsed.GetValue(GiveUp), parsed.GetValue(Less), parsed.GetValue(Execute));
        Func<SettleState, LostPart>? open = parsed.GetValue(Backup) is null ? null : state => Open(parsed, state, progress, stop.Token);
        var run = new SettleRun(wish, new SettleCalls(peer.Reach(parsed), name, stop.Token), open, Console.Out, progress);
        try
        {
            return await run.RunAsync();
        }
        catch (PeerException failed) when (run.HasBegun)
        {
            throw new ConfigException($"{failed.Message}\nThe completed steps are kept: run the command again to continue");
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            throw new InterruptedException(run.HasBegun ? "run the command again to continue" : "nothing was changed");
        }
    }

    /// <summary>Only backups of the cluster that had the replicaset will do.</summary>
    private static LostPart Open(ParseResult parsed, SettleState state, RecoveryProgress progress, CancellationToken cancel)
    {
        IFileSystem files = RepositoryCommands.FilesFor(parsed, parsed.GetValue(Backup), cancel);
        string path = BackupPath.Full(parsed.GetValue(Backup)!);
        string[] archives = [.. (parsed.GetValue(Archive) ?? []).Select(BackupPath.Full)];
        Guid[] known = BackupSource.KindOf(files, path) switch
        {
            BackupSourceKind.Backup => [BackupManifest.Read(files, path).ClusterUuid],
            BackupSourceKind.Shelf => [.. ShelfClusters.Read(files, path, archives).All.Select(cluster => cluster.Uuid)],
            BackupSourceKind.Copy => throw new ConfigException(
                $"{path} is a copy of an instance's directory: start it in place of the lost one, then see `picodata recover --plan`"),
            _ => throw new ConfigException(BackupSource.WhyNothing(files, path)),
        };
        Guid meant = state.Clusters.FirstOrDefault(known.Contains);
        if (meant == Guid.Empty)
        {
            throw new ConfigException($"{path} has no backup of cluster {state.Clusters[0]:D}; `picodata backup list` shows what it has");
        }

        var search = new PointInTimeSearch(files, path, archives, progress.Report, cancel)
        {
            Keys = BackupKeyOptions.Read(parsed),
            Whose = new ClusterWish($"{meant:D}"),
        };
        return LostPart.Open(files, search, state.Uuid, progress.Report, cancel);
    }
}
