using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Makes, changes and proves foreign keys. Each call leaves the catalog loaded anew.</summary>
internal static class ForeignKeyDdl
{
    private const int ChildrenAtATime = 1000;

    /// <summary>REFERENCES behind a column as a constraint of its table.</summary>
    public static TableForeignKey OfColumn(string column, ReferencesConstraint constraint) =>
        new([new Identifier(column, constraint.Position)], constraint.Target) { Name = constraint.Name, Position = constraint.Position };

    /// <param name="isNew">The statement has made the table, which is empty.</param>
    public static void Add(DdlContext context, uint space, TableForeignKey written, bool isNew)
    {
        MemberVersions.Require(context.Transaction, CatalogKind.ForeignKey.Feature);
        context.Reload();
        TableDef child = context.Catalog.FindTableBySpace(space)!, parent = Referenced(context, written.Target);
        CheckPersistence(child, parent);
        PartitionForeignKeys.Check(child, parent, written.IsNotValid && !isNew);
        KeySwitches.RefuseNewKey(KeySwitches.FindOff(context.Catalog, child) ?? KeySwitches.FindOff(context.Catalog, parent));
        int[] columns = Ordinals(child, written.Columns);
        var key = new ForeignKey(space, FreeId(child), NameOf(context, child, written), columns, parent.SpaceId, ParentColumns(parent, written.Target))
        {
            IsMatchFull = written.Target.IsMatchFull,
            OnDelete = written.Target.OnDelete,
            OnUpdate = written.Target.OnUpdate,
            SetColumns = [.. Ordinals(child, written.Target.SetColumns).Distinct()],
            Deferral = written.Target.Deferral,
            IsNotValid = written.IsNotValid && !isNew,
        };
        CheckColumns(key, child, parent);
        PartitionForeignKeys.RequireWholeIndex(context, key, parent);
        Prove(context, key, readsRows: !isNew && !key.IsNotValid);
        Put(context, key, [.. child.ForeignKeys, key], isNew);
    }

    /// <summary>The parent, for a user with REFERENCES on it or on the columns of the key.</summary>
    private static TableDef Referenced(DdlContext context, ForeignKeyTarget target)
    {
        if (context.Find(target.Table) is not TableDef { IsSystem: false, Materialized: null } parent
            || !AccessGate.MayColumns(context.Gate.Users, context.User.Id, AccessCommand.Reference, AccessObject.Of(parent), []))
        {
            return context.Table(target.Table, AccessCommand.Reference);
        }

        WaitingTables.RequireRows(context.Catalog.Reached(parent));
        context.Gate.RequireColumns(AccessCommand.Reference, AccessObject.Of(parent), [.. ParentColumns(parent, target).Select(ordinal => ordinal + 1)]);
        return parent;
    }

    /// <summary>Gives a table a key like one that its rows are known to keep.</summary>
    public static void Copy(DdlContext context, uint space, ForeignKey like)
    {
        TableDef child = context.Catalog.FindTableBySpace(space)!;
        string name = ClientView.HasConstraint(child, like.Name) ? NameOf(context, child, like.Columns.Select(ordinal => child.Columns[ordinal].Name)) : like.Name;
        ForeignKey key = like with { Space = space, Id = FreeId(child), Name = name, Comment = null };
        Put(context, key, [.. child.ForeignKeys, key]);
    }

    /// <summary>Stores a key in place of the one with its id.</summary>
    public static void Replace(DdlContext context, ForeignKey key) =>
        Put(context, key, [.. context.State.ExtrasOf(key.Space).ForeignKeys.Select(other => other.Id == key.Id ? key : other)]);

    public static void Remove(DdlContext context, ForeignKey key) =>
        Put(context, key, [.. context.State.ExtrasOf(key.Space).ForeignKeys.Where(other => other.Id != key.Id)]);

