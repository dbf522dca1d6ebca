using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Log;
using Picodata.Storage.Recovery;

namespace Picodata.Storage;

/// <summary>
/// A snapshot that is received from another instance and replaces everything that a directory holds.
///
/// V1 Until the snapshot is whole and synced, nothing that was there is touched.
/// V2 From the moment at which it has the name <c>*.snap.received</c>, it counts: old files are put aside (<c>.superseded</c>), the log that begins there is made, then it gets its name. A
///    start that finds it in between goes on there (<see cref="FinishInterrupted"/>), so old and new files are never mixed.
/// V3 Rows of replica-local spaces of the old files go over into the new one when told, where their space is replica-local there too.
/// The directory must be locked, and no database open on it. Used by one thread.
/// </summary>
public sealed class ReceivedSnapshot : IDisposable
{
    /// <summary>The working name of a copy, where it needs one.</summary>
    internal const string Part = "copy.part";

    internal const string Superseded = ".superseded";

    private const string Received = ".received";

    private readonly StorageEnvironment environment;
    private readonly string directory;
    private readonly Queue<(uint SpaceId, ReadOnlyMemory<byte> Tuple)> localRows;
    private readonly HashSet<uint> localSpaces = [];
    private readonly PendingFile pending;
    private readonly SnapWriter writer;

    private ReceivedSnapshot(StorageEnvironment environment, string directory, LogHeader header, IEnumerable<(uint, ReadOnlyMemory<byte>)> localRows)
    {
        this.environment = environment;
        this.directory = directory;
        this.localRows = new Queue<(uint, ReadOnlyMemory<byte>)>(localRows);
        string name = Path.Combine(directory, LogFileName.Of(LogFileKind.Snap, header.VClock.Signature) + Received);
        pending = environment.Files.CreatePending(name, Path.Combine(directory, Part));
        var options = new SnapWriterOptions { Timestamp = environment.Time.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0 };
        writer = new SnapWriter(pending.Content, header, options);
    }

    /// <summary>Rows received so far.</summary>
    public long Rows { get; private set; }

    /// <summary>Begins; what an earlier attempt left is removed.</summary>
    /// <param name="instance">UUID of the instance that will own the directory.</param>
    /// <param name="clock">The other's vector clock at the image.</param>
    /// <param name="localRows">In the order of a snapshot (<see cref="Database.LocalRows"/>).</param>
    /// <param name="renumbering">Needed when <see cref="AddBlocks"/> brings rows whose numbers do not follow those before.</param>
    public static ReceivedSnapshot Begin(
        StorageEnvironment environment, string directory, Guid instance, VClock clock,
        IEnumerable<(uint SpaceId, ReadOnlyMemory<byte> Tuple)> localRows, RowRenumbering? renumbering = null)
    {
        IReadOnlyList<string> lines = new FileOrigin(HistoryLines.Unknown) { HasLog = true }.ToHeader();
        var header = new LogHeader(LogFileKind.Snap, instance, clock.With(0, 0)) { OtherLines = renumbering is null ? lines : [.. lines, renumbering.ToHeader()] };
        return new ReceivedSnapshot(environment, directory, header, localRows);
    }

    /// <summary>Adds the remaining rows as another snapshot stores them. Only for a snapshot without replica-local rows.</summary>
    public void AddBlocks(ReadOnlySpan<byte> stored) => writer.AddBlocks(stored);

    /// <summary>Adds a row; rows come in the order of the other's image.</summary>
    public void Add(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (spaceId == SystemSpaces.Space && DefinitionReader.ReadSpace(tuple) is { IsLocal: true } space)
            localSpaces.Add(space.Id);
        AddLocalBefore(spaceId);
        writer.AddRow(spaceId, tuple);
        Rows++;
    }

    /// <summary>All rows are there: makes the directory one that holds this snapshot and nothing else (V2).</summary>
    public void Complete()
    {
        AddLocalBefore(uint.MaxValue);
        writer.Complete();
        pending.Commit();
        FinishInterrupted(environment, directory);
    }

