using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Relates the ids of spaces, which are never used again, to the OIDs of their tables, which keep only an id's low bits.
/// </summary>
internal static class SpaceIds
{
    /// <summary>The OIDs repeat after this many ids.</summary>
    private const uint Period = 1 << 22;

    /// <summary>From here to a period's end, a table's row type would have the OID of its own array.</summary>
    private const uint FirstUnusable = (1 << 21) - (CatalogOids.FirstUser >> 8);

    /// <summary>Tables whose ids agree in these bits can have constraints with the same OID.</summary>
    private const uint SlotMask = (1 << 20) - 1;

    /// <summary>A privilege takes higher numbers for the OIDs of views and sequences.</summary>
    private const uint Limit = 1 << 30;

    /// <summary>An id that no space has ever had, and whose OIDs no table has now.</summary>
    public static uint NewSpaceId(this DdlContext context)
    {
        uint highest = Math.Max(SystemSpaces.FirstUserSpace - 1, context.Transaction.Schema.Spaces.Max(space => space.Id));
        HashSet<uint>? taken = null;
        while (true)
        {
            uint id = context.NewCountedIds(IdKind.Space, KeyFamily.LastSpaceId.Text, 1, highest);
            if (id <= SlotMask)
            {
                return id;
            }

            if (id >= Limit)
            {
                throw new DbException(
                    SqlStates.ProgramLimitExceeded, "the cluster has used up its table ids",
                    hint: "Move the data to a new cluster with pg_dump, and reuse temporary tables instead of creating them.");
            }

            taken ??= [.. context.Transaction.Schema.Spaces.Select(space => space.Id & SlotMask)];
            highest = id % Period >= FirstUnusable ? id | (Period - 1)
                : (id & SlotMask) < SystemSpaces.FirstUserSpace ? (id & ~SlotMask) + SystemSpaces.FirstUserSpace - 1
                : taken.Contains(id & SlotMask) ? id
                : 0;
            if (highest == 0)
            {
                return id;
            }
        }
    }

    /// <summary>The space of a table that the statement's catalog has; 0 for any other OID.</summary>
    public static uint SpaceOf(this DdlContext context, uint tableOid) =>
        (context.Catalog.FindRelation(tableOid) as TableDef)?.SpaceId ?? 0;
}
