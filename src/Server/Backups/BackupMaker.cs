using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary><c>BACKUP</c> (docs/internals/backup.md): on the home's primary, which has every other replicaset write its own part. Owns what is known of a backup that is being made.</summary>
internal sealed class BackupMaker(InstanceContext here, Membership member, InstanceRows rows, BackupConfigurations configurations)
{
    private const string OmissionPrefix = "the backup does not hold ";

    private readonly BackupTurn turn = new(here.Time);

    private volatile BackupWork? backupWork;
    private volatile bool isUnasked;

    /// <summary>A backup is being made that nobody has asked for: who asks for one waits for its end, for he cannot know of it.</summary>
    public bool IsUnasked
    {
        get => isUnasked;
        set => isUnasked = value;
    }

    /// <summary>Gives a parameter of the cluster; null while it is not known.</summary>
    public required Func<string, Datum?> Parameter { get; init; }

    /// <summary>A backup whose rows are being written.</summary>
    private sealed record BackupWork(string Name, string Directory, DateTimeOffset Begun, long Started, DatabaseImage Image, long Bytes, BackupParts Parts);

    /// <summary>Makes one, and tells log and audit log of it.</summary>
    public async ValueTask<BackupAnswer> MakeAsync(Coordinator coordinator, BackupWish wish, CancellationToken cancel)
    {
        string where = wish.Root ?? here.Config.BackupDir;
        here.Log.LogInformation("backup started in {Root}", where);
        try
        {
            (string, string)[] about = [("directory", where), ("instance_name", member.Self.Name), ("incremental", wish.IsIncremental ? "asked for" : "no")];
            about = wish.Owner is { } owner ? [.. about, ("database", owner.Database)] : about;
            return await AuditedWork.RunAsync(here.Audit, "backup", wish.User, about, async () => await MakeOnlyAsync(coordinator, wish, cancel), made => [("backup", made.Name)]);
        }
        catch (Exception failed) when (failed is DbException or OperationCanceledException or PeerException)
        {
            string reason = failed is OperationCanceledException ? "the backup was cancelled, its client disconnected, or this instance is no longer primary" : failed.Message;
            here.Log.LogError("backup FAILED in {Root}: {Reason}", where, reason);
            throw;
        }
    }

