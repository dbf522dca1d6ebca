using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Indexes in a tree of partitions (<see cref="IndexShapes"/>).</summary>
internal static class PartitionIndexes
{
    private const string Leaf = IndexShapes.LeafKey;

    /// <summary>Whose expressions an index has. A hidden index has those of its leaves, and admin comes last among their owners.</summary>
    public static CodeOwner OwnerOf(CatalogSnapshot catalog, TableDef table, string index) => CodeOwner.Of(
        (index.StartsWith(IndexShapes.HiddenPrefix, StringComparison.Ordinal) ? catalog.PartitionOf(table)?.Tree ?? [] : [])
        .Where(leaf => leaf.IsInRoot && IndexShapes.Uses(leaf, index)).Select(leaf => leaf.Table)
        .OrderBy(leaf => leaf.Owner == UserCatalog.Admin).FirstOrDefault() ?? table);

    /// <summary>Behind CREATE INDEX on any table.</summary>
    public static void Created(DdlContext context, TableDef table, string name, bool isOnly)
    {
        if (!table.IsInTree)
        {
            return;
        }

        context.Reload();
        CheckUniqueKeys(PartitionDdl.Now(context, table));
        if (!isOnly)
        {
            PassDown(context, table, name);
        }

        Settle(context, table);
    }

    /// <summary>Gives an index to the partitions that lack it.</summary>
    public static void PassDown(DdlContext context, TableDef parent, string name)
    {
        StackGuard.Check();
        foreach (Partition child in PartitionDdl.Now(context, parent).Children)
        {
            Give(context, parent, name, child.Table);
        }
    }

    /// <summary>As <see cref="PassDown"/>, also below the partitions that have the index.</summary>
    public static void PassDownFully(DdlContext context, TableDef parent, string name)
    {
        StackGuard.Check();
        PassDown(context, parent, name);
        Partition now = PartitionDdl.Now(context, parent);
        foreach (Partition child in now.Children.Where(child => !child.IsLeaf))
        {
            PassDownFully(context, child.Table, IndexShapes.Below(child, now.Table.AllIndexes.First(index => index.Name == name))!.Name);
        }
    }

    /// <summary>Gives a table, and its partitions, an index like one of its parent or parent-to-be, unless it has one.</summary>
    public static void Give(DdlContext context, TableDef parent, string name, TableDef table)
    {
        (parent, table) = (context.Catalog.FindTableBySpace(parent.SpaceId)!, context.Catalog.FindTableBySpace(table.SpaceId)!);
        TableIndex above = parent.AllIndexes.First(index => index.Name == name);
        if (IndexShapes.Pairs(parent, table).ContainsValue(above))
        {
            return;
        }

        KeyClauses clauses = IndexDdl.ClausesOf(parent, above);
        context.Schema = context.Catalog.SchemaOf(table);
        if (ClientView.IsConstraint(parent, above))
        {
            IndexItem[] items = IndexDdl.ItemsOf(parent, above);
            AlterTable.RunOn(context, table, new AddConstraintAction(above.IsPrimary ? new TablePrimaryKey(items, clauses) : new TableUnique(items, clauses)));
        }
        else
        {
            IndexDefinition definition = DefinitionFor(table, parent, above);
            string free = context.FreeName($"{IndexDefinitions.NameOf(table.Name, table, definition, clauses)}_idx", [], table.Name);
            IndexDefinitions.Add(context, table, free, above.IsUnique, definition, clauses);
            context.Reload();
        }

        if (table.PartitionKey is not null)
        {
            PassDown(context, table, IndexShapes.Pairs(parent, context.Catalog.FindTableBySpace(table.SpaceId)!).First(pair => pair.Value == above).Key.Name);
        }
    }

    /// <summary>The indexes below an index that stand for it, the lowest first.</summary>
    public static IEnumerable<(TableDef Table, TableIndex Index)> Below(Partition parent, TableIndex index)
    {
        StackGuard.Check();
        return from child in parent.Children
               let own = IndexShapes.Below(child, index)
               where own is not null
               from found in Below(child, own).Append((child.Table, own))
               select found;
    }

