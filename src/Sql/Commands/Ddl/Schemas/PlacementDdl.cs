using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// SET and RESET REPLICASET of a database or schema (docs/internals/placement.md). These only record where tables belong.
/// The mover brings the rows there.
/// </summary>
internal static class PlacementDdl
{
    /// <param name="replicaset">Null removes the placement.</param>
    public static void Place(DdlContext context, DatabaseDef database, string? replicaset)
    {
        Authorize(context, database.Name, replicaset);
        RequireNewestCatalog(context);
        context.Visit(database.Oid);
        Prepare(context, TablesIn(context, schema => schema is { Replicaset: null, IsTemporary: false }), replicaset);
        context.PutDatabase(database with { Replicaset = replicaset });
    }

    /// <summary>Places a database that this statement has created. It has no tables, so any snapshot will do.</summary>
    public static void PlaceNew(DdlContext context, DatabaseDef database, string replicaset)
    {
        Authorize(context, database.Name, replicaset);
        context.PutDatabase(database with { Replicaset = replicaset });
    }

    /// <param name="replicaset">Null leaves the placement to the schema's database.</param>
    public static void Place(DdlContext context, SchemaDef schema, string? replicaset)
    {
        Authorize(context, schema.Name, replicaset);
        RequireNewestCatalog(context);
        Prepare(context, TablesIn(context, other => other.Oid == schema.Oid), replicaset ?? context.Catalog.Database.Replicaset);
        context.PutSchema(schema with { Replicaset = replicaset });
    }

    /// <summary>
    /// Call this before tables get another placement. A table whose rows must stay together can be away from the home only while it is
    /// placed. When that changes it gets a new definition, so that neither the mover nor a statement goes on with the old one.
    /// </summary>
    public static void Prepare(DdlContext context, IEnumerable<TableDef> tables, string? replicaset)
    {
        TableDef[] changed = [.. tables.Where(table => SpreadObstacle.IsSharded(table) && table.Replicaset != replicaset)];
        if (changed.Length == 0)
        {
            return;
        }

        RequireNewestCatalog(context);
        foreach (TableDef table in changed.Where(SpreadObstacle.KeepsRowsTogether)
            .Where(table => table.Replicaset is null || replicaset is null))
        {
            context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
            context.NeedRows(table);
            context.PutTable(table, table.Name, table.Columns);
        }
    }

    /// <summary>A placement uses the memory of a replicaset, so it needs the right that changes their weights too.</summary>
    public static bool MayPlace(DdlContext context, uint user) =>
        AccessGate.May(context.State.Users, user, AccessCommand.Update, Topology(context));

    private static AccessObject Topology(DdlContext context) =>
        AccessObject.Of(context.Catalog.FindTableBySpace(context.State.SystemSpace(PicoSystemTables.Replicaset))!);

    /// <summary>An older snapshot might lack a table of the schema, or the key that keeps a table's rows together.</summary>
    public static void RequireNewestCatalog(DdlContext context)
    {
        if (context.Transaction.KeepsView)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "the placement of tables cannot be changed in REPEATABLE READ or SERIALIZABLE",
                hint: "run the statement in READ COMMITTED");
        }

        context.LockCatalog();
    }

    private static IEnumerable<TableDef> TablesIn(DdlContext context, Func<SchemaDef, bool> isMeant) =>
        context.Catalog.Relations.OfType<TableDef>().Where(table => isMeant(context.Catalog.SchemaOf(table)))
            .OrderBy(table => table.SpaceId);

    private static void Authorize(DdlContext context, string name, string? replicaset)
    {
        if (!MayPlace(context, context.User.Id))
        {
            AccessObject topology = Topology(context);
            throw new DbException(
                SqlStates.InsufficientPrivilege, $"permission denied to place \"{name}\"",
                hint: $"admin can GRANT UPDATE ON {topology.Name}")
            {
                Denial = new AccessDenial(PrivilegeRows.Write, topology.Type, topology.Name, context.User.Name),
            };
        }

        if (replicaset is not null)
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.Placement);
            IShards shards = context.Shards ?? throw new DbException(SqlStates.FeatureNotSupported, "only a cluster has replicasets");
            shards.CheckPlace(replicaset);
        }

        string message = replicaset is null ? $"the placement of `{name}` was reset" : $"`{name}` was placed at `{replicaset}`";
        context.Audit("change_topology", AuditSeverity.High, message, ("name", name), ("replicaset", replicaset ?? ""));
    }
}
