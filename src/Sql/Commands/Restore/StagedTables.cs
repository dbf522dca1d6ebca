using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Creates the spaces that receive restored rows. A staged table has the field types, the indexes and the distribution of the
/// final one, so that no row moves and no index is built when it gets its definition. It names no other object of the catalog.
/// </summary>
internal static class StagedTables
{
    /// <summary>Returns the staged spaces by the spaces of the past.</summary>
    /// <param name="getsRows">A table that is going to be placed, or is of another tier than the home's, gets its buckets there.</param>
    public static Dictionary<uint, uint> Create(DdlContext context, RestoreRoots roots, bool getsRows)
    {
        var namespaces = new NamespacePlan(context, roots, new Relocation(roots.Past, roots.Database, false), new FreeOids(context));
        namespaces.Make();
        var staged = new Dictionary<uint, uint>();
        var names = new HashSet<string>();
        foreach ((TableDef table, ObjectWish wish) in roots.Tables)
        {
            context.Evaluation.ThrowIfCancelled();
            string name = WaitingTables.Prefix + (table.PartitionLink is null ? wish.To.Table ?? table.Name : table.Name);
            context.SchemaForNew(new ObjectName([name]), CatalogKind.Table, isTemporary: true);
            string? replicaset = MayBePlaced(table) ? namespaces.ReplicasetOf(namespaces.For(roots.Find(table.Oid)!, wish)) : null;
            staged[table.SpaceId] = Create(context, table, context.FreeName(name, names, name), replicaset);
        }

        context.Reload();
        foreach (TableDef table in staged.Values.Select(space => context.Catalog.FindTableBySpace(space)!))
        {
            // The loss of that replicaset may be the reason for the restore. Its rows then wait at the home.
            if (getsRows && table.Spread is { } spread && context.Shards is { } shards
                && (table.Replicaset is { } replicaset ? shards.IsOnline(replicaset) : table.Tier != context.HomeTier)
                && !shards.TryPlace(context.Transaction, spread))
            {
                throw new UnclaimedPlaceException(spread);
            }
        }

        return staged;
    }

    /// <summary>
    /// Call this when the definitions are written. A placement may have ended while the rows were loaded. A table that needs its rows
    /// together then has to fetch them to the home.
    /// </summary>
    /// <param name="away">The staged definitions of the tables that had a bucket map.</param>
    public static void RequireFinalPlaces(DdlContext context, IEnumerable<TableDef> away)
    {
        SpreadTable[] misplaced =
            [.. away.Where(staged => context.Catalog.FindTableBySpace(staged.SpaceId)!.Spread is null).Select(staged => staged.Spread!)];
        if (misplaced.Length > 0)
        {
            throw new RowsElsewhereException(misplaced, dropsRows: false);
        }
    }

    /// <summary>A key of a user's type cannot be staged as it is, except an enum. Such a table moves after the restore.</summary>
    private static bool MayBePlaced(TableDef table) => SpreadObstacle.IsSharded(table) && SpreadObstacle.Find(table, isPlaced: true) is null
        && table.Distribution.Columns.Select(ordinal => table.Columns[ordinal])
            .All(column => UserType.Of(column.Type) is null || column.Type.Definition is EnumType);

    private static uint Create(DdlContext context, TableDef table, string name, string? replicaset)
    {
        uint id = context.NewSpaceId();
        Distribution distribution = DistributionOf(context, table, isPlaced: replicaset is not null);
        ColumnDef[] columns = [.. table.Columns.Select(column => Bare(column, distribution.Columns.Contains(column.Ordinal)))];
        context.Writer.Insert(
            SystemSpaces.Space, SpaceRows.Space(id, context.PutName(CatalogOids.Table(id), name), table.IsUnlogged, columns));
        context.PutPicoTable(id, name, distribution, columns, UserCatalog.Admin, table.IsUnlogged);
        foreach (IndexDef index in table.Space.Indexes)
        {
            context.Writer.Insert(
                SystemSpaces.Index, RowEdit.With(index.Tuple, (0, SystemRows.Of(id)), (2, SystemRows.Of($"{id}_{index.Id}"))));
        }

        context.PutExtras(id, new TableExtras { AwaitedBackup = "", StagedAt = replicaset });
        return id;
    }

    /// <summary>
    /// A table whose rows have to stay together is staged at the home without a distribution key, unless it is placed.
    /// </summary>
    private static Distribution DistributionOf(DdlContext context, TableDef table, bool isPlaced)
    {
        if (table.Distribution.Kind != DistributionKind.ShardedByColumns)
        {
            return table.Distribution;
        }

        TableTier tier = context.Tiers.FirstOrDefault(one => one.Name == table.Tier && one is { BucketCount: > 0, HasInstances: true })
            ?? context.Tiers.First(one => one.IsDefault);
        return table.Spread is null or { IsWhole: true }
            ? table.Distribution with { Columns = isPlaced ? table.Distribution.Columns : [], Tier = context.HomeTier }
            : table.Distribution with { Tier = tier.Name };
    }

    /// <summary>
    /// The types of users may not exist yet. An enum is stored as bytes; any other column of such a type is staged as a dropped one.
    /// </summary>
    private static ColumnDef Bare(ColumnDef column, bool distributes)
    {
        ColumnDef bare = column with { DefaultText = null, GeneratedText = null, Identity = IdentityKind.None, Domain = null };
        return UserType.Of(column.Type) is null ? bare
            : distributes ? bare with { Type = SqlType.Bytea }
            : bare with { Name = $"{ColumnDef.DroppedPrefix}{column.Ordinal + 1}........", IsHidden = true };
    }
}
