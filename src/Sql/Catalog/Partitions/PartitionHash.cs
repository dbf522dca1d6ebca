using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// The hash of a key of PARTITION BY HASH. It has PostgreSQL's value, since a dump puts each row straight into its partition.
/// </summary>
internal static class PartitionHash
{
    private const ulong Seed = 0x7A5B22367996DCFD;

    /// <summary>True for the types whose hash is known here.</summary>
    public static bool Knows(SqlType type) =>
        type.IsInteger || type.IsString || type.Kind is DatumKind.Bool or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp or DatumKind.Uuid || type == SqlType.Bytea;

    /// <summary>NULLs count for nothing.</summary>
    public static ulong Of(ReadOnlySpan<BoundValue> key)
    {
        ulong hash = 0;
        foreach (BoundValue part in key)
        {
            if (!part.Value.IsNull)
            {
                hash ^= unchecked(PostgresHash.Of(part.Value, Seed) + 0x49A0F4DD15E5A8E3 + (hash << 54) + (hash >> 7));
            }
        }

        return hash;
    }
}
