using System.Buffers.Binary;

namespace Picodata.Storage;

/// <summary>Finds rows of the system tables whose primary key is one unsigned id. Used under the gate.</summary>
internal static unsafe class RowsById
{
    /// <summary>Returns the newest committed row, or 0 when the row or the table does not exist.</summary>
    public static nint FindById(this Catalog catalog, uint spaceId, uint id)
    {
        if (catalog.Find(spaceId)?.Primary is not { } tree)
        {
            return 0;
        }

        byte* key = stackalloc byte[5];
        key[0] = 0xce;
        BinaryPrimitives.WriteUInt32BigEndian(new Span<byte>(key + 1, 4), id);
        return tree.Find(tree.Key.ProbeKey(key, 1));
    }
}
