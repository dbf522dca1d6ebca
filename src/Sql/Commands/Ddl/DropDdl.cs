using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>DROP and TRUNCATE, with what depends on the dropped.</summary>
internal static class DropDdl
{
    /// <summary>Drops all named objects; gives the command tag.</summary>
    public static string Run(DdlContext context, DropStatement statement)
    {
        string kind = KindName(statement.Kind);
        context.LockCatalog();
        if (statement.Kind == ObjectKind.Table)
        {
            KeyDependents.DropAmong(context, statement.Names);
        }

        // partitions go with their parents; views that read others of the list go first
        Relation?[] named = [.. statement.Names.Select(context.Find)];
        IEnumerable<ObjectName> names = statement.Names.Where((_, i) => !PartitionDdl.IsBelowOneOf(context, named[i], named));
        foreach (ObjectName name in names.OrderBy(name =>
            context.Find(name)?.Query is { } view ? ViewDdl.Using(context, view, null).Count() : 0))
        {
            One(context, statement, name, named);
            context.Reload();
        }

        return "DROP " + kind.ToUpperInvariant();
    }

    private static string KindName(ObjectKind kind) => kind switch
    {
        ObjectKind.Table or ObjectKind.View or ObjectKind.MaterializedView or ObjectKind.Index or ObjectKind.Sequence => kind.Word(),
        _ => throw new DbException(SqlStates.FeatureNotSupported, $"DROP {kind.ToString().ToUpperInvariant()} is not supported"),
    };

    /// <param name="named">All that the statement drops.</param>
    private static void One(DdlContext context, DropStatement statement, ObjectName name, Relation?[] named)
    {
        if (statement.Kind == ObjectKind.Index)
        {
            DropIndex(context, statement, name);
            return;
        }

        Relation? relation = context.Find(name);
        if (relation is null)
        {
            Missing(context, statement, name);
            return;
        }

        switch (statement.Kind, relation)
        {
            case (ObjectKind.Table, TableDef { Materialized: null }) or (ObjectKind.MaterializedView, TableDef { Materialized: not null }):
                DropTable(context, context.TableToChange(name, AccessCommand.Drop), statement.IsCascade, named);
                return;
            case (ObjectKind.View, ViewDef view):
                context.Gate.Require(AccessCommand.Drop, view);
                DropView(context, view, statement.IsCascade);
                return;
            case (ObjectKind.Sequence, SequenceDef sequence):
                context.Gate.Require(AccessCommand.Drop, sequence);
                DropSequence(context, sequence, statement.IsCascade);
                return;
            case (_, VirtualTableDef):
                throw AccessGate.DeniedForAll("drop", name.Name);
            default:
                throw new DbException(
                    SqlStates.WrongObjectType, $"\"{name.Name}\" is not a {KindName(statement.Kind)}",
                    hint: $"Use DROP {relation.Word.ToUpperInvariant()} to remove a {relation.Word}.", position: name.Position);
        }
    }

    private static void Missing(DdlContext context, DropStatement statement, ObjectName name)
    {
        string kind = KindName(statement.Kind);
        if (!statement.IfExists)
        {
            context.CheckSchemaOf(name);
            string state = statement.Kind == ObjectKind.Index ? SqlStates.UndefinedObject : SqlStates.UndefinedTable;
            throw new DbException(state, $"{kind} \"{name.Name}\" does not exist", position: name.Position);
        }

        context.Notice(SqlStates.SuccessfulCompletion, $"{kind} \"{name.Name}\" does not exist, skipping");
    }

    /// <summary>
    /// Drops a table with ON COMMIT DROP, and returns the tag. Its schema goes too if that is empty then, because a session with a
    /// temporary schema has no direct statements.
    /// </summary>
    public static string AtCommit(DdlContext context, uint spaceId)
    {
        context.Gate.RequireNothing();
        TableDef table = context.Catalog.FindTableBySpace(spaceId)!;
        context.LockDefinition(table);
        Cascade(context, table);
        context.Reload();
        if (context.Catalog.Path.Temporary is { } own && KindRules.SchemaMembers.All(kind => !kind.In(context.Catalog, own.Oid).Any()))
        {
            SchemaDdl.Delete(context, own);
        }

        return "DROP TABLE";
    }

    /// <summary>Drops a relation with all that depends on it. The caller has asked for the right.</summary>
    public static void Cascade(DdlContext context, Relation relation)
    {
        StackGuard.Check();
        switch (relation)
        {
            case TableDef table:
                DropTable(context, table, isCascade: true, [table]);
                break;
            case ViewDef view:
                DropView(context, view, isCascade: true);
                break;
            default:
                DropSequence(context, (SequenceDef)relation, isCascade: true);
                break;
        }
    }

