using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Lists, marks and releases <see cref="WaitingTables"/>.</summary>
internal static class WaitingTableDdl
{
    /// <summary>
    /// For each waiting table: its space, its backup, and its SQL name if an older version has renamed it. The number is 1 if it leaves
    /// the home without the rebalancer.
    /// </summary>
    public static IEnumerable<RestoreLine> List(CatalogState state, string homeTier) =>
        from table in state.Catalog.AllRelations.OfType<TableDef>()
        where table.AwaitedBackup is not null
        let isRenamed = state.ExtrasOf(table.SpaceId).AwaitedBackup is null
        let hasOwnPlace = table.Spread is not null && (table.Replicaset is not null || table.Tier != homeTier)
        select new RestoreLine(RestoreLine.Table, table.AwaitedBackup!, table.SpaceId, hasOwnPlace ? 1 : 0)
        {
            Name = isRenamed ? Identifiers.Qualify(table.Schema, table.Name) : null,
        };

    /// <summary>
    /// Marks tables. A backup may have been made during another restore: its staged tables are gone by now, and a table that was
    /// waiting keeps waiting for the backup that has all its rows.
    /// </summary>
    public static void Hold(DdlContext context, IEnumerable<uint> spaces, string backup)
    {
        foreach (TableDef table in spaces.Select(context.Catalog.FindTableBySpace).OfType<TableDef>()
            .Where(table => table is { IsSystem: false, AwaitedBackup: null }))
        {
            Put(context, table, context.State.ExtrasOf(table.SpaceId) with { AwaitedBackup = backup });
        }
    }

    public static void Release(DdlContext context, IEnumerable<uint> spaces)
    {
        foreach (TableDef table in spaces.Select(space => Get(context, space)))
        {
            TableExtras extras = context.State.ExtrasOf(table.SpaceId);
            Put(context, table, extras.AwaitedBackup is null ? extras with { Comment = null } : extras with { AwaitedBackup = null });
        }
    }

    public static void Clear(DdlContext context, uint space)
    {
        context.NeedRows(Get(context, space), dropsRows: true);
        context.Writer.Truncate(space);
    }

    private static TableDef Get(DdlContext context, uint space) =>
        context.Catalog.FindTableBySpace(space) is { AwaitedBackup: not null } table
            ? table
            : throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"table {space} is not waiting for its rows");

    /// <summary>The row of <c>_space</c> is written again, so that every instance gets a new version of the table.</summary>
    private static void Put(DdlContext context, TableDef table, TableExtras extras)
    {
        context.Writer.Put(SystemSpaces.Space, RowBuilder.Key(table.SpaceId), table.Space.Tuple);
        context.PutExtras(table.SpaceId, extras);
    }
}
