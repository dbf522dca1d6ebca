using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>What the replays of all replicasets in one restore share.</summary>
/// <param name="Files">Opens encrypted files.</param>
/// <param name="Progress">Receives the step, what is done and what is to do.</param>
internal sealed record ReplayContext(IFileSystem Files, Action<string, long, long> Progress, CancellationToken Cancel)
{
    /// <summary>Null: the rows of all tables are wanted.</summary>
    public TableChoice? Only { get; init; }

    /// <summary>Receives the ids of the transactions that are decided in the replayed logs; null if nobody needs them.</summary>
    public HashSet<Guid>? Decided { get; init; }

    /// <summary>The bytes that the result may take, and also the rows of one replicaset beside it; null for no limit.</summary>
    public long? MemoryLimit { get; init; }

    /// <summary>Adds a row; 53200 beyond <see cref="MemoryLimit"/>.</summary>
    public void Add(ReplayedRows rows, uint spaceId, ReadOnlySpan<byte> tuple)
    {
        rows.Add(spaceId, tuple);
        RequireRoom(rows);
    }

    public bool Wants(uint spaceId) => Only?.Has(spaceId) != false;

    public Action<long, long> Report(string step) => (done, total) => Progress(step, done, total);

    /// <summary>Applies a log to rows, and returns the position and time that it reaches.</summary>
    /// <param name="end">Null for the end of the archive. Otherwise <see cref="CorruptionException"/> if the log does not lead
    /// there.</param>
    public (LogPlace Place, DateTimeOffset? Time) Replay(ReplayedRows rows, ArchiveIndex archive, LogPlace start, LogPlace? end)
    {
        Func<uint, ReadOnlyMemory<byte>, bool> includes = Includes;
        using var cursor = new ArchiveCursor(Files, archive, start);
        long last = end?.Lsn ?? archive.End;
        while (cursor.Place.Lsn < last && cursor.MoveNext(out LogTransaction transaction))
        {
            Cancel.ThrowIfCancellationRequested();
            rows.Apply(transaction, includes);
            RequireRoom(rows);
            Progress("replaying", (cursor.Place.Lsn - start.Lsn) * 100 / (last - start.Lsn), 100);
        }

        if (end is { } wanted && cursor.Place != wanted)
        {
            string advice = string.Join("; ", archive.Damage.DefaultIfEmpty("run the command again, or use an older backup"));
            throw new CorruptionException(
                DamageKinds.LsnStep, $"the log of {archive.Cluster:D}", -1, $"logs that lead to {wanted}", $"the end at {cursor.Place}",
                advice);
        }

        return (cursor.Place, cursor.Time);
    }

    /// <summary>Throws <see cref="RowsDifferException"/> unless the wanted tables have the recorded counts and fingerprints.</summary>
    public void Compare(string what, IEnumerable<BackedTable> recorded, TableCensus found)
    {
        string[] differences = [.. BackupCheck.Differences(Comparable(recorded), Comparable(found.Tables()))];
        if (differences.Length > 0)
        {
            throw new RowsDifferException(what, differences);
        }
    }

    private void RequireRoom(ReplayedRows rows)
    {
        if (MemoryLimit is { } limit && rows.UsedMemory > limit)
        {
            throw new DbException(
                SqlStates.OutOfMemory, $"the rows to restore need more than the {Math.Max(0, limit) >> 20} MiB that the instance can spare",
                hint: "the administrator can restore them with `picodata restore`, which uses its own memory");
        }
    }

    private IEnumerable<BackedTable> Comparable(IEnumerable<BackedTable> tables) =>
        tables.Where(table => Wants(table.Id) && !StandaloneRows.TellWhoSomebodyIs(table.Id));

    private bool Includes(uint spaceId, ReadOnlyMemory<byte> tupleOrKey)
    {
        if (Decided is not null && SchemaKeys.Decision(spaceId, tupleOrKey.Span) is { } id)
        {
            Decided.Add(id);
        }

        return Wants(spaceId) && !StandaloneRows.IsLeftOut(spaceId, tupleOrKey.Span);
    }
}

/// <summary>Rows that were replayed are not those that the backup has counted.</summary>
internal sealed class RowsDifferException(string what, IReadOnlyList<string> differences)
    : BackupException($"{what} does not hold the expected rows after replay: do not use it\n  {string.Join("\n  ", differences)}")
{
    public IReadOnlyList<string> Differences => differences;
}
