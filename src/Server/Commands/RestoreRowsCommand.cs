using System.CommandLine;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary><c>picodata restore --rows</c>: loads the rows that <c>--rows-later</c> has left out into the running cluster.</summary>
internal static class RestoreRowsCommand
{
    public static async Task<int> RunAsync(ParseResult parsed, PeerOptions peer, CancellationToken cancel)
    {
        if (RestoreOptions.FirstGiven(parsed, [.. RestoreOptions.OfDirectories, .. RestoreOptions.OfObjects, .. RestoreOptions.OfMoments,
            RestoreOptions.Archive, RestoreOptions.Plan]) is { } other)
        {
            throw new ConfigException(
                $"--rows loads the rows that --rows-later left out into a running cluster, and cannot be used with {other.Name}");
        }

        using var stop = new StopSignal(cancel);
        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        using PgClient cluster = await ClusterSession.OpenAsync(peer.Reach(parsed), stop.Token);
        IFileSystem files = RepositoryCommands.FilesFor(parsed, parsed.GetValue(RestoreOptions.Source), stop.Token);
        string backup = BackupPath.Full(parsed.GetValue(RestoreOptions.Source)!);
        BackupSource.Require(files, backup);
        try
        {
            IReadOnlyList<BackedTable> loaded =
                await new LaterRows(files, backup, BackupKeyOptions.Read(parsed), progress.Report).LoadAsync(cluster, stop.Token);
            progress.Dispose();
            foreach (BackedTable table in loaded)
            {
                Console.Out.WriteLine($"{table.Name} has its {table.Rows} rows, compared by fingerprint {table.Fingerprint}");
            }

            Console.Out.WriteLine("Make a backup now: those that this cluster has made so far do not hold these rows");
            return 0;
        }
        catch (Exception broken) when (broken is PgServerException or IOException)
        {
            throw new ConfigException($"{broken.Message}\nThe rows loaded so far are kept: run the command again to continue");
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            progress.Dispose();
            throw new InterruptedException("run the command again to continue");
        }
    }
}