    /// <summary>Before DROP INDEX on any table: 2BP01 for one that stands for an index of the parent, or works for partitions.</summary>
    public static void RequireOwn(DdlContext context, TableDef table, TableIndex index)
    {
        if (IndexShapes.IsHidden(index))
        {
            throw new DbException(SqlStates.DependentObjectsStillExist, $"cannot drop index {index.Name} because partitions of table {table.Name} require it");
        }

        if (context.Catalog.PartitionOf(table)?.ParentIndexes.GetValueOrDefault(index) is { } above)
        {
            throw new DbException(
                SqlStates.DependentObjectsStillExist, $"cannot drop index {index.Name} because index {above.Name} requires it", hint: $"You can drop index {above.Name} instead.");
        }
    }

    /// <summary>Drops an index of a table in a tree, and those below that stand for it.</summary>
    public static void Drop(DdlContext context, TableDef named, string name)
    {
        Partition partition = PartitionDdl.Now(context, named);
        TableIndex index = partition.Table.AllIndexes.First(one => one.Name == name);
        PartitionDdl.Lock(context, partition.Table);
        foreach ((TableDef table, TableIndex own) in Below(partition, index).Append((partition.Table, index)).ToArray())
        {
            if (own.IsPrimary)
            {
                AlterTable.RunOn(context, table, new DropConstraintAction(own.Name, false, false));
                continue;
            }

            DropDdl.Delete(context, table, own);
        }

        context.Reload();
        Settle(context, partition.Table);
    }

