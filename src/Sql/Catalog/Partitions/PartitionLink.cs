using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// What makes a table a partition. Kept in its <see cref="TableExtras"/> as <c>[parent's space, bound, true]</c>.
/// Release 0.2.0 writes and reads only the first two.
/// </summary>
/// <param name="Bound">As <see cref="PartitionBound.Encode"/> gives it.</param>
/// <param name="HasOwnRows">False for a leaf whose rows are in the root's space. It has no meaning for a partitioned table.</param>
internal sealed record PartitionLink(uint ParentSpace, byte[] Bound, bool HasOwnRows)
{
    public void Write(MsgPackWriter row)
    {
        row.WriteArrayHead(HasOwnRows ? 3 : 2);
        row.WriteUInt64(ParentSpace);
        row.WriteRaw(Bound);
        if (HasOwnRows)
        {
            row.WriteBoolean(true);
        }
    }

    public static PartitionLink Read(ref MsgPackReader row)
    {
        int count = row.ReadArrayHead();
        return new PartitionLink(row.ReadUInt32(), row.ReadRaw().ToArray(), count > 2 && row.ReadBoolean());
    }
}
