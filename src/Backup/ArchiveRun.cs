using System.Globalization;
using System.Text;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Whose log is archived.</summary>
/// <param name="Instance">UUID of the primary.</param>
/// <param name="Term">Its term.</param>
/// <param name="Component">Component of the vector clock that the log's LSNs count in.</param>
/// <param name="Reigns">All reigns of its log, by term.</param>
public sealed record ArchiveOrigin(Guid Cluster, Guid Instance, long Term, int Component, IReadOnlyList<ReignRow> Reigns)
{
    /// <summary>The clusters that this one goes on from.</summary>
    public IReadOnlyList<FormerCluster> Continues { get; init; } = [];
}

/// <summary>Who makes the files of a run, and is told when nothing more comes.</summary>
/// <param name="Complete">Gets a log that has its end, and the LSN of its last row.</param>
/// <param name="Working">What follows a file's name until its first rows are safe.</param>
/// <param name="IsWhole">A file comes into being when it is complete, and is synced then only: in buckets.</param>
internal sealed record RunFiles(Func<string, IFile> Create, Action<IFile, long> Complete, string Working = LogFileName.InProgress, bool IsWhole = false);

/// <summary>Takes the committed log into an archive. Used by one thread at a time.</summary>
public interface IArchiveWriter : IDisposable
{
    /// <summary>Everything up to here is archived durably.</summary>
    long Lsn { get; }

    /// <summary>Writes transactions, and returns when they are safe. After an exception only <see cref="IDisposable.Dispose"/> may be called.</summary>
    /// <param name="rows">Whole transactions as they stand in the log, which continue what came before.</param>
    void Append(ReadOnlyMemory<byte> rows);

    /// <summary>All that was committed until now is archived. Costs no sync: what a loss of power takes of it was not needed.</summary>
    void NoteIdle(DateTimeOffset now);

    /// <summary>Notes beside the logs which marks were appended (<see cref="MarkNotes"/>). Does nothing when there is no new one.</summary>
    void NoteMarks();

    /// <summary>Nothing more comes: a last log without rows proves where the run ends.</summary>
    /// <param name="isLast">That log also says that nothing was committed since.</param>
    void Finish(bool isLast = true);
}

/// <summary>
/// Writes committed transactions into an archive, as logs of a directory of its own.
///
/// W1 A run has one writer: its name is the cluster, the term, and a number that the term's only primary gives out. So an old primary that does not know yet that it is deposed harms nobody.
/// W2 What <see cref="Append"/> has taken is synced when it returns, and so is the file's name, which it gets with its first rows.
///    Each block is synced before the next one is written, so a crash can tear the last block only.
/// W3 After a failure the run is over: the next one begins behind <see cref="Lsn"/>, whatever the failed write has left behind that.
/// W4 A log holds rows of one term, and begins with a restore point when it holds one: headers alone tell which history a row is of, and where the named moments are.
/// Used by one thread at a time.
/// </summary>
public sealed class ArchiveRun : IArchiveWriter
{
    /// <summary>Buffers for one transaction of a million rows are not kept for the next small ones.</summary>
    private const int LargestKept = 16 << 20;

    /// <summary>A sealed log ends after so many appends, because a standby checks all its frames each time that it has grown.</summary>
    private const int MostSealedAppends = 2048;

    /// <summary>File of a run that tells until when nothing was committed behind its last row: LSN and time.</summary>
    internal const string IdleName = "idle";

    private readonly IFileSystem files;
    private readonly string directory;
    private readonly ArchiveOrigin origin;
    private readonly long fileBytes;
    private readonly RunFiles target;
    private readonly ArchiveSeal? seal;
    private readonly MarkNotes marks = new();
    private BlockEncoder block = NewBlock();
    private IFile? file;
    private string? unnamed;
    private long position;
    private int appends;
    private long added;
    private long nextTerm;
    private DateTimeOffset addedTime;
    private VClock? previous;

    /// <param name="directory">The run's own; made.</param>
    /// <param name="afterLsn">What comes first follows this LSN.</param>
    /// <param name="fileBytes">A log is finished when it has so many bytes.</param>
    /// <param name="seal">Null: logs are in clear, as far as <paramref name="target"/> does not encrypt them.</param>
    internal ArchiveRun(IFileSystem files, string directory, ArchiveOrigin origin, long afterLsn, long fileBytes, RunFiles target, ArchiveSeal? seal = null)
    {
        this.seal = seal;
        this.files = files;
        this.directory = directory;
        this.origin = origin;
        this.fileBytes = fileBytes;
        this.target = target;
        Lsn = added = afterLsn;
    }

    /// <inheritdoc/>
    public long Lsn { get; private set; }