    /// <summary>ALTER INDEX ... ATTACH PARTITION. Indexes of one shape belong together already, so there is only that to check; 42P01, 42P17, 55000.</summary>
    public static void Attach(DdlContext context, TableDef table, TableIndex index, AttachAction attach)
    {
        if (table.PartitionKey is null || attach.Bound is not null)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{index.Name}\" is not a partitioned {(attach.Bound is null ? "index" : "table")}", position: attach.Position);
        }

        (TableDef owner, TableIndex own) = context.Catalog.FindIndex(attach.Partition.Schema, attach.Partition.Name) ?? throw (context.Find(attach.Partition) is null
            ? new DbException(SqlStates.UndefinedTable, $"relation \"{attach.Partition}\" does not exist", position: attach.Partition.Position)
            : new DbException(SqlStates.InvalidObjectDefinition, $"\"{attach.Partition.Name}\" is not an index"));
        string refusal = $"cannot attach index \"{own.Name}\" as a partition of index \"{index.Name}\"";
        if (owner.PartitionLink?.ParentSpace != table.SpaceId)
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, refusal, $"Index \"{own.Name}\" is not an index on any partition of table \"{table.Name}\".");
        }

        Partition partition = PartitionDdl.Now(context, owner);
        TableIndex? attached = IndexShapes.Below(partition, index);
        bool isAlike = IndexShapes.Of(owner, own) == IndexShapes.Of(table, index), isTaken = partition.ParentIndexes.ContainsKey(own);
        if (attached is null && !isTaken)
        {
            throw new DbException(SqlStates.InvalidObjectDefinition, refusal, "The index definitions do not match.");
        }

        // among indexes of one shape it is all the same which stands for which
        if (attached is null || !isTaken || !isAlike)
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, refusal,
                isTaken ? $"Index \"{own.Name}\" is already attached to another index." : $"Another index is already attached for partition \"{owner.Name}\".");
        }
    }

    /// <summary>
    /// Ends every change of a tree: gives its root the hidden indexes for the leaves whose rows it holds, and no others.
    /// A hidden unique index has the leaf as its first key, and the rows of those leaves that have such an index.
    /// One with expressions has only those rows too: the expressions may fail on others, or show them.
    /// </summary>
    public static void Settle(DdlContext context, TableDef table)
    {
        if (context.Catalog.PartitionOf(context.Catalog.FindRelation(table.Oid))?.Root is not { } root)
        {
            return;
        }

        CheckUniqueKeys(root);
        Dictionary<string, HiddenIndex> wanted = Wanted(root);
        foreach (TableIndex index in root.Table.AllIndexes.Where(IndexShapes.IsHidden))
        {
            if (wanted.GetValueOrDefault(index.Name) is { } known && known.Definition.Predicate == index.Definition.Predicate)
            {
                wanted.Remove(index.Name);
                continue;
            }

            DropDdl.Delete(context, root.Table, index);
            context.Reload();
        }

        foreach ((string name, HiddenIndex index) in wanted)
        {
            Add(context, context.Catalog.FindTableBySpace(root.Table.SpaceId)!, name, index);
        }
    }

    /// <summary>0A000 for a unique key of a partitioned table, at or below this one, that lacks a part of its partition key.</summary>
    public static void CheckUniqueKeys(Partition top)
    {
        foreach (TableDef table in top.Tree.Where(partition => !partition.IsLeaf).Select(partition => partition.Table))
        {
            foreach (TableIndex index in ClientView.IndexesOf(table).Where(IndexShapes.IsUnique))
            {
                string kind = index.IsPrimary ? "PRIMARY KEY" : "UNIQUE";
                if (table.PartitionKey!.IsComputed)
                {
                    throw new DbException(
                        SqlStates.FeatureNotSupported, $"unsupported {kind} constraint with partition key definition", $"{kind} constraints cannot be used when partition keys include expressions.");
                }

                if (table.PartitionKey.Keys.FirstOrDefault(part => index.Keys.All(key => key.Ordinal != part.Ordinal)) is { } missing)
                {
                    throw new DbException(
                        SqlStates.FeatureNotSupported, "unique constraint on partitioned table must include all partitioning columns",
                        $"{kind} constraint on table \"{table.Name}\" lacks column \"{table.Columns[missing.Ordinal].Name}\" which is part of the partition key.");
                }
            }
        }
    }

    private static Dictionary<string, HiddenIndex> Wanted(Partition root)
    {
        HashSet<string> shapes = [.. ClientView.IndexesOf(root.Table).Select(index => IndexShapes.Of(root.Table, index))];
        var alike = from leaf in root.Tree
                    where leaf.IsInRoot
                    from index in ClientView.IndexesOf(leaf.Table)
                    where index.IsBuilt && IndexShapes.Inherited(leaf, index) is null && (IndexShapes.IsUnique(index) || !shapes.Contains(IndexShapes.Of(leaf.Table, index)))
                    group (leaf.Table, Index: index) by IndexShapes.HiddenName(leaf, index);
        return alike.ToDictionary(some => some.Key, some =>
        {
            (TableDef table, TableIndex index) = some.First();
            IndexDefinition definition = DefinitionFor(root.Table, table, index);
            if (IndexShapes.IsUnique(index) || definition.IsComputed)
            {
                string leaves = $"{Leaf} IN ({string.Join(", ", some.Select(one => one.Table.Oid).Distinct().Order())})";
                definition = definition with { Keys = IndexShapes.IsUnique(index) ? [new IndexKey(-1, Leaf, false), .. definition.Keys] : definition.Keys, Predicate = definition.Predicate is { } own ? $"{leaves} AND ({own})" : leaves };
            }

            return new HiddenIndex(definition, table, index);
        });
    }

    private static void Add(DdlContext context, TableDef root, string name, HiddenIndex hidden)
    {
        if (hidden.Index.IsDeferrable)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "a deferrable unique constraint on a single partition is not supported", hint: $"add it to table {root.Name}, or leave out DEFERRABLE");
        }

        try
        {
            context.Schema = context.Catalog.SchemaOf(root);
            IndexDefinitions.Add(context, root, name, hidden.Index.IsUnique, hidden.Definition, IndexDdl.ClausesOf(hidden.Table, hidden.Index));
            context.Reload();
        }
        catch (DbException duplicate) when (duplicate.SqlState == SqlStates.UniqueViolation)
        {
            throw new DbException(duplicate.SqlState, $"could not create unique index \"{hidden.Index.Name}\"", "A key is duplicated.", cause: duplicate);
        }
    }

    private static IndexDefinition DefinitionFor(TableDef table, TableDef source, TableIndex index) => index.Definition with
    {
        Keys = [.. index.Keys.Select(key => key.Text is null ? key with { Ordinal = table.FindColumn(source.Columns[key.Ordinal].Name) } : key)],
        UnbuiltName = null,
    };

    /// <param name="Table">One of the leaves that need it.</param>
    /// <param name="Index">That leaf's own.</param>
    private sealed record HiddenIndex(IndexDefinition Definition, TableDef Table, TableIndex Index);
}
