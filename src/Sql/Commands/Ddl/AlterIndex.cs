using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>ALTER INDEX, and ALTER TABLE that names an index.</summary>
internal static class AlterIndex
{
    public static void Run(DdlContext context, AlterTableStatement statement)
    {
        if (context.Catalog.FindIndex(statement.Name.Schema, statement.Name.Name) is not { } found)
        {
            if (!statement.IfExists)
            {
                throw new DbException(
                    SqlStates.UndefinedTable, $"relation \"{statement.Name}\" does not exist", position: statement.Name.Position);
            }

            context.Notice(SqlStates.SuccessfulCompletion, $"relation \"{statement.Name}\" does not exist, skipping");
            return;
        }

        context.Gate.Require(AccessCommand.RenameIndex, found.Table);
        context.Schema = context.Catalog.SchemaOf(found.Table);
        foreach (AlterAction action in statement.Actions)
        {
            if (action is RenameAction rename)
            {
                Rename(context, found.Table, found.Index, rename.NewName);
            }
            else if (action is AttachAction attach)
            {
                PartitionIndexes.Attach(context, found.Table, found.Index, attach);
            }
            else if (action is SetParametersAction set)
            {
                StorageParameters.CheckIndex(set.IsReset ? [] : set.Parameters);
                IndexDdl.SetParameters(context, found.Table, found.Index.Storage.Id, set.Parameters, set.IsReset);
                context.Notice(SqlStates.SuccessfulCompletion, UnusedClauses.Notices[UnusedClause.Storage]);
            }
            else if (action is not (IgnoredAction { Column: null } or OwnerAction))
            {
                throw new DbException(
                    SqlStates.WrongObjectType, $"\"{statement.Name}\" is an index: this action does not apply to indexes",
                    position: action.Position);
            }
        }
    }

    public static void Rename(DdlContext context, TableDef table, TableIndex index, string newName)
    {
        context.CheckFree(newName);
        if (index.IsBuilt)
        {
            context.PutIndex(index, newName, table.Columns);
        }
        else
        {
            IndexDdl.PutOptions(
                context, table, index.Storage.Id, index.Options with { Definition = index.Definition with { UnbuiltName = newName } });
        }

        if (index.IsPrimary && table.PrimaryKeyName is not null)
        {
            context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { PrimaryKeyName = newName });
        }

        context.AuditRename(CatalogKind.Index, index.Name, newName);
    }
}