    /// <summary>Begins a run; makes its directory.</summary>
    /// <param name="root">The archive.</param>
    /// <param name="afterLsn">What comes first follows this LSN.</param>
    /// <param name="fileBytes">A log is finished when it has so many bytes.</param>
    /// <param name="seal">Null: logs are in clear.</param>
    public static ArchiveRun Begin(IFileSystem files, string root, ArchiveOrigin origin, long afterLsn, long fileBytes = 64L << 20, ArchiveSeal? seal = null)
    {
        string cluster = DirectoryOf(root, origin.Cluster);
        for (int number = 0; ; number++)
        {
            string directory = Path.Combine(cluster, NameOf(origin.Term, number));
            if (files.DirectoryExists(directory) && files.List(directory).Any(entry => !entry.Name.EndsWith(LogFileName.InProgress, StringComparison.Ordinal)))
                continue;
            files.CreateDirectory(directory);
            foreach (string made in (string[])[cluster, root, Path.GetDirectoryName(root) ?? root])
                files.SyncDirectory(made);
            return new ArchiveRun(files, directory, origin, afterLsn, fileBytes, new RunFiles(files.Create, static (_, _) => { }), seal);
        }
    }

    /// <summary>Where the runs of a cluster are.</summary>
    public static string DirectoryOf(string root, Guid cluster) => Path.Combine(root, cluster.ToString("D"));

    /// <summary>The archive of the replicasets other than the home. It has a directory for each, as <paramref name="root"/> has one for each cluster.</summary>
    public static string RootOfParts(string root, Guid cluster) => DirectoryOf(root, cluster) + ".replicasets";

    /// <summary>A run's name: in the order of the names the terms rise, and the runs of each.</summary>
    internal static string NameOf(long term, int number) => string.Create(CultureInfo.InvariantCulture, $"{term:D10}-{number:D6}");

    /// <summary>The term in a run's name; the highest of all for what is none.</summary>
    internal static long TermOf(string name) => long.TryParse(name.Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out long term) ? term : long.MaxValue;

    /// <inheritdoc/>
    public void Append(ReadOnlyMemory<byte> rows)
    {
        for (int start = 0; start < rows.Length;)
        {
            ArchivedTransaction next = ArchivedTransaction.Read(rows.Span, start);
            if (next.FirstLsn != added + 1)
                throw new InvalidOperationException($"LSN {next.FirstLsn} does not continue an archive that ends at {added}");
            if (file is not null && (next.Point is not null || next.FirstLsn == nextTerm))
                FinishFile();
            if (file is null)
                CreateFile(next.Time, next.Point);
            Add(rows.Span[start..next.End], next);
            if (next.Mark is { } mark)
                marks.Add(mark);
            start = next.End;
        }
        Flush();
        if (position >= fileBytes || (file is SealedLogWriter && ++appends >= MostSealedAppends))
            FinishFile();
    }

    /// <inheritdoc/>
    public void NoteIdle(DateTimeOffset now)
    {
        string path = Path.Combine(directory, IdleName);
        bool isInBucket = BackupPath.IsInBucket(path);
        using IFile note = !isInBucket && files.FileExists(path) ? files.OpenReadWrite(path) : files.Create(path);
        note.Write(0, Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Lsn:D20} {now.UtcDateTime:O}\n"))); // always as long
        if (isInBucket)
            note.Sync();
    }

    /// <inheritdoc/>
    public void NoteMarks() => marks.Write(files, directory);

