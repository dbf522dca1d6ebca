using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>A transaction of a standby's source, copied out of the archive.</summary>
/// <param name="Place">The position of its last row.</param>
/// <param name="IsChange">False for bookkeeping, and for a replicaset's copy of global rows.</param>
internal sealed record SourceTransaction(long FirstLsn, LogPlace Place, DateTimeOffset Time, bool IsChange, IReadOnlyList<RowChange> Rows)
{
    public ClusterMark? Mark => Rows is [{ IsDelete: false } only] ? ClusterMark.Read(only.SpaceId, only.Bytes) : null;

    /// <summary>The tables that it creates, alters, truncates or drops.</summary>
    public IEnumerable<uint> RedefinedTables => Rows.Select(row => row.RedefinedTable).OfType<uint>().Distinct();

    /// <summary>The transactions over several replicasets that it decides.</summary>
    public IEnumerable<Guid> Decides =>
        Rows.Where(row => !row.IsDelete).Select(row => SchemaKeys.Decision(row.SpaceId, row.Bytes)).OfType<Guid>();

    /// <summary>The transactions over several replicasets whose records it removes.</summary>
    public IEnumerable<Guid> Ends =>
        Rows.Where(row => row.IsDelete).Select(row => SchemaKeys.SharedTransaction(row.SpaceId, row.Bytes)).OfType<Guid>();

    /// <summary>For a replicaset's copy of global rows, the LSN of the home that it reaches; otherwise null.</summary>
    public long? HomeLsn
    {
        get
        {
            if (Rows.LastOrDefault(row => !row.IsDelete && row.SchemaKey == KeyFamily.HomePosition.Text).Bytes is not { } bytes)
            {
                return null;
            }

            var position = new MsgPackReader(bytes);
            position.ReadArrayHead();
            position.Skip();
            position.Skip();
            return position.ReadInt64();
        }
    }

    public static SourceTransaction Copy(in LogTransaction transaction, LogPlace place, DateTimeOffset time)
    {
        var rows = new List<RowChange>(transaction.Rows.Length);
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            if (row.Header.Type is RequestType.Insert or RequestType.Replace or RequestType.Delete && body.Problem is null)
            {
                bool isDelete = row.Header.Type == RequestType.Delete;
                rows.Add(new RowChange(body.SpaceId, transaction.Block.Bytes(isDelete ? body.Key : body.Tuple).ToArray(), isDelete));
            }
            else if (row.Header.Type != RequestType.Nop)
            {
                throw new BackupException($"the row with LSN {row.Header.Lsn} cannot be applied: {body.Problem ?? $"{row.Header.Type}"}");
            }
        }

        return new SourceTransaction(transaction.Rows[0].Header.Lsn, place, time, SchemaKeys.ChangesRows(transaction), rows);
    }

    /// <summary>True if it gives buckets to another replicaset than the home.</summary>
    public bool SpreadsBeyond(string home)
    {
        var maps = new SpreadingMaps(home);
        foreach (RowChange row in Rows)
        {
            maps.Take(row.SpaceId, row.Bytes, row.IsDelete);
        }

        return maps.AreLeft;
    }

    /// <summary>True if it truncates or drops the table.</summary>
    public bool Empties(uint table) =>
        Rows.Any(row => row.SpaceId == (row.IsDelete ? SystemSpaces.Space : SystemSpaces.Truncate) && row.RedefinedTable == table);
}
