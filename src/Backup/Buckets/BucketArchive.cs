using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// Writes committed transactions into an archive in a bucket, where a log is there whole or not at all, and nothing can be appended.
///
/// J1 Each append is a log of its own in one run, the tail, and is there when <see cref="Append"/> returns.
/// J2 The same rows collect in large logs of a second run. When one of them is there, what it holds goes from the tail, oldest first. So every archived row is in some log at every moment, though not always in the same:
///    who misses one that he has seen in a list finds its rows by listing anew (<see cref="ArchiveIndex.Renew"/>).
/// J3 No two runs have a name, also when nothing is there under it: a storage may do late what its caller has given up long since.
/// J4 What cannot be removed does not end the archive: there are storages that let nobody delete.
/// After a failure both runs are over, as W3 of <see cref="ArchiveRun"/> says.
/// </summary>
public sealed class BucketArchive : IArchiveWriter
{
    /// <summary>Who reads the archive reads so many small logs at most; they are many only where they are small.</summary>
    private const int AppendsALog = 256;

    /// <summary>More than come, and few enough to hold nobody up.</summary>
    private const int RemovalsAnAppend = 3;

    private readonly IFileSystem files;
    private readonly ArchiveRun tail, large;
    private readonly Queue<(string Path, long LastLsn)> removable = new();
    private readonly HashSet<string> unfinished = [];
    private int appends;
    private long keptUpTo = -1;

    /// <param name="root">The archive, an address.</param>
    /// <param name="afterLsn">What comes first follows this LSN.</param>
    /// <param name="attempt">How many a term's primary has made before, whatever became of them (J3).</param>
    /// <param name="fileBytes">A large log is finished when it has so many bytes.</param>
    /// <param name="seal">Null: logs are in clear.</param>
    public BucketArchive(IFileSystem files, string root, ArchiveOrigin origin, long afterLsn, int attempt, long fileBytes = 64L << 20, ArchiveSeal? seal = null)
    {
        this.files = files;
        string cluster = ArchiveRun.DirectoryOf(root, origin.Cluster);
        tail = new ArchiveRun(
            files, Path.Combine(cluster, ArchiveRun.NameOf(origin.Term, attempt * 2)), origin, afterLsn, fileBytes: 1, Target((path, last) => removable.Enqueue((path, last))), seal);
        large = new ArchiveRun(files, Path.Combine(cluster, ArchiveRun.NameOf(origin.Term, (attempt * 2) + 1)), origin, afterLsn, fileBytes, Target(static (_, _) => { }), seal);
    }

    /// <inheritdoc/>
    public long Lsn => tail.Lsn;

    /// <inheritdoc/>
    public void Append(ReadOnlyMemory<byte> rows)
    {
        tail.Append(rows);
        large.Append(rows);
        if (++appends % AppendsALog == 0)
            large.EndLog();
        for (int i = 0; i < RemovalsAnAppend && large.Lsn > keptUpTo && removable.TryPeek(out (string Path, long LastLsn) oldest) && oldest.LastLsn <= large.Lsn; i++)
            Remove();
    }

    /// <inheritdoc/>
    public void NoteIdle(DateTimeOffset now) => tail.NoteIdle(now);

    /// <inheritdoc/>
    public void NoteMarks() => tail.NoteMarks();

    /// <inheritdoc/>
    public void Finish(bool isLast = true)
    {
        large.Finish(isLast);
        while (removable.Count > 0 && large.Lsn > keptUpTo)
            Remove();
    }

    /// <summary>Parts of logs that were not finished cost room: they go, if the storage answers; else with the next <see cref="ArchiveRetention"/>.</summary>
    public void Dispose()
    {
        tail.Dispose();
        large.Dispose();
        try
        {
            foreach (string path in unfinished)
                files.Delete(path + BucketUpload.Note);
        }
        catch (IOException)
        {
            // as said
        }
    }

    private RunFiles Target(Action<string, long> complete) => new(
        path =>
        {
            unfinished.Add(path);
            return files.Create(path);
        },
        (file, last) =>
        {
            unfinished.Remove(file.Path);
            complete(file.Path, last);
        }, Working: "", IsWhole: true);

    /// <summary>J4: after a failure the next large log is waited for.</summary>
    private void Remove()
    {
        try
        {
            files.Delete(removable.Peek().Path);
            removable.Dequeue();
        }
        catch (IOException)
        {
            keptUpTo = large.Lsn;
        }
    }
}
