using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Backup;

/// <summary>The log between two cuts, written into an incremental backup as a run of an archive.</summary>
/// <param name="open">Reads the log from one LSN to another; returns null if it does not reach back so far.</param>
/// <param name="parent">For messages: what ends at <paramref name="after"/>.</param>
internal sealed class LogExcerpt(ArchiveOrigin origin, Func<long, long, LogCatchUp?> open, long after, long upTo, string parent)
{
    private const int PieceBytes = 8 << 20;

    /// <summary>In parts of 16 MiB it fits into an upload.</summary>
    private const long FileBytes = 64L << 30;

    /// <summary>Throws <see cref="LogGoneException"/> if the log does not lead from one cut to the other.</summary>
    public List<BackedFile> Write(IFileSystem files, string directory, Func<string, BackupFile> create, CancellationToken cancel)
    {
        var made = new List<BackedFile>();

        // the files need no temporary names: the manifest says what is complete
        var target = new RunFiles(create, (file, _) => made.Add(((BackupFile)file).Complete()), Working: "");
        using LogCatchUp log = open(after, upTo) ?? throw Gone("that part of the log has already been removed");
        using var run = new ArchiveRun(files, directory, origin, after, FileBytes, target);
        while (Read(log, out ReadOnlyMemory<byte> rows))
        {
            cancel.ThrowIfCancellationRequested();
            run.Append(rows);
        }

        if (run.Lsn != upTo)
        {
            throw Gone($"it ends at LSN {run.Lsn}");
        }

        run.Finish();
        return made;
    }

    private bool Read(LogCatchUp log, out ReadOnlyMemory<byte> rows)
    {
        try
        {
            return log.TryRead(PieceBytes, out rows);
        }
        catch (Exception gone) when (gone is CorruptionException or FileNotFoundException)
        {
            throw Gone(gone.Message);
        }
    }

    private LogGoneException Gone(string reason) => new($"the log after {parent}, from LSN {after + 1} on, cannot be read: {reason}");
}
