using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// What makes a table a partition. Kept in its <see cref="TableExtras"/> as <c>[parent's space, bound, own rows, keys off]</c>.
/// Defaults at the end are left out. Release 0.2.0 writes and reads only the first two.
/// </summary>
/// <param name="Bound">As <see cref="PartitionBound.Encode"/> gives it.</param>
/// <param name="HasOwnRows">False for a leaf whose rows are in the root's space. It has no meaning for a partitioned table.</param>
internal sealed record PartitionLink(uint ParentSpace, byte[] Bound, bool HasOwnRows)
{
    /// <summary>Whether the root's foreign keys are switched off at and below this partition. Null: as in its parent.</summary>
    public bool? AreKeysOff { get; init; }

    public void Write(MsgPackWriter row)
    {
        int count = AreKeysOff is not null ? 4 : HasOwnRows ? 3 : 2;
        row.WriteArrayHead(count);
        row.WriteUInt64(ParentSpace);
        row.WriteRaw(Bound);
        if (count > 2)
        {
            row.WriteBoolean(HasOwnRows);
        }

        if (AreKeysOff is { } areOff)
        {
            row.WriteBoolean(areOff);
        }
    }

    public static PartitionLink Read(ref MsgPackReader row)
    {
        int count = row.ReadArrayHead();
        return new PartitionLink(row.ReadUInt32(), row.ReadRaw().ToArray(), count > 2 && row.ReadBoolean())
        {
            AreKeysOff = count > 3 ? row.ReadBoolean() : null,
        };
    }
}
