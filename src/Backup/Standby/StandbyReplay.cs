using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>Returns a test for the rows of a table that a bucket map gives to a replicaset.</summary>
public delegate Func<ReadOnlySpan<byte>, bool> OwnedRows(uint table, byte[] map, string replicaset);

/// <summary>Where a standby reads its source's logs.</summary>
public sealed record StandbySource(IFileSystem Files, IReadOnlyList<string> Archives, Func<BackupKeys> Keys, OwnedRows OwnedRows);

/// <summary>
/// Applies the archive of another cluster to the database of a standby's home (docs/internals/standby.md).
///
/// T1 Each commit takes the standby from one consistent point of the source to a later one, and holds the new position.
/// T2 Nothing is skipped. At damage or a gap the standby stays where it is.
/// T3 One commit ends the standby.
/// Used by one thread at a time. After an exception, the caller goes on with a new instance.
/// </summary>
public sealed class StandbyReplay : IDisposable
{
    private readonly Database database;
    private readonly StandbySource source;
    private readonly ForeignCommit commit;
    private readonly CancellationToken cancel;
    private SourceLogs? logs;

    /// <summary>Does not read the archive yet, so a standby without one can be paused and promoted.</summary>
    public StandbyReplay(Database database, StandbySource source, CancellationToken cancel)
    {
        (this.database, this.source, this.cancel, commit) = (database, source, cancel, new ForeignCommit(database));
        Position = StandbyPosition.Of(database) ?? throw new BackupException("this cluster is not a standby");
    }

    public StandbyPosition Position { get; private set; }

    internal SourceLogs Logs => logs ??= new SourceLogs(new UnsealedFiles(source.Files, source.Keys()), source.Archives, Position, cancel);

    /// <inheritdoc cref="SourceLogs.Renew"/>
    public void Renew() => logs?.Renew();

    /// <inheritdoc cref="SourceLogs.Obstacle"/>
    public string? Obstacle() => Logs.Obstacle();

    /// <summary>A time of the source's clock up to which the standby has all commits. It may be in the future.</summary>
    public DateTimeOffset CurrentUntil()
    {
        DateTimeOffset until = Logs.At(Position).Min(log =>
            log.Ahead().FirstOrDefault(next => next.IsChange)?.Time
            ?? (log.Obstacle() is null ? log.Archive.CompleteUntil : null) ?? DateTimeOffset.MinValue);
        return until > Position.Time ? until : Position.Time;
    }

    /// <summary>Why a delayed standby stays behind for much longer than its delay; null if it does not.</summary>
    public string? WrongDate(RecoveryTarget limit, DateTimeOffset now) =>
        Logs.Home.Ahead().FirstOrDefault(next => limit.Excludes(next.Place.Lsn, next.Time)) is { } first
        && first.Time - now > TimeSpan.FromMinutes(10)
            ? $"the source's commit with LSN {first.Place.Lsn} is dated {RecoveryTarget.Format(first.Time)}, which is in the future; "
                + "check the clocks of both sites, and pass that commit with a delay of 0"
            : null;

    /// <summary>Commits one step. Returns false if the archive has no further consistent point up to the limit.</summary>
    /// <param name="limit">Not a restore point's name (<see cref="StandbyTarget"/>).</param>
    public bool Advance(RecoveryTarget limit)
    {
        if (Logs.NextPoint(Position, limit.Excludes) is not { } point)
        {
            return false;
        }

        if (database.UsedMemory > database.Options.MemtxMemory)
        {
            throw new DbException(SqlStates.OutOfMemory, "the rows exceed `instance.memtx.memory`; raise it on the standby's home");
        }

        SourcePart[] unmarked = [.. Position.Parts.Where(part => point.Parts.All(marked => marked.Uuid != part.Uuid))];
        foreach (SourcePart left in unmarked.Where(part => part.HoldsRows))
        {
            DeleteRowsOf(left.Replicaset);
            Logs.Close(left);
        }

        var merge = new StepMerge(Logs.Home.Take(point.Home));
        foreach (MarkedPart part in point.Parts)
        {
            merge.AddPart(Logs.Of(part).Take(part.Place), isNew: !Position.Parts.Any(known => known.Uuid == part.Uuid && known.HoldsRows));
        }

        merge.WriteTo(commit);
        SourcePart[] parts =
        [
            .. point.Parts.Select(part => new SourcePart(part.Replicaset, part.Uuid, part.Place, HoldsRows: true)),
            .. unmarked.Select(part => part with { HoldsRows = false }),
        ];
        CommitAt(Position with { Place = point.Home, Time = point.Time, Parts = parts });
        return true;
    }

    public void SetPaused(bool isPaused) => CommitAt(Position with { IsPaused = isPaused });

    /// <summary>T3.</summary>
    public void Promote(DateTimeOffset now)
    {
        commit.Add(StandbyRows.End(database, new FormerCluster(Position.Cluster, Position.Place.Lsn, now)));
        commit.Commit();
    }

    public void Dispose() => logs?.Dispose();

    private void CommitAt(StandbyPosition next)
    {
        commit.Add([next.ToRow()]);
        commit.Commit();
        Position = next;
    }

    /// <summary>No mark says where the log of a drained or lost replicaset ends. The other logs have the rows that still exist.</summary>
    private void DeleteRowsOf(string replicaset)
    {
        foreach (byte[] map in StandbyRows.SourceMaps(database))
        {
            if (SchemaKeys.Map(SystemSpaces.Schema, map) is var (table, owners) && owners.Contains(replicaset))
            {
                commit.DeleteWhere(table, source.OwnedRows(table, map, replicaset));
            }
        }
    }
}
