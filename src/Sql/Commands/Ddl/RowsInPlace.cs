using Picodata.Sql.Execution;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Lets DDL check and fill the rows of a spread table on the replicasets that hold them (docs/internals/schema-changes.md).
/// Where that is impossible, the rows move to the home first (<see cref="DdlContext.ReadRows"/>).
///
/// 1. Other replicasets have only the committed definition. <see cref="OwnerDefinition"/> says which indexes and values they can use.
/// 2. Each step opens new views, so it sees the steps before it. No cursor may be open meanwhile.
/// 3. A stored function runs only if none of its statements could move the table to the home in the middle of a scan.
/// </summary>
internal static class RowsInPlace
{
    /// <summary>Opens views of locked tables. Returns null when all their rows are at the home.</summary>
    public static SpreadRows? Open(DdlContext context, params TableDef[] tables)
    {
        var spread = new List<SpreadTable>();
        foreach (TableDef table in tables.DistinctBy(table => table.SpaceId))
        {
            if (CanStay(context, table))
            {
                WaitingTables.RequireRows(table);
                spread.Add(table.Spread!);
            }
            else
            {
                context.ReadRows(table);
            }
        }

        return spread.Count == 0 ? null : context.Spread!.OpenViews([.. spread]);
    }

    /// <summary>As <see cref="Open"/>, for a step that evaluates expressions over the rows.</summary>
    public static SpreadRows? OpenToRead(DdlContext context, TableDef table, bool callsRoutines)
    {
        if (callsRoutines)
        {
            RequireWrites(context, table);
        }

        return Open(context, table);
    }

    /// <summary>Moves a table to the home unless other replicasets can take any new row of it.</summary>
    public static void RequireWrites(DdlContext context, TableDef table) => Require(context, table, known => known.TakesRows(table));

    /// <summary>Moves a table to the home unless other replicasets can take any new values of some columns.</summary>
    public static void RequireValues(DdlContext context, TableDef table, int[] ordinals) =>
        Require(context, table, known => known.TakesValues(table, ordinals));

    /// <summary>All rows of an opened table, in the order of the primary key.</summary>
    public static IndexCursor Scan(DdlContext context, TableDef table, SpreadRows? spread) => spread?.Find(table.SpaceId) is { } found
        ? spread.Transaction.OpenCursor(found, 0, KeyRange.All, descending: false)
        : context.Transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false);

    /// <summary>Moves a table to the home if other replicasets lack one of its indexes.</summary>
    public static void RequireIndex(DdlContext context, TableDef table, IndexDef index) =>
        Require(context, table, known => known.HasIndex(index));

    /// <summary>Before a new unique index. Returns the rows that the index must be tried on, or null when all are at the home.</summary>
    public static SpreadRows? OpenForKey(DdlContext context, TableDef table, IReadOnlyList<IndexPart> parts, bool isDeferrable)
    {
        if (CanStay(context, table) && !isDeferrable
            && (table.Distribution.Columns.All(key => parts.Any(part => part.Ordinal == key)) || StaysTogether(context, table)))
        {
            return Open(context, table);
        }

        context.NeedRows(table);
        return null;
    }

    /// <summary>True for a spread table whose definition the other replicasets do not have yet.</summary>
    public static bool IsAltered(DdlContext context, TableDef table) => context.IsSpread(table)
        && !ReferenceEquals(context.Transaction.Schema.Space(table.SpaceId), context.Spread!.CommittedSpace(table.SpaceId));

    /// <summary>True for a placed table that is at one replicaset. The catalog's lock keeps it placed until the commit.</summary>
    private static bool StaysTogether(DdlContext context, TableDef table)
    {
        if (table.Replicaset is null)
        {
            return false;
        }

        context.LockCatalog();
        return context.Shards!.PlacesOf(context.Transaction, [new ShardAccess(table.Spread!, default, NeedsView: true)]).Count == 1;
    }

    private static bool CanStay(DdlContext context, TableDef table) =>
        context.IsSpread(table) && context.Transaction is { KeepsView: false } && context.Spread!.CommittedSpace(table.SpaceId) is not null
        && context.MembersKnow(ClusterFeature.SchemaChangesAtOwners);

    private static void Require(DdlContext context, TableDef table, Func<OwnerDefinition, bool> suffices)
    {
        if (CanStay(context, table) && !suffices(new OwnerDefinition(context.Spread!.CommittedSpace(table.SpaceId)!, context.Transaction)))
        {
            context.ReadRows(table);
        }
    }
}