    private async ValueTask<BackupAnswer> MakeOnlyAsync(Coordinator coordinator, BackupWish wish, CancellationToken cancel)
    {
        string root = PlaceOf(wish.Root);
        if (wish.Owner is null)
        {
            await turn.TakeAsync(() => IsUnasked, cancel);
        }
        else
        {
            turn.TakeForOwner();
        }

        try
        {
            var remarks = new List<string>();
            string? name = null;
            while (name is null)
            {
                remarks.Clear();
                name = await TryWriteBackupAsync(coordinator, root, wish, remarks, cancel);
            }

            remarks.ForEach(remark => here.Log.Log(LevelOf(remark), "backup {Name}: {Remark}", name, remark));
            return new BackupAnswer(name, BackupPath.IsInBucket(root) ? root : $"{root} on the machine of instance {member.Self.Name}", remarks);
        }
        catch (DiskFullException full)
        {
            throw new DbException(SqlStates.DiskFull, $"there is not enough space for a backup in {root}: {full.Message}", hint: "the unfinished backup was removed, and the data are unchanged", cause: full);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw new DbException(SqlStates.IoError, $"no backup could be written to {root}: {failed.Message}", hint: "the data are unchanged; the next backup removes anything left of this one", cause: failed);
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Every backup of a cluster has the same omissions, so they are no warning.</summary>
    private static LogLevel LevelOf(string remark) =>
        remark.StartsWith(OmissionPrefix, StringComparison.Ordinal) ? LogLevel.Information : LogLevel.Warning;

    /// <summary>Where a backup is to stand.</summary>
    /// <param name="said">Null: nothing was.</param>
    private string PlaceOf(string? said)
    {
        try
        {
            return said is null ? here.Config.BackupDir : BackupPath.Full(said);
        }
        catch (BackupException unfit)
        {
            throw new DbException(SqlStates.InvalidParameterValue, unfit.Message, cause: unfit);
        }
    }

    /// <summary>Null when another cluster, which has the same shelf, has taken the name in this moment.</summary>
    private async Task<string?> TryWriteBackupAsync(Coordinator coordinator, string root, BackupWish wish, List<string> remarks, CancellationToken cancel)
    {
        try
        {
            return await WriteBackupAsync(coordinator, root, wish, remarks, cancel);
        }
        catch (BackupNameTakenException taken)
        {
            here.Log.LogInformation("the backup gets another name: {Reason}", taken.Message);
            return null;
        }
    }

    /// <summary>A second that nobody has taken for a name: others may have the same shelf, and the same schedule.</summary>
    private async Task<long> TakeSecondAsync(Database database, string root, CancellationToken cancel)
    {
        while (true)
        {
            (long second, long number) = database.TakeBackupSecond(here.Time.GetUtcNow().ToUnixTimeSeconds());
            await database.WaitDurableAsync(number, cancel);
            if (!await Task.Run(() => here.Config.Buckets.Files(cancel).DirectoryExists(Path.Combine(root, BackupName.Of(second))), cancel))
            {
                return second;
            }
        }
    }

    private async Task<string> WriteBackupAsync(Coordinator coordinator, string root, BackupWish wish, List<string> remarks, CancellationToken cancel)
    {
        Database database = rows.Data!.Database;
        long second = await TakeSecondAsync(database, root, cancel);
        string program = await Task.Run(() => ProgramFiles.Sha256, cancel);
        IReadOnlyList<InstanceConfiguration> configured = await configurations.AskAllAsync(cancel);
        remarks.AddRange(configurations.DescribeUnarchived(configured));
        using ClusterCut cut = await CutAsync(coordinator, wish, cancel);
        ClusterMark positions = await cut.ConfirmAsync();
        (DatabaseImage image, LogPlace reign) = (cut.Image, positions.Home);
        var parts = new BackupParts(cut, positions);
        var about = new BackupManifest
        {
            Name = BackupName.Of(second),
            Version = ProgramVersion.Text,
            ProgramSha256 = program,
            Moment = cut.Time,
            ClusterName = member.Identity.ClusterName,
            ClusterUuid = member.Identity.ClusterUuid,
            Instance = member.Self.Name,
            Replicaset = member.Self.ReplicasetName,
            OtherReplicasets = cut.Owners,
            MissingReplicasets = cut.Absent,
            Term = reign.Term,
            TermStart = reign.TermStart,
            Omitted = BackupOmissions.Of(database.Schema, ServiceCookie.IsIn(here.Files.Disk, here.Files.Directory)) with
            {
                AwaitedBackups = WaitingTables.BackupsIn(image),
            },
        };
        backupWork = new BackupWork(about.Name, root, about.Moment, here.Time.GetTimestamp(), image, BytesOfRows(database), parts);
        var order = new BackupOrder(root, about, database.InstanceUuid, configured)
        {
            Folders = ProgramFiles.ToBackUp(wish.WithProgram, here.Config.ShareDir),
            Parts = parts.Sources(here.Config.ArchiveProtection, remark => Add(remarks, remark)),
            IsCopyOnly = wish.Owner is not null,
        };
        var origin = new ArchiveOrigin(member.Identity.ClusterUuid, database.InstanceUuid, reign.Term, database.LogComponent, database.Reigns());
        BackupManifest made = await Task.Run(() => WriteBackup(order, wish.IsIncremental ? origin : null, image, remarks, cancel), cancel);
        here.Log.LogInformation(
            "backup {Name} is complete in {Root}: {Rows} rows up to LSN {Lsn}, {Bytes} bytes{Parent}",
            made.Name, root, made.Rows, made.Lsn, made.Bytes, made.Parent is { } parent ? $", based on {parent.Name}" : "");
        remarks.AddRange(about.Omitted.Describe().Select(omitted => OmissionPrefix + omitted));
        if (made.IsPartial)
        {
            remarks.Add($"this backup is PARTIAL: it lacks the rows of replicaset {string.Join(", ", made.MissingReplicasets)}, and can be restored only with --incomplete");
        }

        remarks.AddRange(here.Config.ArchiveDir is null || !cut.HasParts ? [] : parts.DescribeMissingSpares(member.Model));
        if (!order.IsCopyOnly)
        {
            KeepLogForNext(database, made.Lsn, wish.IsIncremental);
            await Task.Run(() => LookAtRetention(root, remarks), cancel);
        }

        return made.Name;
    }

    private async Task<ClusterCut> CutAsync(Coordinator coordinator, BackupWish wish, CancellationToken cancel)
    {
        var order = new CutOrder { Spare = here.Config.ArchiveDir is null ? [] : BackupParts.Spare(member.Model), IsPartial = wish.IsPartial };
        try
        {
            ClusterCut cut = await coordinator.CutAsync(order, cancel);
            if (!cut.HasParts)
            {
                cut.MergeRows();
            }

            return cut;
        }
        catch (DbException away) when (away.SqlState == SqlStates.ConnectionFailure && !wish.IsPartial)
        {
            throw new DbException(away.SqlState, away.Message, away.Detail, "make the backup again when the replicaset is back; BACKUP OPTION (ALLOW_PARTIAL = true) saves the rows of the others now", cause: away);
        }
    }

    /// <summary>Parts are written side by side.</summary>
    private static void Add(List<string> remarks, string remark)
    {
        lock (remarks)
        {
            remarks.Add(remark);
        }
    }

    /// <summary>Who sets backup_keep expects that it rules all backups, and it rules behind scheduled ones.</summary>
    private void LookAtRetention(string root, List<string> remarks)
    {
        if (Parameter("backup_keep") is not { AsInt: > 0 and var keep } || Parameter("backup_schedule") is not { AsText.Length: 0 })
        {
            return;
        }

        int found = BackupShelf.List(here.Reachable, root, passesOver: true).Count(backup => backup.Manifest?.ClusterUuid == member.Identity.ClusterUuid);
        if (found > keep)
        {
            remarks.Add($"{found} backups are kept, although backup_keep is {keep}: that limit is applied only after scheduled backups. To remove older backups, run: picodata backup prune {root} --keep {keep} --cluster {member.Identity.ClusterUuid:D}");
        }
    }

    /// <summary>What somebody who asks for an incremental backup wants is a backup: where there cannot be one, it is a full one, and says why.</summary>
    /// <param name="origin">The log that an incremental one holds; null when a full one was asked for.</param>
    private BackupManifest WriteBackup(BackupOrder order, ArchiveOrigin? origin, DatabaseImage image, List<string> remarks, CancellationToken cancel)
    {
        using ECDsa? signer = BackupKeyFiles.Read(here.Config.BackupSigningKey, BackupKeys.ReadSigner);
        IFileSystem reachable = here.ReachableAt(Parameter("backup_rate")?.AsInt ?? 0, cancel);
        var writer = new BackupWriter(reachable, here.Chance.NextUuid) { Signer = signer, Recipients = BackupKeyFiles.Read(here.Config.BackupEncryptionKey, BackupKeys.ReadRecipients) ?? [], Pace = rows.Data!.Database.PaceWork(cancel) };
        LookAtProtection(reachable, writer, order.Root, remarks);
        if (origin is null)
        {
            return writer.Write(order, image, cancel);
        }

        string whyFull;
        try
        {
            if (FindParent(reachable, order, origin, writer, out whyFull) is { } parent)
            {
                return writer.Write(order, new LogSince(parent, origin, rows.Data!.Database.OpenCatchUp), image, cancel);
            }
        }
        catch (LogGoneException gone)
        {
            whyFull = gone.Message;
        }

        remarks.Add($"this is a full backup, not an incremental one: {whyFull}");
        return writer.Write(order, image, cancel);
    }

    /// <summary>Every instance of the first tier may become the home's primary one day, and then makes backups with its own configuration.</summary>
    private void LookAtProtection(IFileSystem reachable, BackupWriter writer, string root, List<string> remarks)
    {
        if (BackupShelf.Newest(reachable, root, member.Identity.ClusterUuid) is not var (directory, before))
        {
            return;
        }

        if (before.Encryption is not null && writer.Recipients.Count == 0)
        {
            remarks.Add($"this backup is NOT ENCRYPTED, although {before.Name} was: instance {member.Self.Name} has no backup_encryption_key");
        }

        if (writer.Signer is null && reachable.FileExists(Path.Combine(directory, BackupManifest.SignatureName)))
        {
            remarks.Add($"this backup is not signed, although {before.Name} was: instance {member.Self.Name} has no backup_signing_key");
        }
    }

    private BackupLink? FindParent(IFileSystem reachable, BackupOrder order, ArchiveOrigin origin, BackupWriter writer, out string whyFull)
    {
        var keys = new BackupKeys { Signers = writer.Signer is { } signer ? [signer] : [] };
        whyFull = order.About.IsPartial ? "a replicaset cannot be reached" : "tables have rows in several replicasets, and an instance runs a version before 0.3.0";
        return order.About.IsPartial || (order.About.OtherReplicasets.Count > 0 && order.Parts.Count == 0) ? null : LogSince.FindParent(reachable, order.Root, origin.Cluster, origin.Reigns, keys, writer.Recipients, out whyFull);
    }

    /// <summary>The backup is made, whatever becomes of this: without it the next one may have to be full.</summary>
    private void KeepLogForNext(Database database, long lsn, bool isIncremental)
    {
        try
        {
            database.KeepLogForBackups(lsn, isIncremental);
        }
        catch (DbException refused)
        {
            here.Log.LogInformation("the log after this backup is not kept, so the next backup may have to be full: {Reason}", refused.Message);
        }
    }

    /// <summary>How far the present one is; null when none is being made.</summary>
    public BackupProgress? TellProgress()
    {
        if (!turn.IsTaken || backupWork is not { } work)
        {
            return null;
        }

        long done = work.Image.PassedBytes + work.Parts.Progress.Done, total = Math.Max(done, work.Bytes + work.Parts.Progress.Total);
        double? left = done == 0 ? null : here.Time.GetElapsedTime(work.Started).TotalSeconds * (total - done) / done;
        return new BackupProgress(work.Name, work.Directory, work.Begun, done, total, left is { } seconds ? Math.Round(seconds, 1) : null);
    }

    /// <summary>Bytes of the rows that a backup would hold.</summary>
    public static long BytesOfRows(Database database) => database.Schema.Spaces.Where(space => space is { IsLocal: false, IsTemporary: false, IsView: false }).Sum(space => database.Statistics(space.Id).RowBytes);
}