    /// <summary>What <see cref="NoteIdle"/> has noted last in a run; null when there is nothing that can be read.</summary>
    internal static (long Lsn, DateTimeOffset Until)? ReadIdle(IFileSystem files, string directory)
    {
        string path = Path.Combine(directory, IdleName);
        if (!files.FileExists(path))
            return null;
        using IFile note = files.OpenRead(path);
        Span<byte> bytes = stackalloc byte[64];
        string[] parts = Encoding.ASCII.GetString(bytes[..note.Read(0, bytes)]).TrimEnd().Split(' ');
        return parts.Length == 2 && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long lsn)
            && DateTimeOffset.TryParseExact(parts[1], "O", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset until) ? (lsn, until) : null;
    }

    /// <summary>The next rows begin another log.</summary>
    internal void EndLog()
    {
        if (file is not null)
            FinishFile();
    }

    /// <inheritdoc/>
    public void Finish(bool isLast = true)
    {
        if (file is null && previous is null)
            return;
        EndLog();
        CreateFile(addedTime, null, endsOnlyRun: !isLast);
        FinishFile();
    }

    public void Dispose()
    {
        file?.Dispose();
        block.Dispose();
    }

    private void Add(ReadOnlySpan<byte> rows, in ArchivedTransaction transaction)
    {
        if (rows.Length >= BlockFormat.LargePayload)
        {
            WriteLarge(rows, transaction);
            return;
        }
        block.BeginTransaction();
        block.Rows.WriteRaw(rows);
        block.EndTransaction();
        (added, addedTime) = (transaction.LastLsn, transaction.Time);
    }

    /// <summary>Writes one block without a copy. A sealed log makes a frame of each piece; only the last has the new LSN.</summary>
    private void WriteLarge(ReadOnlySpan<byte> rows, in ArchivedTransaction transaction)
    {
        const int Piece = 4 << 20;
        Flush();
        Span<byte> fixheader = stackalloc byte[BlockFormat.FixheaderSize];
        BlockFormat.WriteFixheader(fixheader, isCompressed: false, (uint)rows.Length, Crc32C.Compute(rows));
        WritePiece(fixheader);
        for (; rows.Length > Piece; rows = rows[Piece..])
            WritePiece(rows[..Piece]);
        (added, addedTime) = (transaction.LastLsn, transaction.Time);
        WriteNamed(rows);
        Lsn = target.IsWhole ? Lsn : added;
    }

    private void WritePiece(ReadOnlySpan<byte> bytes)
    {
        file!.Write(position, bytes);
        position += bytes.Length;

        // Readers accept only one torn frame at the end of a log.
        if (file is SealedLogWriter && !target.IsWhole)
            file.Sync();
    }

    private void Flush()
    {
        if (block.IsEmpty)
            return;
        ReadOnlyMemory<byte> bytes = block.Seal();
        WriteNamed(bytes.Span);
        Lsn = target.IsWhole ? Lsn : added;
        if (block.Length <= LargestKept)
        {
            block.Clear();
            return;
        }
        block.Dispose();
        block = NewBlock();
    }

    private static BlockEncoder NewBlock() => new(new BlockEncoderOptions { TargetPayload = int.MaxValue, Compress = true });

    private void WriteNamed(ReadOnlySpan<byte> bytes)
    {
        if (file is SealedLogWriter log)
            log.Newest = (added, addedTime);
        file!.Write(position, bytes);
        if (!target.IsWhole)
            file.Sync();
        position += bytes.Length;
        if (unnamed is null)
            return;
        files.Rename(unnamed, unnamed[..^LogFileName.InProgress.Length]);
        files.SyncDirectory(directory);
        unnamed = null;
    }

    private void CreateFile(DateTimeOffset time, string? point, bool endsOnlyRun = false)
    {
        ReignRow reign = origin.Reigns.LastOrDefault(reign => reign.StartLsn <= added + 1);
        nextTerm = origin.Reigns.Select(later => later.StartLsn).Where(start => start > added + 1).DefaultIfEmpty(long.MaxValue).Min();
        string path = Path.Combine(directory, LogFileName.Of(LogFileKind.Xlog, added));
        var clock = VClock.Of(origin.Component, added);
        var header = new LogHeader(LogFileKind.Xlog, origin.Instance, clock, previous) { OtherLines = new ArchivedLog(path, added, reign.Term, reign.StartLsn, time, point) { IsSealed = seal is not null, Continues = origin.Continues, Previous = previous, EndsOnlyRun = endsOnlyRun }.Lines };
        unnamed = target.Working.Length > 0 ? path + target.Working : null;
        if (unnamed is not null && files.FileExists(unnamed))
            files.Delete(unnamed);
        byte[] text = header.Encode();
        file = target.Create(unnamed ?? path);
        if (seal is not null)
            file = new SealedLogWriter(file, seal) { Newest = (added, time) };
        file.Write(0, text);
        (position, appends) = (text.Length, 0);
        previous = clock;
    }

    private void FinishFile()
    {
        Flush();
        WriteNamed(BlockFormat.EofMarker);
        if (target.IsWhole)
            file!.Sync();
        Lsn = added;
        target.Complete(file!, added);
        file!.Dispose();
        file = null;
    }
}

/// <summary>One transaction among rows as a log has them.</summary>
/// <param name="End">Offset behind it.</param>
/// <param name="Point">The name that it gives to its moment, or null.</param>
internal readonly record struct ArchivedTransaction(int End, long FirstLsn, long LastLsn, DateTimeOffset Time, string? Point)
{
    /// <summary>The mark that it logs, or null.</summary>
    public ClusterMark? Mark { get; init; }

    public static ArchivedTransaction Read(ReadOnlySpan<byte> rows, int start)
    {
        var reader = new MsgPackReader(rows, start);
        long first = 0;
        string? point = null;
        while (true)
        {
            RowBody body = default;
            if (!RowHeader.TryRead(ref reader, out RowHeader header, out string problem) || (header.Type != RequestType.Nop && !RowBody.TryRead(header.Type, rows, ref reader, out body)))
                throw new InvalidOperationException($"a row of this instance's log cannot be read: {problem}");
            first = first == 0 ? header.Lsn : first;
            point ??= SchemaKeys.RestorePoint(body.SpaceId, rows.Slice(body.Tuple.Start, body.Tuple.Length));
            if (header.IsLast)
                return new ArchivedTransaction(reader.Position, first, header.Lsn, TimeOf(header), point) { Mark = ClusterMark.Read(body.SpaceId, rows.Slice(body.Tuple.Start, body.Tuple.Length)) };
        }
    }

    public static DateTimeOffset TimeOf(in RowHeader header) => DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Round(header.Timestamp * 1000));
}
