namespace Picodata.Sql;

/// <summary>Why a sharded table cannot be spread over several replicasets, and what its owner can do about it.</summary>
public sealed class SpreadObstacle
{
    private const string Recreate = "copy the rows into a new table";

    private readonly TableDef table;
    private readonly Cause cause;

    /// <summary>The name of the index or column that is the cause.</summary>
    private readonly string? culprit;

    private SpreadObstacle(TableDef table, Cause cause, string? culprit = null) =>
        (this.table, this.cause, this.culprit) = (table, cause, culprit);

    private enum Cause
    {
        Unlogged,
        ForeignFormat,
        KeyType,
        NoPrimaryKey,
        UniqueKey,
        Exclusion,
        DeferrableKey,
    }

    /// <summary>The table's name in the files, which metrics use too.</summary>
    public string StoredName => table.StoredName;

    /// <summary>A fixed word for each kind of cause. Metrics show it.</summary>
    public string Reason => cause switch
    {
        Cause.Unlogged => "unlogged",
        Cause.ForeignFormat => "foreign_format",
        Cause.KeyType => "key_type",
        Cause.NoPrimaryKey => "no_primary_key",
        Cause.UniqueKey => "unique_key",
        Cause.Exclusion => "exclusion",
        _ => "deferrable_key",
    };

    public string Message => $"table \"{table.Name}\" stays on the home replicaset: " + cause switch
    {
        Cause.Unlogged => "it is UNLOGGED",
        Cause.ForeignFormat => "another program has created it",
        Cause.KeyType => $"the type of column \"{culprit}\" cannot be in a distribution key",
        Cause.NoPrimaryKey when table.Distribution.Columns.Any(ordinal => table.Columns[ordinal].IsNullable) =>
            $"it has no primary key, and its distribution key ({Key}) is not declared NOT NULL",
        Cause.NoPrimaryKey => $"it has no primary key, and its row ids do not include the distribution key ({Key}) yet",
        Cause.UniqueKey => $"key \"{culprit}\" does not contain the distribution key ({Key})",
        Cause.Exclusion => $"it has exclusion constraint \"{culprit}\"",
        _ => $"key \"{culprit}\" is deferrable",
    };

    public string Remedy => cause switch
    {
        Cause.KeyType or Cause.NoPrimaryKey or Cause.UniqueKey when table.Materialized is not null =>
            "create the view without DISTRIBUTED BY and unique indexes, or place its schema with ALTER SCHEMA ... SET REPLICASET",
        Cause.Unlogged => $"{Recreate} that is not UNLOGGED",
        Cause.ForeignFormat => $"{Recreate} that is made by CREATE TABLE",
        Cause.KeyType => $"{Recreate} that is DISTRIBUTED BY an integer, text, uuid or date column",
        Cause.NoPrimaryKey => $"use ALTER COLUMN ... SET NOT NULL on ({Key}), or add a primary key that contains ({Key})",
        Cause.UniqueKey => $"replace \"{culprit}\" by a key that contains ({Key}), or {Recreate} with another DISTRIBUTED BY",
        Cause.Exclusion => $"drop constraint \"{culprit}\"",
        _ => $"replace \"{culprit}\" by a key that is NOT DEFERRABLE",
    };

    private string Key => string.Join(", ", table.Distribution.Columns.Select(ordinal => table.Columns[ordinal].Name));

    /// <summary>False for a table that is not meant to be spread: a global or system table, or one without a distribution key.</summary>
    internal static bool IsSharded(TableDef table) =>
        table is { Distribution: { Kind: DistributionKind.ShardedByColumns, Columns.Count: > 0 }, IsSystem: false, Space.IsLocal: false };

    /// <summary>Returns the first obstacle of a sharded table, or null if it can be spread.</summary>
    internal static SpreadObstacle? Find(TableDef table) => Find(table, isPlaced: table.Replicaset is not null);

    /// <summary>The same, for a table that is going to be placed or released.</summary>
    internal static SpreadObstacle? Find(TableDef table, bool isPlaced)
    {
        if (table.IsUnlogged)
        {
            return new SpreadObstacle(table, Cause.Unlogged);
        }

        if (table.PrimaryIndex is null || table.Columns.Any(column => column.IsForeign)
            || table.Indexes.Any(index => index is { IsUsable: false, Options.IsInvalid: false }))
        {
            return new SpreadObstacle(table, Cause.ForeignFormat);
        }

        if (!isPlaced && OfKeys(table) is { } ofKeys)
        {
            return ofKeys;
        }

        if (table.Indexes.FirstOrDefault(index => index.IsExclusion) is { } exclusion)
        {
            return new SpreadObstacle(table, Cause.Exclusion, exclusion.Name);
        }

        return table.Indexes.FirstOrDefault(index => index.IsDeferrable) is { } deferrable
            ? new SpreadObstacle(table, Cause.DeferrableKey, deferrable.Name)
            : null;
    }

    /// <summary>True when the keys of a sharded table need all its rows at one replicaset. Only a placement moves it.</summary>
    internal static bool KeepsRowsTogether(TableDef table) => OfKeys(table) is not null;

    /// <summary>
    /// The obstacles that a user should hear of: those of permanent tables that are placed, or in tiers whose other tables are spread.
    /// Of a tree of partitions, only the tables that hold rows count. An obstacle that they have from their root is named once.
    /// </summary>
    /// <param name="isSpread">Is asked once for each tier, by its name.</param>
    internal static IEnumerable<SpreadObstacle> Among(
        IEnumerable<Relation> relations, CatalogSnapshot catalog, Predicate<string> isSpread) =>
        relations.OfType<TableDef>().Select(table => catalog.FindTableBySpace(table.SpaceId)).OfType<TableDef>().Distinct()
            .Where(table => IsSharded(table) && catalog.HoldsRows(table) && !catalog.SchemaOf(table).IsTemporary)
            .Select(table => Find(table)?.AtRoot(catalog)).OfType<SpreadObstacle>().DistinctBy(obstacle => obstacle.table)
            .GroupBy(obstacle => obstacle.table.Replicaset is null ? obstacle.table.Tier : null)
            .Where(tier => tier.Key is null || isSpread(tier.Key)).SelectMany(tier => tier);

    private SpreadObstacle AtRoot(CatalogSnapshot catalog) =>
        catalog.PartitionOf(table) is { } partition && Find(partition.Root.Table) is { } shared && shared.cause == cause ? shared : this;

    private static SpreadObstacle? OfKeys(TableDef table)
    {
        IReadOnlyList<int> key = table.Distribution.Columns;

        // Equal values with several forms, such as the numerics 1 and 1.0, would be in different buckets.
        if (key.Select(ordinal => table.Columns[ordinal]).FirstOrDefault(column => !SpreadTable.CanDistribute(column)) is { } column)
        {
            return new SpreadObstacle(table, Cause.KeyType, column.Name);
        }

        // One replicaset must be able to check a key alone.
        if (table.Indexes.FirstOrDefault(index => index.IsUnique && !key.All(ordinal => index.Parts.Any(part => part.Ordinal == ordinal)))
            is { } unique)
        {
            return new SpreadObstacle(
                table, unique.IsPrimary && table.PrimaryKeyName is null ? Cause.NoPrimaryKey : Cause.UniqueKey, unique.Name);
        }

        return null;
    }
}
