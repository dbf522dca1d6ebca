using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>The changes of the catalog for materialized views, and the commands of tables that apply to them.</summary>
internal static class MaterializedViewDdl
{
    /// <summary>Creates the view without rows. Returns null when it exists and the statement has IF NOT EXISTS.</summary>
    public static TableDef? Create(DdlContext context, CreateTableStatement create)
    {
        MemberVersions.Require(context.Transaction, ClusterFeature.MaterializedViews);
        IReadOnlyList<ResultColumn> results = context.Binder().Bind(new QueryStatement(create.AsQuery!)).ResultColumns!;
        SchemaDef schema = context.SchemaForNew(create.Name, CatalogKind.Table);
        string? unsupported =
            create.ParameterCount > 0 ? "bound parameters"
            : create.AsQuery!.With?.Tables.Any(table => table.Statement is not QueryStatement) == true ? "data-modifying statements in WITH"
            : schema.IsTemporary || create.OnCommit is not null || ViewDdl.NamesTemporary(context, create.ViewText!)
                ? "temporary tables or views"
            : null;
        if (unsupported is not null)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"materialized views must not use {unsupported}");
        }

        var view = new MaterializedView(ViewDdl.TextToKeep(context, create.ViewText!), IsPopulated: !create.WithNoData);
        if (!CreateTable.Run(context, CreateTable.WithColumnsOf(create, results)))
        {
            return null;
        }

        context.Reload();
        return Put(context, (TableDef)context.Catalog.RelationIn(schema.Oid, create.Name.Name)!, view);
    }

    /// <summary>Locks the view for a refresh, and empties it unless the refresh is concurrent.</summary>
    public static TableDef BeginRefresh(DdlContext context, RefreshStatement refresh)
    {
        if (context.Find(refresh.Name) is { Kind: not RelationKind.MaterializedView } other)
        {
            string state = other is TableDef ? SqlStates.FeatureNotSupported : SqlStates.WrongObjectType;
            throw new DbException(state, $"\"{other.Name}\" is not a materialized view");
        }

        TableDef table = context.TableToChange(refresh.Name, AccessCommand.Refresh);
        if (refresh.IsConcurrent)
        {
            CheckConcurrent(table, refresh);
            context.Writer.LockTable(table.SpaceId, TableLockMode.ShareWrite);
            return table;
        }

        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        context.NeedRows(table, dropsRows: true);
        context.Writer.Truncate(table.SpaceId);
        bool isPopulated = !refresh.WithNoData;
        if (table.Materialized!.IsPopulated == isPopulated)
        {
            return table;
        }

        // The new version of the space makes the statements that wait for the lock plan again.
        context.PutTable(table, table.Name, table.Columns);
        return Put(context, table, table.Materialized with { IsPopulated = isPopulated });
    }

    /// <summary>The unique index by which a concurrent refresh matches old and new rows; null when there is none.</summary>
    public static TableIndex? MatchingIndex(TableDef table) => table.Indexes.FirstOrDefault(index =>
        index is { IsUnique: true, IsPrimary: false, IsPartial: false, Options.IsInvalid: false }
        && index.Keys.All(key => key.Ordinal >= 0));

    /// <summary>Stores the query and the state of a view. Returns the view as the catalog has it afterwards.</summary>
    public static TableDef Put(DdlContext context, TableDef table, MaterializedView view)
    {
        context.Reload();
        context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { Materialized = view });
        context.Reload();
        return context.Catalog.FindTableBySpace(table.SpaceId)!;
    }

    /// <summary>False for the commands that apply to tables only.</summary>
    public static bool Takes(AccessCommand command) => command
        is AccessCommand.Refresh or AccessCommand.Drop or AccessCommand.CreateIndex or AccessCommand.Comment or AccessCommand.Rename
            or AccessCommand.ChangeOwner or AccessCommand.Alter;

    /// <summary>Throws 42809 unless the relation is of the kind that a statement names.</summary>
    public static void RequireKind(Relation relation, string word)
    {
        if (relation.Word != word)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{relation.Name}\" is not a {word}");
        }
    }

    /// <summary>The query decides the columns and rows of a materialized view, so ALTER cannot change or constrain them.</summary>
    public static void CheckAlter(Relation? relation, AlterTableStatement statement)
    {
        if (relation is not null && statement.Kind == ObjectKind.MaterializedView)
        {
            RequireKind(relation, statement.Kind.Word());
        }

        if (relation is { Kind: RelationKind.MaterializedView }
            && statement.Actions.FirstOrDefault(action => !Applies(action)) is { } other)
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"this action of ALTER cannot be performed on relation \"{relation.Name}\"",
                "This operation is not supported for materialized views.", position: other.Position);
        }
    }

    private static bool Applies(AlterAction action) => action
        is RenameAction or RenameColumnAction or OwnerAction or SetSchemaAction or SetParametersAction or MarkAction or IgnoredAction;

    private static void CheckConcurrent(TableDef table, RefreshStatement refresh)
    {
        if (!table.Materialized!.IsPopulated)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "CONCURRENTLY cannot be used when the materialized view is not populated");
        }

        if (refresh.WithNoData)
        {
            throw new DbException(SqlStates.SyntaxError, "CONCURRENTLY and WITH NO DATA options cannot be used together");
        }

        if (MatchingIndex(table) is null)
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, $"cannot refresh materialized view \"{table.Schema}.{table.Name}\" concurrently",
                hint: "Create a unique index with no WHERE clause on one or more columns of the materialized view.");
        }
    }
}