    /// <summary>42804 unless the columns can be compared; 23503 when a row has no parent.</summary>
    /// <param name="within">The partition whose rows alone are looked at; null for all of the child.</param>
    public static void Prove(DdlContext context, ForeignKey key, bool readsRows, Partition? within = null)
    {
        var link = new KeyLink(context.Catalog, key);
        Lock(context, key);
        if (!readsRows)
        {
            return;
        }

        // the parent's replicasets are not needed while no row refers to it
        TableDef child = within?.Reached ?? link.Child;
        if (!Children(context, link, child, RowsInPlace.Open(context, [.. child.Holders])).Any())
        {
            return;
        }

        foreach (ParentIndex parents in link.Indexes.All)
        {
            RowsInPlace.RequireIndex(context, parents.Table, parents.Index.Storage);
        }

        SpreadRows? spread = RowsInPlace.Open(context, [.. child.Holders, .. link.ParentHolders]);
        foreach (Datum[][] children in Children(context, link, child, spread).Chunk(ChildrenAtATime))
        {
            if (link.FindOrphan(children, context.Evaluation, context.Transaction, spread) is >= 0 and var orphan)
            {
                bool mayRead = KeyLink.MayRead(context.Gate.Users, context.User.Id, link.Child, link.Key.Columns);
                throw link.NotPresent(children[orphan], mayRead, context.Evaluation);
            }
        }
    }

    /// <summary>The key's values in the rows that need a parent, without most repetitions.</summary>
    /// <param name="child">The key's child, or a partition of it.</param>
    private static IEnumerable<Datum[]> Children(DdlContext context, KeyLink link, TableDef child, SpreadRows? spread)
    {
        foreach (Datum[] values in child.Holders.SelectMany(holder => ValuesOf(context, link, holder, child, spread)))
        {
            context.Evaluation.ThrowIfCancelled();
            if (KeyWatch.NeedsParent(link.Key, values))
            {
                yield return values;
            }
        }
    }

    private static IEnumerable<Datum[]> ValuesOf(DdlContext context, KeyLink link, TableDef holder, TableDef child, SpreadRows? spread) =>
        holder.PartitionKey is not null && child.Partition!.Parent is not null
            ? PartitionContent.ValuesInRoot(context, child.Partition, link.Key.Columns.Select(key => link.Child.Columns[key].Name), spread)
            : ValuesOf(context, link, holder, spread);

    private static IEnumerable<Datum[]> ValuesOf(DdlContext context, KeyLink link, TableDef holder, SpreadRows? spread)
    {
        long rows = spread is null ? context.Transaction.EstimateRows(holder.SpaceId) : long.MaxValue;
        var seen = new SeenKeys(holder, link.OrdinalsIn(holder), rows);
        using IndexCursor cursor = RowsInPlace.Scan(context, holder, spread);
        while (cursor.MoveNext())
        {
            context.Evaluation.ThrowIfCancelled();
            if (!seen.IsRepeated(cursor.Current))
            {
                yield return link.ValuesOf(holder, cursor.Current);
            }
        }
    }

    /// <summary>
    /// 40001 when a key that refers to the table was made or dropped behind the view that the transaction keeps.
    /// Whoever does that writes the parent's <see cref="TableExtras"/> again. The caller has the table locked against it.
    /// </summary>
    public static void RequireKnown(Transaction transaction, TableDef table)
    {
        if (transaction.KeepsView && transaction.LockRow(SystemSpaces.Schema, RowBuilder.Key(TableExtras.Key(table.SpaceId)).Span, RowLockMode.KeyShare).Outcome != WriteOutcome.Done)
        {
            throw new DbException(SqlStates.SerializationFailure, $"table \"{table.Name}\" was altered after the transaction began", hint: "run the transaction again");
        }
    }

    /// <summary>Readers of the parent go on.</summary>
    private static void Lock(DdlContext context, ForeignKey key)
    {
        context.Writer.LockTable(key.Space, TableLockMode.Exclusive);
        context.Writer.LockTable(key.ParentSpace, TableLockMode.ShareWrite);
    }

    /// <param name="keys">All that the child has from now on.</param>
    private static void Put(DdlContext context, ForeignKey changed, ForeignKey[] keys, bool isNew = false)
    {
        Lock(context, changed);
        context.PutExtras(changed.ParentSpace, context.State.ExtrasOf(changed.ParentSpace));
        context.PutExtras(changed.Space, context.State.ExtrasOf(changed.Space) with { ForeignKeys = keys });
        if (!isNew)
        {
            // a new version of the schema: nobody writes by a plan that does not know of the change
            TableDef child = context.Catalog.FindTableBySpace(changed.Space)!;
            context.PutTable(child, child.Name, child.Columns);
        }

        context.Reload();
    }

    private static uint FreeId(TableDef child) =>
        child.ForeignKeys.Count < ForeignKey.MostOfTable
            ? (uint)Enumerable.Range(0, ForeignKey.MostOfTable).First(id => child.ForeignKeys.All(key => key.Id != id))
            : throw new DbException(SqlStates.ProgramLimitExceeded, $"tables can have at most {ForeignKey.MostOfTable} foreign keys");