    /// <summary>Without <see cref="Complete"/>: gives up, nothing has happened.</summary>
    public void Dispose()
    {
        writer.Dispose();
        pending.Dispose();
    }

    /// <summary>Goes on where a process ended that was putting a received snapshot in its place; does nothing when there is none.</summary>
    public static void FinishInterrupted(StorageEnvironment environment, string directory)
    {
        IFileSystem files = environment.Files;
        IReadOnlyList<FileEntry> entries = files.List(directory);
        string? received = entries.Select(entry => entry.Name).LastOrDefault(name => name.EndsWith(Received, StringComparison.Ordinal));
        if (received is null)
            return;
        foreach (FileEntry old in entries.Where(entry => entry.Name.EndsWith(Superseded, StringComparison.Ordinal)))
            files.Delete(Path.Combine(directory, old.Name));
        PutAside(files, directory, entries);
        BeginLog(files, directory, Path.Combine(directory, received));
        files.Rename(Path.Combine(directory, received), Path.Combine(directory, received[..^Received.Length]));
        files.SyncDirectory(directory);
        environment.Log.LogInformation("{Directory} now holds a new copy of the rows; old files, if any, end in {Ending}", directory, Superseded);
    }

    /// <summary>
    /// A directory in which another instance begins, by the operator's order: files of the one that was there are put aside as a copy's predecessors are.
    /// No database may be open on it.
    /// </summary>
    /// <param name="instance">UUID of the one that begins: its own files stay.</param>
    public static void PutForeignAside(StorageEnvironment environment, string directory, Guid instance)
    {
        IReadOnlyList<FileEntry> entries = environment.Files.List(directory);
        string? newest = entries.Select(entry => entry.Name).LastOrDefault(name => LogFileName.TryParse(name, out _, out _, out _));
        if (newest is null || LogFileReader.ReadHeader(environment.Files, Path.Combine(directory, newest)).Instance == instance)
            return;
        PutAside(environment.Files, directory, entries);
        environment.Log.LogWarning("files of another instance in {Directory} were set aside: their names end in {Ending}, and they are removed like old snapshots", directory, Superseded);
    }

    /// <summary>An empty finished log that begins with the snapshot's state, as a clean stop leaves one.</summary>
    private static void BeginLog(IFileSystem files, string directory, string snapshot)
    {
        byte[] start = new byte[LogHeader.MaxLength];
        using (IFile file = files.OpenRead(snapshot))
            start = start[..file.Read(0, start)];
        if (!LogHeader.TryParse(start, LogFileKind.Snap, out LogHeader header, out _, out LogProblem? problem))
            throw problem!.ToException(snapshot, LogFileKind.Snap);
        string log = Path.Combine(directory, LogFileName.Of(LogFileKind.Xlog, header.VClock.Signature));
        PendingFile.WriteAll(files, log, [.. new LogHeader(LogFileKind.Xlog, header.Instance, header.VClock).Encode(), .. BlockFormat.EofMarker]);
    }

    private static void PutAside(IFileSystem files, string directory, IReadOnlyList<FileEntry> entries)
    {
        NewestLogMark.Remove(files, directory);
        foreach (FileEntry entry in entries)
        {
            string path = Path.Combine(directory, entry.Name);
            if (!entry.IsDirectory && LogFileName.TryParse(entry.Name, out _, out _, out _))
                files.Rename(path, path + Superseded);
        }
        files.SyncDirectory(directory);
    }

    /// <summary>True for the name of a file that a new copy has replaced.</summary>
    internal static bool IsSuperseded(string name) => name.EndsWith(Superseded, StringComparison.Ordinal);

    private void AddLocalBefore(uint spaceId)
    {
        while (localRows.TryPeek(out (uint SpaceId, ReadOnlyMemory<byte> Tuple) row) && row.SpaceId < spaceId)
        {
            localRows.Dequeue();
            if (localSpaces.Contains(row.SpaceId))
                writer.AddRow(row.SpaceId, row.Tuple.Span, isLocal: true);
        }
    }
}
