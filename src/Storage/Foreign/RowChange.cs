using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>One change that another database has logged.</summary>
/// <param name="Bytes">The new row, or the primary key of the deleted one.</param>
public readonly record struct RowChange(uint SpaceId, byte[] Bytes, bool IsDelete = false)
{
    /// <summary>The table that the change creates, alters, truncates or drops; otherwise null.</summary>
    public uint? RedefinedTable =>
        SpaceId is SystemSpaces.Space or SystemSpaces.Index or SystemSpaces.Truncate ? SchemaRow.Target(Bytes) : null;

    /// <summary>The key of a row of <c>_schema</c>; otherwise null.</summary>
    public string? SchemaKey
    {
        get
        {
            var reader = new MsgPackReader(Bytes);
            return SpaceId == SystemSpaces.Schema && reader.ReadArrayHead() > 0 ? reader.ReadString() : null;
        }
    }

    internal RecoveredRow ToRecovered() =>
        IsDelete ? new(RecoveredOperation.Delete, SpaceId, Key: Bytes) : new(RecoveredOperation.Replace, SpaceId, Bytes);
}

/// <summary>One replicaset's changes of one table, in the order of its log.</summary>
/// <param name="BeginsEmpty">The replicaset held no row of the table, so its deletes concern only rows of these changes.</param>
public sealed record TableChanges(IReadOnlyList<RowChange> Changes, bool BeginsEmpty);
