using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Reads the transactions that follow a place, in their order and without a hole, wherever in the archive they stand. Where a log is damaged it goes on with another that holds
/// the same rows; where there is none it ends, and <see cref="ArchiveIndex.Damage"/> tells why. A log that goes while it is read is looked for in another one (X3). Used by one thread.
/// </summary>
internal sealed class ArchiveCursor(IFileSystem files, ArchiveIndex index, LogPlace place) : IDisposable
{
    /// <summary>The newest block of a log may be torn, or about to be written: then the log ends before it.</summary>
    public static readonly LogReadOptions Options = new() { Damage = DamagePolicy.Skip, AcceptTornTail = true };

    private const int RenewalsInARow = 10;

    private ArchivedLog? log;
    private LogFileReader? reader;
    private int renewals;

    /// <summary>The block of the next transaction. A log that has grown is read on from there.</summary>
    private (string? Path, long Offset) next;

    /// <summary>Where the last transaction ends that was given.</summary>
    public LogPlace Place { get; private set; } = place;

    /// <summary>When it was made; null before the first.</summary>
    public DateTimeOffset? Time { get; private set; }

    /// <summary>Gives the next transaction, valid until the next call.</summary>
    public bool MoveNext(out LogTransaction transaction)
    {
        while (true)
        {
            try
            {
                bool isThere = Find(out transaction);
                renewals = 0;
                return isThere;
            }
            catch (FileNotFoundException) when (renewals++ < RenewalsInARow)
            {
                reader?.Dispose();
                (log, reader) = (null, null);
                index.Renew();
            }
        }
    }

    /// <summary>Looks at the archive again, so that the next transactions include those that were archived meanwhile.</summary>
    public void Renew(long keptAfter)
    {
        reader?.Dispose();
        (log, reader) = (null, null);
        index.RenewAfter(keptAfter);
    }

    public void Dispose() => reader?.Dispose();

    private bool Find(out LogTransaction transaction)
    {
        while (log is not null || TryOpen())
        {
            while (Place.Lsn < index.LastOf(log!) && reader!.TryReadTransaction(out transaction))
            {
                RowHeader first = transaction.Rows[0].Header, last = transaction.Rows[^1].Header;
                if (last.Lsn <= Place.Lsn)
                    continue;
                if (first.Lsn != Place.Lsn + 1)
                    break;
                Place = new LogPlace(log!.Term, log.TermStart, last.Lsn);
                Time = ArchivedTransaction.TimeOf(last);
                next = (log.Path, transaction.Block.Rows[^1].Header.Lsn == last.Lsn ? reader.Position : transaction.Offset);
                return true;
            }
            Leave();
        }
        transaction = default;
        return false;
    }

    private bool TryOpen()
    {
        log = index.After(Place) ?? index.AfterDamage(Place);

        // Damage before the place does not matter. After it, the next LSN does not follow, and the log is left.
        reader = log is null ? null : LogFileReader.Open(files, log.Path, Options);
        reader?.SkipTo(next.Path == log!.Path ? next.Offset : 0);
        return log is not null;
    }

    /// <summary>A log that did not hold what it should is not asked again.</summary>
    private void Leave()
    {
        if (Place.Lsn < index.LastOf(log!))
        {
            string found = reader!.Problems.FirstOrDefault(problem => problem.IsError) is { } problem ? log!.Describe(problem) : $"{log!.Path}: {ProblemOfSeal() ?? $"the row after LSN {Place.Lsn} is missing"}";
            index.EndAt(log!, Place.Lsn, found);
            next = default; // a repair moves the blocks
        }
        reader!.Dispose();
        (log, reader) = (null, null);
    }

    private string? ProblemOfSeal()
    {
        using IFile file = files.OpenRead(log!.Path);
        return (file as SealedLog)?.Problem;
    }
}
