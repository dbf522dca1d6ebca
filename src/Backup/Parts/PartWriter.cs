using System.Text;
using System.Text.Json;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Writes one replicaset's part of a backup, on that replicaset's primary. It writes into the backup's directory if it shares that with
/// the home, and otherwise sends the finished bytes there. Used once.
/// </summary>
public sealed class PartWriter
{
    private const int ProgressBytes = 4 << 20;

    private readonly IFileSystem files;
    private readonly Database database;
    private readonly DatabaseImage image;
    private readonly PartOrder order;
    private readonly Action<byte[]> send;
    private readonly BackupSeal? seal;
    private readonly List<string> created = [];
    private readonly TableCensus census = new();
    private readonly HashSet<uint> tables;
    private readonly long allBytes;
    private bool isShared;
    private long reported;

    /// <param name="image">All its commits are acknowledged.</param>
    /// <param name="order">As <see cref="PartCollector"/> has sent it.</param>
    public PartWriter(IFileSystem files, Database database, DatabaseImage image, ReadOnlyMemory<byte> order, Action<byte[]> send)
    {
        (this.files, this.database, this.image, this.send) = (files, database, image, send);
        this.order = JsonSerializer.Deserialize(order.Span, PartJson.Default.PartOrder)!;
        seal = this.order.DataKey is { Length: > 0 } key ? new BackupSeal(key) : null;
        tables = [.. this.order.TableIds];
        allBytes = tables.Sum(table => database.Statistics(table).RowBytes);
    }

    /// <summary>Says whether the replicaset signs and encrypts its archive. Null if it has none.</summary>
    public string? ArchiveProtection { get; init; }

    public void Write(Func<Guid> newUuid, CancellationToken cancel)
    {
        isShared = FindsMark();
        image.Restrict(space => space < SystemSpaces.FirstUserSpace || tables.Contains(space));
        CommitPace pace = database.PaceWork(cancel);
        List<BackedFile> written =
            WriteLog(cancel, out string? whyFull) is { } logs ? Count(logs, pace, cancel) : [WriteSnapshot(newUuid, pace, cancel)];
        BackedTable[] counted = [.. census.Tables()];
        using (var list = new BackupFile(Create(BackedPart.TablesName), seal))
        {
            list.Write(0, JsonSerializer.SerializeToUtf8Bytes(counted, ManifestJson.Default.IReadOnlyListBackedTable));
            written.Add(list.Complete());
        }

        if (isShared)
        {
            files.SyncDirectory(order.Directory);
        }

        if (!order.IsCopyOnly)
        {
            KeepLog();
        }

        var result = new PartResult(written, counted, whyFull, database.UsedMemory, ArchiveProtection);
        send([(byte)PartMessage.Done, .. JsonSerializer.SerializeToUtf8Bytes(result, PartJson.Default.PartResult)]);
    }

    private bool FindsMark()
    {
        try
        {
            string mark = Path.Combine(order.Directory, BackupManifest.Mark);
            return files.FileExists(mark) && BackupManifest.ReadWhole(files, mark).AsSpan().SequenceEqual(order.Mark);
        }
        catch (Exception unreachable) when (unreachable is IOException or UnauthorizedAccessException or BackupException)
        {
            return false;
        }
    }

    /// <summary>Returns null if the part has to be a snapshot.</summary>
    private List<BackedFile>? WriteLog(CancellationToken cancel, out string? whyFull)
    {
        whyFull = null;
        if (order.Since is not { } since)
        {
            return null;
        }

        IReadOnlyList<ReignRow> reigns = database.Reigns();
        if (!LogSince.IsPartOf(reigns, since))
        {
            whyFull = "its log has diverged from its part of the last backup";
            return null;
        }

        var origin = new ArchiveOrigin(database.ReplicasetUuid, database.InstanceUuid, reigns[^1].Term, database.LogComponent, reigns);
        try
        {
            var log = new LogExcerpt(origin, database.OpenCatchUp, since.Lsn, image.Lsn, "the last backup");
            return log.Write(files, order.Directory, path => new BackupFile(Create(Path.GetFileName(path)), seal), cancel);
        }
        catch (LogGoneException gone)
        {
            whyFull = gone.Message;
            created.ForEach(Delete);
            return null;
        }
    }

    private List<BackedFile> Count(List<BackedFile> logs, CommitPace pace, CancellationToken cancel)
    {
        while (image.MoveNext())
        {
            cancel.ThrowIfCancellationRequested();
            pace.Rest();
            Count(image.SpaceId, image.Tuple);
        }

        return logs;
    }

    private BackedFile WriteSnapshot(Func<Guid> newUuid, CommitPace pace, CancellationToken cancel)
    {
        using var file = new BackupFile(Create(LogFileName.Of(LogFileKind.Snap, image.Clock.Signature)), seal);
        return new SnapshotCopy(newUuid, order.Moment, pace) { KeepsSharding = true }.Write(file, image, Count, cancel);
    }

    private void Count(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (spaceId >= SystemSpaces.FirstUserSpace)
        {
            census.Add(spaceId, tuple);
        }

        if (image.PassedBytes - reported > ProgressBytes)
        {
            reported = image.PassedBytes;
            send([(byte)PartMessage.Progress, .. BitConverter.GetBytes(reported), .. BitConverter.GetBytes(allBytes)]);
        }
    }

    private IFile Create(string name)
    {
        string path = Path.Combine(order.Directory, BackedPart.PrefixOf(database.ReplicasetUuid) + name);
        IFile file;
        try
        {
            file = isShared ? files.Create(path) : new SentFile(path, send);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException && created.Count == 0)
        {
            // this machine may read the directory, but not write it
            (isShared, file) = (false, new SentFile(path, send));
        }

        created.Add(path);
        return file;
    }

    private void Delete(string path)
    {
        if (!isShared)
        {
            send([(byte)PartMessage.Delete, .. Encoding.UTF8.GetBytes(Path.GetFileName(path))]);
        }
        else if (files.FileExists(path))
        {
            files.Delete(path);
        }
    }

    private void KeepLog()
    {
        try
        {
            database.KeepLogForBackups(image.Lsn, order.IsIncremental);
        }
        catch (DbException)
        {
            // the part is complete; the next one is a snapshot if the log has gone by then
        }
    }
}
