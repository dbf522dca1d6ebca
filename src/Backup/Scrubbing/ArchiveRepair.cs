using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Rewrites damaged and missing logs of an archive from the rows that all archives together still have. Each archive divides the rows
/// into its own logs, so a file cannot simply be copied. Sealed logs are left alone: a server cannot decrypt them, and must not sign
/// what it has read from a disk.
/// </summary>
/// <param name="roots">All archives, the damaged one too.</param>
/// <param name="owner">The UUID under which they hold the log.</param>
public sealed class ArchiveRepair(IFileSystem files, IReadOnlyList<string> roots, Guid owner, CancellationToken cancel)
{
    /// <summary>Returns false if a row is nowhere. A file is replaced only by a complete one.</summary>
    public bool TryRepair(ArchiveFinding finding)
    {
        ArchiveIndex archive = ArchiveIndex.Read(files, roots, owner);
        if (finding.End is not { } end || archive.Logs.Any(log => log.IsSealed && BackupPath.Parent(log.Path) == finding.Run))
        {
            return false;
        }

        // Each term and each restore point begins a log. The last log is written first, so an interruption loses no row.
        IEnumerable<long> starts = archive.Logs.Where(log => log.Point is not null || log.StartLsn + 1 == log.TermStart)
            .Select(log => log.StartLsn).Where(lsn => lsn > finding.Start && lsn < end);
        long[] bounds = [finding.Start, .. starts.Distinct().Order(), end];
        try
        {
            for (int i = bounds.Length - 2; i >= 0; i--)
            {
                Rewrite(finding.Run, bounds[i], bounds[i + 1]);
            }

            return true;
        }
        catch (BackupException)
        {
            return false;
        }
    }

    private static LogHeader HeaderOf(ArchivedLog source, in LogTransaction first)
    {
        LogRow row = first.Rows[0];
        string? point = SchemaKeys.RestorePoint(row.Body.SpaceId, first.Block.Bytes(row.Body.Tuple));
        DateTimeOffset time = ArchivedTransaction.TimeOf(first.Rows[^1].Header);
        ArchivedLog log = source with { Time = time, Point = point, IsSealed = false, Previous = null };
        return new(LogFileKind.Xlog, log.Instance, VClock.Of(row.Header.ReplicaId, row.Header.Lsn - 1)) { OtherLines = log.Lines };
    }

    private void Rewrite(string run, long start, long end)
    {
        var unsealed = new UnsealedFiles(files, BackupKeys.None);
        ArchiveIndex archive = ArchiveIndex.Read(unsealed, roots, owner, from: start);
        ArchivedLog source = archive.Logs.Where(log => log.StartLsn <= start && archive.LastOf(log) > start).MaxBy(log => log.Term)
            ?? throw Lost(start);
        using var cursor = new ArchiveCursor(unsealed, archive, new LogPlace(source.Term, source.TermStart, start));
        WholeFile.Write(files, Path.Combine(run, LogFileName.Of(LogFileKind.Xlog, start)), file =>
        {
            using var blocks = new BlockEncoder(new BlockEncoderOptions { Compress = true });
            long length = 0;
            while (cursor.Place.Lsn < end)
            {
                cancel.ThrowIfCancellationRequested();
                if (!cursor.MoveNext(out LogTransaction transaction) || cursor.Place.Term != source.Term || cursor.Place.Lsn > end)
                {
                    throw Lost(start);
                }

                if (length == 0)
                {
                    Append(HeaderOf(source, transaction).Encode());
                }

                Add(blocks, transaction);
                if (blocks.Length >= BlockFormat.TargetPayload || cursor.Place.Lsn == end)
                {
                    Append(blocks.Seal().Span);
                    blocks.Clear();
                }
            }

            Append(BlockFormat.EofMarker);

            void Append(ReadOnlySpan<byte> bytes)
            {
                file.Write(length, bytes);
                length += bytes.Length;
            }
        });
    }

    private static void Add(BlockEncoder blocks, in LogTransaction transaction)
    {
        blocks.BeginTransaction();
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            blocks.Rows.WriteRaw(transaction.Block.Bytes(row.Whole));
        }

        blocks.EndTransaction();
    }

    private static BackupException Lost(long start) => new($"no archive has all rows of the log after LSN {start}");
}