    private static string NameOf(DdlContext context, TableDef child, TableForeignKey written)
    {
        if (written.Name is { } chosen)
        {
            return !ClientView.HasConstraint(child, chosen) ? chosen
                : throw new DbException(SqlStates.DuplicateObject, $"constraint \"{chosen}\" for relation \"{child.Name}\" already exists", position: written.Position);
        }

        return NameOf(context, child, written.Columns.Select(column => column.Name));
    }

    private static string NameOf(DdlContext context, TableDef child, IEnumerable<string> columns)
    {
        string stem = $"{child.Name}_{string.Join('_', columns)}_fkey", name = GeneratedNames.Fit(context, child.Name, stem);
        for (int i = 1; context.Catalog.Relations.OfType<TableDef>().Any(table => table.Schema == child.Schema && ClientView.HasConstraint(table, name)); i++)
        {
            name = GeneratedNames.Fit(context, child.Name, $"{stem}{i}");
        }

        return name;
    }

    private static int[] Ordinals(TableDef table, IReadOnlyList<Identifier> names) =>
    [
        .. names.Select(name => table.FindColumn(name.Name) is >= 0 and var ordinal && !table.Columns[ordinal].IsHidden ? ordinal
            : throw new DbException(SqlStates.UndefinedColumn, $"column \"{name.Name}\" referenced in foreign key constraint does not exist", position: name.Position)),
    ];

    private static int[] ParentColumns(TableDef parent, ForeignKeyTarget target)
    {
        if (target.Columns.Count == 0)
        {
            return parent.PrimaryKeyName is not null
                ? [.. parent.PrimaryIndex!.Parts.Select(part => part.Ordinal)]
                : throw new DbException(SqlStates.UndefinedObject, $"there is no primary key for referenced table \"{parent.Name}\"", position: target.Position);
        }

        int[] ordinals = Ordinals(parent, target.Columns);
        return ordinals.Distinct().Count() == ordinals.Length ? ordinals
            : throw new DbException(SqlStates.InvalidForeignKey, "foreign key referenced-columns list must not contain duplicates", position: target.Position);
    }

    private static bool IsTemporary(TableDef table) => table.Schema.StartsWith(SchemaDef.TemporaryPrefix, StringComparison.Ordinal);

    /// <summary>A parent's rows must not vanish under those of its child.</summary>
    private static void CheckPersistence(TableDef child, TableDef parent)
    {
        if (IsTemporary(child) != IsTemporary(parent) && child.IsUnlogged)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, IsTemporary(child)
                ? "constraints on temporary tables may reference only temporary tables"
                : "constraints on unlogged tables may reference only permanent or unlogged tables");
        }

        if (parent.IsUnlogged && !child.IsUnlogged)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, "constraints on permanent tables may reference only permanent tables");
        }

        if (parent.IsEmptiedAtCommit && !child.IsEmptiedAtCommit)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "unsupported ON COMMIT and foreign key combination",
                $"Table \"{child.Name}\" references \"{parent.Name}\", but they do not have the same ON COMMIT setting.");
        }
    }

    private static void CheckColumns(ForeignKey key, TableDef child, TableDef parent)
    {
        if (key.SetColumns.Except(key.Columns).ToArray() is [var stray, ..])
        {
            throw new DbException(SqlStates.InvalidColumnReference, $"column \"{child.Columns[stray].Name}\" referenced in ON DELETE SET action must be part of foreign key");
        }

        if (key.IndexIn(parent) is null)
        {
            throw parent.Indexes.Any(index => IndexShapes.IsUnique(index) && key.Covers(index))
                ? new DbException(SqlStates.ObjectNotInPrerequisiteState, $"cannot use a deferrable unique constraint for referenced table \"{parent.Name}\"")
                : KeyLink.NoIndex(parent);
        }

        string? writing = key.OnUpdate is not (KeyAction.NoAction or KeyAction.Restrict) ? "ON UPDATE" : key.OnDelete is KeyAction.SetNull or KeyAction.SetDefault ? "ON DELETE" : null;
        if (writing is not null && key.Columns.Any(ordinal => child.Columns[ordinal].GeneratedText is not null))
        {
            throw new DbException(SqlStates.SyntaxError, $"invalid {writing} action for foreign key constraint containing generated column");
        }

        if (key.Columns.Count != key.ParentColumns.Count)
        {
            throw new DbException(SqlStates.InvalidForeignKey, "number of referencing and referenced columns for foreign key disagree");
        }
    }
}