    /// <param name="named">The tables that the statement drops. Their defaults may draw from each other's sequences.</param>
    private static void DropTable(DdlContext context, TableDef table, bool isCascade, Relation?[] named)
    {
        bool IsDropped(TableDef other) => named.Any(one => one?.Oid == other.Oid) || PartitionDdl.IsBelowOneOf(context, other, named);
        if (table.IsInTree)
        {
            PartitionDdl.Release(context, table, isCascade, partition => DropSpace(context, partition, isCascade, IsDropped));
        }

        DropSpace(context, context.Catalog.FindTableBySpace(table.SpaceId) ?? table, isCascade, IsDropped);
    }

    private static void DropSpace(DdlContext context, TableDef table, bool isCascade, Func<TableDef, bool> isDropped)
    {
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        KeyDependents.DropOfTable(context, table, isCascade);
        DropDependents(context, table, isCascade, table.Word);
        context.DropRows(table);
        context.Writer.Delete(SystemSpaces.Truncate, RowBuilder.Key(table.SpaceId));
        foreach (SequenceDef sequence in OwnedBy(context, table))
        {
            SequenceDependents.Drop(context, sequence, isCascade, isDropped);
            SequenceDdl.Delete(context, sequence);
        }

        context.Writer.Delete(SystemSpaces.SpaceSequence, RowBuilder.Key(table.SpaceId));
        foreach (TableIndex index in table.Indexes.Reverse())
        {
            context.DeleteIndex(table.SpaceId, index.Storage.Id);
        }

        context.Writer.Delete(SystemSpaces.Space, RowBuilder.Key(table.SpaceId));
        context.Writer.Delete(context.State.SystemSpace(PicoSystemTables.Table), RowBuilder.Key(table.SpaceId));
        context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(TableExtras.Key(table.SpaceId)));
        context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(SpreadTable.MapKey(table.SpaceId))); // that of a table which never had rows
        ColumnTypes.DeleteWidened(context, table);
        context.DeleteName(table.Oid);
        context.DeletePrivileges("table", table.SpaceId);
        context.Audit(CatalogKind.Table, "drop", "dropped", table.Name);
    }

    /// <summary>Sequences that belong to columns of the table.</summary>
    public static IEnumerable<SequenceDef> OwnedBy(DdlContext context, TableDef table) =>
        context.Catalog.Relations.OfType<SequenceDef>().Where(sequence => sequence.OwnerTableOid == table.Oid).ToArray();

    public static void DropView(DdlContext context, ViewDef view, bool isCascade)
    {
        if (view.Table is { } stored)
        {
            // It may have gone with another dependent of the same statement.
            context.Reload();
            if (context.Catalog.FindTableBySpace(stored.SpaceId) is { } table)
            {
                DropTable(context, table, isCascade, [table]);
            }

            return;
        }

        DropDependents(context, view, isCascade, "view");
        context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(ViewRow.Key(view.StoredName)));
        context.DeleteName(view.Oid);
        context.DeletePrivileges("table", view.Oid);
        context.Audit(CatalogKind.View, "drop", "dropped", view.Name);
    }

    private static void DropSequence(DdlContext context, SequenceDef sequence, bool isCascade)
    {
        SequenceDependents.Drop(context, sequence, isCascade);
        SequenceDdl.Delete(context, sequence);
    }

    /// <summary>Views that read the relation, or one column of it: dropped with CASCADE, else 2BP01.</summary>
    public static void DropDependents(DdlContext context, Relation relation, bool isCascade, string kind, int? ordinal = null)
    {
        StackGuard.Check();
        string what = ordinal is { } column ? $"column {relation.Columns[column].Name} of {kind} {relation.Name}" : $"{kind} {relation.Name}";
        if (!isCascade)
        {
            RefuseDependents(what, DependentsOf(context, relation, ordinal));
        }
        else
        {
            foreach (ViewDef view in ViewDdl.Using(context, relation, ordinal))
            {
                AskForDependent(context, view, what, isCascade);
                DropView(context, view, true);
            }
        }

        PolicyDdl.DropDependents(context, relation, ordinal);
        TriggerDdl.DropDependents(context, relation, ordinal);
    }

    /// <summary>Names what <see cref="DropDependents"/> would drop first.</summary>
    public static IEnumerable<string> DependentsOf(DdlContext context, Relation relation, int? ordinal) =>
    [
        .. ViewDdl.Using(context, relation, ordinal).Select(view => $"{view.Word} {view.Name}"),
        .. PolicyDdl.DependentsOf(context, relation, ordinal),
        .. TriggerDdl.DependentsOf(context, relation, ordinal).Select(dependent => dependent.What),
    ];

    /// <summary>2BP01 unless there are none. The hint proposes CASCADE, so the detail lists what that would take.</summary>
    /// <param name="needed">What they depend on, when that is not what is dropped.</param>
    public static void RefuseDependents(string what, IEnumerable<string> dependents, string? needed = null)
    {
        const int mostListed = 100;
        if (dependents.Distinct().Select(dependent => $"{dependent} depends on {needed ?? what}").ToArray() is [_, ..] lines)
        {
            string rest = lines.Length > mostListed ? $"\nand {lines.Length - mostListed} other objects" : "";
            throw Depends(what, string.Join('\n', lines.Take(mostListed)) + rest);
        }
    }

    /// <summary>Tells the client that a view goes with a dropped object; 2BP01 without CASCADE.</summary>
    public static void AskForDependent(DdlContext context, ViewDef view, string what, bool isCascade) => context.Notice(
        SqlStates.SuccessfulCompletion,
        isCascade ? $"drop cascades to {view.Word} {view.Name}" : throw Depends(what, $"{view.Word} {view.Name} depends on {what}"));

    /// <summary>2BP01.</summary>
    public static DbException Depends(string what, string detail) =>
        new(SqlStates.DependentObjectsStillExist, $"cannot drop {what} because other objects depend on it", detail, "Use DROP ... CASCADE to drop the dependent objects too.");

    private static void DropIndex(DdlContext context, DropStatement statement, ObjectName name)
    {
        if (context.Catalog.FindIndex(name.Schema, name.Name) is not { } found)
        {
            Missing(context, statement, name);
            return;
        }

        (TableDef table, TableIndex index) = found;
        if (table.IsSystem)
        {
            throw AccessGate.DeniedForAll("drop", table.Name);
        }

        context.Gate.Require(AccessCommand.DropIndex, table);
        context.LockDefinition(table);
        PartitionIndexes.RequireOwn(context, table, index);
        if (index.IsPrimary)
        {
            throw new DbException(SqlStates.DependentObjectsStillExist, "DROP INDEX on primary index is forbidden", hint: $"table {table.Name} stores its rows in this index");
        }

        if (index.IsConstraint && !statement.IsCascade)
        {
            throw new DbException(SqlStates.DependentObjectsStillExist, $"cannot drop index {index.Name} because constraint {index.Name} on table {table.Name} requires it", hint: $"You can drop constraint {index.Name} on table {table.Name} instead.");
        }

        KeyDependents.DropOfIndex(context, table, index, statement.IsCascade);
        if (table.IsInTree)
        {
            PartitionIndexes.Drop(context, table, index.Name);
        }
        else
        {
            Delete(context, table, index);
        }

        context.Audit(CatalogKind.Index, "drop", "dropped", index.Name);
    }

    /// <summary>Removes a secondary index.</summary>
    public static void Delete(DdlContext context, TableDef table, TableIndex index)
    {
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        context.DeleteIndex(table.SpaceId, index.Storage.Id);
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        if (extras.UniqueConstraints.Contains(index.Storage.Id) || extras.Indexes.ContainsKey(index.Storage.Id))
        {
            context.PutExtras(table.SpaceId, extras with { UniqueConstraints = [.. extras.UniqueConstraints.Where(id => id != index.Storage.Id)], Indexes = extras.Indexes.Remove(index.Storage.Id) });
        }
    }

    public static void Truncate(DdlContext context, TruncateStatement statement)
    {
        List<TableDef> tables = KeyDependents.ToTruncate(context, statement), writable = tables.FindAll(context.Gate.MayChangeRows);
        foreach (TableDef table in tables)
        {
            WaitingTables.RequireRows(table);
            if (new RowPolicies(context.Gate.Users, context.User.Id).Count(table, context.User.Id))
            {
                // WRITE includes TRUNCATE, and must not reach what policies hide
                throw new DbException(SqlStates.InsufficientPrivilege, $"row-level security of table \"{table.Name}\" hides rows from TRUNCATE: only its owner may truncate it");
            }

            context.DropRows(table);
            context.Writer.Truncate(table.SpaceId);
            if (context.Transaction.KeepsView)
            {
                // It may have got a trigger or a policy.
                OutdatedRules.RefuseChanged(context.Locks.Writers, context.State, [table.Oid]);
            }

            if (table.PartitionLink is not null && !PartitionDdl.IsBelowOneOf(context, table, tables))
            {
                RowsInRoot.Delete(context, PartitionDdl.Now(context, table));
            }

            context.Audit(CatalogKind.Table, "truncate", "truncated", table.Name);
            if (statement.RestartIdentity)
            {
                RestartSequences(context, table, writable);
            }
        }
    }

    /// <param name="writable">The truncated tables on which the user has Picodata's WRITE, which includes this restart.</param>
    private static void RestartSequences(DdlContext context, TableDef table, List<TableDef> writable)
    {
        foreach (SequenceDef sequence in OwnedBy(context, table))
        {
            if (!sequence.IsRowId && !writable.Contains(table)
                && !(table.PartitionLink is not null && PartitionDdl.IsBelowOneOf(context, table, writable)))
            {
                context.Gate.Require(AccessCommand.SetValue, sequence);
            }

            // written again, the sequence is the transaction's own: a rollback takes the restart back
            SequenceDdl.Write(context, sequence);
            context.Transaction.SetSequenceValue(sequence.SequenceId, sequence.Start, false);
        }
    }
}
