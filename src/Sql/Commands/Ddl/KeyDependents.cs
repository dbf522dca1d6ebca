using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>What foreign keys mean for DROP and TRUNCATE.</summary>
internal static class KeyDependents
{
    /// <summary>Tables that one statement drops may refer to each other.</summary>
    public static void DropAmong(DdlContext context, IReadOnlyList<ObjectName> names)
    {
        TableDef[] tables = [.. names.Where(name => context.Find(name) is TableDef { HasKeys: true }).Select(name => context.TableToChange(name, AccessCommand.Drop)).Distinct()];
        HashSet<uint> spaces = [.. tables.Select(table => table.SpaceId)];
        foreach (ForeignKey key in tables.SelectMany(table => table.ForeignKeys).Where(key => spaces.Contains(key.ParentSpace)))
        {
            ForeignKeyDdl.Remove(context, key);
        }
    }

    /// <summary>Before a table goes: its own keys go with it, those of others with CASCADE, else 2BP01.</summary>
    public static void DropOfTable(DdlContext context, TableDef table, bool isCascade)
    {
        RequireNoneWaiting(context, table, "DROP TABLE");
        DropOwn(context, table, _ => true);
        DropReferring(
            context, table, _ => true, isCascade, $"table {table.Name}", others: () => DropDdl.DependentsOf(context, table, ordinal: null));
    }

    /// <summary>The same for a partition, on which all keys that refer to its root depend.</summary>
    public static void DropOfPartition(DdlContext context, Partition partition, bool isCascade)
    {
        RequireNoneWaiting(context, partition.Root.Table, "DROP TABLE");
        DropReferring(context, partition.Root.Table, _ => true, isCascade, $"table {partition.Table.Name}");
    }

    /// <summary>The same for a column.</summary>
    public static void DropOfColumn(DdlContext context, TableDef table, int ordinal, bool isCascade)
    {
        DropOwn(context, table, key => key.Columns.Contains(ordinal));
        DropReferring(
            context, table, key => key.IndexIn(table)?.Ordinals.Contains(ordinal) == true, isCascade,
            $"column {table.Columns[ordinal].Name} of table {table.Name}", others: () => DropDdl.DependentsOf(context, table, ordinal));
    }

    /// <summary>The same for an index, or the constraint that it stands for.</summary>
    public static void DropOfIndex(DdlContext context, TableDef table, TableIndex index, bool isCascade)
    {
        string what = index.IsPrimary || index.IsConstraint ? $"constraint {index.Name} on table {table.Name}" : $"index {index.Name}";
        DropReferring(context, table, key => key.IndexIn(table) == index, isCascade, what, $"index {index.Name}");
    }

    /// <summary>The tables that TRUNCATE empties, each locked: those that it names, their partitions, and with CASCADE all that refer to them. Without it these are 0A000.</summary>
    public static List<TableDef> ToTruncate(DdlContext context, TruncateStatement statement)
    {
        List<TableDef> tables = [.. statement.Tables.SelectMany(name => PartitionDdl.Truncated(context, context.Table(name, AccessCommand.Truncate), name.IsOnly)).Distinct()];
        for (int i = 0; i < tables.Count; i++)
        {
            TableDef table = context.Catalog.RootOf(tables[i]);
            Lock(context, table);
            RequireNoneWaiting(context, table, "TRUNCATE");
            foreach (TableDef child in table.ReferringKeys.Select(key => context.Catalog.FindTableBySpace(key.Space)!).Except(tables).ToArray())
            {
                if (!statement.IsCascade)
                {
                    throw new DbException(
                        SqlStates.FeatureNotSupported, "cannot truncate a table referenced in a foreign key constraint", $"Table \"{child.Name}\" references \"{table.Name}\".",
                        $"Truncate table \"{child.Name}\" at the same time, or use TRUNCATE ... CASCADE.");
                }

                context.Gate.Require(AccessCommand.Truncate, child);
                context.Notice(SqlStates.SuccessfulCompletion, $"truncate cascades to table \"{child.Name}\"");
                tables.AddRange([.. PartitionDdl.Truncated(context, child, isOnly: false).Except(tables)]);
            }
        }

        return tables;
    }

    /// <inheritdoc cref="DeferredKeys.RequireNone"/>
    public static void RequireNoneWaiting(DdlContext context, TableDef table, string command) =>
        context.Evaluation.FindFeature<DeferredKeys>()?.RequireNone(table, command);

    /// <summary>Behind this the catalog has all keys that refer to the table, or the statement is run again.</summary>
    public static void Lock(DdlContext context, TableDef table)
    {
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        ForeignKeyDdl.RequireKnown(context.Transaction, table);
        context.Locks.RequireNewest(table.Oid);
    }

    private static void DropOwn(DdlContext context, TableDef table, Func<ForeignKey, bool> isConcerned)
    {
        foreach (ForeignKey key in Now(context, table).ForeignKeys.Where(isConcerned))
        {
            ForeignKeyDdl.Remove(context, key);
        }
    }

    /// <param name="needed">What the keys rest on, when that is not what is dropped.</param>
    /// <param name="others">Names the other dependents, for the refusal.</param>
    private static void DropReferring(
        DdlContext context, TableDef table, Func<ForeignKey, bool> isConcerned, bool isCascade, string what, string? needed = null,
        Func<IEnumerable<string>>? others = null)
    {
        Lock(context, table);
        ForeignKey[] keys = [.. Now(context, table).ReferringKeys.Where(isConcerned)];
        if (keys.Length > 0 && !isCascade)
        {
            DropDdl.RefuseDependents(what, keys.Select(Describe).Concat(others?.Invoke() ?? []), needed);
        }

        foreach (ForeignKey key in keys)
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"drop cascades to {Describe(key)}");
            ForeignKeyDdl.Remove(context, key);
        }

        string Describe(ForeignKey key) => $"constraint {key.Name} on table {context.Catalog.FindTableBySpace(key.Space)!.Name}";
    }

    private static TableDef Now(DdlContext context, TableDef table) => context.Catalog.FindTableBySpace(table.SpaceId)!;
}
