using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// Does the work of <c>picodata restore --database</c> for RESTORE DATABASE, inside the home's primary, one restore at a time.
/// The user never sees the backup's files. The steps check the user's rights (docs/internals/restore-objects.md).
/// </summary>
internal sealed class OwnerRestore(InstanceContext here, Membership member, InstanceRows rows, InstanceSessions sessions)
{
    private const string AskAdministrator = "the administrator can restore the database with `picodata restore`";

    private readonly SemaphoreSlim turn = new(1, 1);

    /// <inheritdoc cref="DatabaseRestorer"/>
    public Task<IReadOnlyList<RestoreLine>> RunAsync(DatabaseRestoreOrder order, CancellationToken cancel)
    {
        ObjectWish wish = order.Request.Wishes[0];
        (string, string)[] about = [("backup", order.Backup), ("database", wish.From.Database), ("as", wish.To.Database)];
        return AuditedWork.RunAsync(here.Audit, "restore", order.User, about, () => RunInTurnAsync(order, cancel));
    }

    private static void IgnoreProgress(string work, long done, long total)
    {
    }

    private async Task<IReadOnlyList<RestoreLine>> RunInTurnAsync(DatabaseRestoreOrder order, CancellationToken cancel)
    {
        await turn.WaitAsync(cancel);
        try
        {
            return await Task.Run(() => RestoreAsync(order, cancel), cancel);
        }
        catch (ConfigException failed) when (failed.InnerException is PgServerException refused)
        {
            throw refused.AsError();
        }
        catch (Exception failed) when (failed is ConfigException or BackupException or CorruptionException
            or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            // The reason can name the tables of other databases.
            here.Log.LogError("RESTORE DATABASE from backup {Backup} FAILED: {Reason}", order.Backup, failed.Message);
            throw new DbException(
                SqlStates.IoError, $"the restore from backup {order.Backup} failed",
                hint: $"try another backup; the log of instance {member.Self.Name} has the reason");
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task<IReadOnlyList<RestoreLine>> RestoreAsync(DatabaseRestoreOrder order, CancellationToken cancel)
    {
        IFileSystem files = here.Config.Buckets.Files(cancel);
        using ECDsa? signer = BackupKeyFiles.Read(here.Config.BackupSigningKey, BackupKeys.ReadSigner);
        var keys = new BackupKeys { Signers = signer is null ? [] : [signer] };
        string directory = Find(files, order);
        RequireUsable(BackupManifest.Read(files, directory, keys));
        PointInTime point = new PointInTimeSearch(files, directory, [], IgnoreProgress, cancel) { Keys = keys }.Find(null);
        var restoration = new Restoration(new StorageEnvironment(files), here.Chance.NextUuid, IgnoreProgress) { Keys = keys };
        using var past = new PastCatalog(restoration.LoadCatalog(point.RequireAll(AskAdministrator), cancel));
        var load = new ObjectLoad(
            (database, stop) => PgClient.BeginAsync(new LocalStream(sessions.Trusted), stop, database ?? PgClient.FirstDatabase),
            spaces => restoration.LoadTables(point, spaces, cancel, SpareMemory()),
            IgnoreProgress);
        return (await load.RunAsync(order.Request, past, cancel)).Lines;
    }

    /// <summary>The rows are in memory twice: as read from the backup, and in the new tables.</summary>
    private long SpareMemory() => rows.Data?.Database is { } database
        ? Math.Min(database.Options.MemtxMemory - database.UsedMemory, MachineMemory.Own.Available) / 2
        : 0;

    /// <summary>Looks among the user's own backups, then among the administrator's.</summary>
    private string Find(IFileSystem files, DatabaseRestoreOrder order)
    {
        var shelves = new OwnerShelves(files, here.Config.BackupDir, member.Identity.ClusterUuid);
        string[] own = [.. order.Owners.SelectMany(shelves.BackupsOf)];
        if (Array.Find(own, directory => Path.GetFileName(directory) == order.Backup) is { } found)
        {
            return found;
        }

        string common = Path.Combine(here.Config.BackupDir, order.Backup);
        return BackupName.IsName(order.Backup) && files.DirectoryExists(common) ? common : throw new DbException(
            SqlStates.UndefinedObject, $"there is no backup \"{order.Backup}\"",
            hint: $"your backups: {string.Join(", ", own.Select(Path.GetFileName).DefaultIfEmpty("none"))}; "
                + "_pico_backup lists the administrator's");
    }

    private void RequireUsable(BackupManifest backup)
    {
        string? kind = backup.ClusterUuid != member.Identity.ClusterUuid ? "another cluster's"
            : backup.Encryption is not null ? "an encrypted"
            : backup.IsPartial ? "a partial"
            : null;
        if (kind is not null)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"RESTORE DATABASE from {kind} backup is not supported", hint: AskAdministrator);
        }
    }
}
