using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Merges the changes that several replicasets made to one table between two consistent points. Their logs have no common order, and a
/// row may have moved between them. But a key is at one replicaset in the end. So all deletes come first, and then the rows that remain.
/// </summary>
internal sealed unsafe class NetChanges(Space space) : IEqualityComparer<RowChange>
{
    private readonly KeyDef key = space.Writable().Key;
    private readonly MsgPackWriter buffer = new();

    public IEnumerable<RowChange> Merge(IReadOnlyList<TableChanges> logs)
    {
        RowChange[] remaining = [.. logs.SelectMany(log => Remaining(log.Changes))];
        IEnumerable<RowChange> deletes = logs.Where(log => !log.BeginsEmpty).SelectMany(log => log.Changes).Where(row => row.IsDelete);

        // Two rows may have exchanged a unique value.
        bool hasUniqueIndex = space.Indexes.Skip(1).Any(index => index.Tree?.Key.IsUnique == true);
        return deletes.Concat(hasUniqueIndex ? remaining.Select(row => DeleteOf(row.Bytes)) : []).Concat(remaining);
    }

    public RowChange DeleteOf(ReadOnlySpan<byte> row)
    {
        buffer.Clear();
        fixed (byte* tuple = row)
        {
            key.WriteKey(tuple, buffer);
        }

        return new RowChange(space.Id, buffer.ToArray(), IsDelete: true);
    }

    /// <summary>Compares primary keys. At most one of the two is a delete.</summary>
    public bool Equals(RowChange x, RowChange y)
    {
        (RowChange row, RowChange other) = x.IsDelete ? (y, x) : (x, y);
        fixed (byte* tuple = row.Bytes, bytes = other.Bytes)
        {
            return (other.IsDelete ? key.CompareKey(FirstValue(bytes), key.Own, tuple, 0) : key.CompareRows(bytes, tuple, key.Own)) == 0;
        }
    }

    public int GetHashCode(RowChange obj)
    {
        fixed (byte* bytes = obj.Bytes)
        {
            return (obj.IsDelete ? key.HashKey(FirstValue(bytes)) : key.HashRow(bytes)).GetHashCode();
        }
    }

    private static byte* FirstValue(byte* array)
    {
        RawTuple.ArrayHead(ref array);
        return array;
    }

    private HashSet<RowChange> Remaining(IReadOnlyList<RowChange> changes)
    {
        var rows = new HashSet<RowChange>(this);
        foreach (RowChange change in changes)
        {
            Check(change);
            rows.Remove(change);
            if (!change.IsDelete)
            {
                rows.Add(change);
            }
        }

        return rows;
    }

    /// <summary>The comparisons read without bounds checks.</summary>
    private void Check(RowChange change)
    {
        if (!change.IsDelete)
        {
            space.Format.Check(change.Bytes);
        }
        else if (key.CheckKey(change.Bytes) != key.Own)
        {
            throw new RowApplyException($"a key of {key.Own} values for table {space.Id}", "a shorter one");
        }
    }
}
