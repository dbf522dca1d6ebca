using Picodata.Core;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Tables that have their definitions and wait for their rows.
///
/// W1 No plan is made for a statement that reaches such a table, so views, partitions, functions and direct statements are refused too.
/// W2 A foreign key does not look into it, and no statement but DROP changes its definition.
/// W3 A table waits from before its first session on, so no cached plan is older than the mark.
/// </summary>
internal static class WaitingTables
{
    /// <summary>The name of a staged table begins with this. Versions before 0.3.0 also renamed tables that wait for a backup.</summary>
    public const string Prefix = "restoring_";

    private const string OlderMark = SqlEngine.AwaitsRowsMark + " --path .../";

    /// <summary>The backup that a table waits for; null for a table that has its rows.</summary>
    public static string? BackupOf(string name, TableExtras extras) => extras.AwaitedBackup
        ?? (name.StartsWith(Prefix, StringComparison.Ordinal) && extras.Comment?.StartsWith(OlderMark, StringComparison.Ordinal) == true
            ? extras.Comment[OlderMark.Length..].Split(' ')[0]
            : null);

    /// <summary>Throws 55000 for a table that waits.</summary>
    public static void RequireRows(Relation relation)
    {
        if (relation is TableDef { AwaitedBackup: { } backup })
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState,
                $"table \"{relation.Name}\" is waiting for its rows to be restored",
                hint: backup.Length == 0 ? null : $"load them with: picodata restore --path .../{backup} --rows --peer ADDRESS");
        }
    }

    /// <summary>For each waiting table: its space, its backup, and its SQL name if an older version has renamed it.</summary>
    public static IEnumerable<RestoreLine> List(CatalogState state) =>
        from table in state.Catalog.AllRelations.OfType<TableDef>()
        where table.AwaitedBackup is not null
        let isRenamed = state.ExtrasOf(table.SpaceId).AwaitedBackup is null
        select new RestoreLine(RestoreLine.Table, table.AwaitedBackup!, table.SpaceId)
        {
            Name = isRenamed ? Deparser.Qualified(table.Schema, table.Name) : null,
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
