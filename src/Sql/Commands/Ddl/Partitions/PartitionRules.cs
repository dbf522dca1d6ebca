using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>The actions of ALTER TABLE that would make a partition unlike its parent, or change a partition key.</summary>
internal static class PartitionRules
{
    /// <summary>Refuses what has to be done to the parent.</summary>
    public static void CheckOnPartition(Partition partition, AlterAction action)
    {
        (TableDef table, TableDef parent) = (partition.Table, partition.Parent!.Table);
        if (action is AddColumnAction)
        {
            throw new DbException(SqlStates.WrongObjectType, "cannot add column to a partition", position: action.Position);
        }

        Refuse(action, action switch
        {
            DropColumnAction drop when Has(table, drop.Column) => $"cannot drop inherited column \"{drop.Column}\"",
            RenameColumnAction rename when Has(table, rename.Column) => $"cannot rename inherited column \"{rename.Column}\"",
            AlterTypeAction change when Has(table, change.Column) => $"cannot alter inherited column \"{change.Column}\"",
            DropExpressionAction drop when Has(table, drop.Column) => "cannot drop generation expression from inherited column",
            AlterNotNullAction { IsNotNull: false } change when Has(parent, change.Column) && !parent.Columns[parent.FindColumn(change.Column)].IsNullable =>
                $"column \"{change.Column}\" is marked NOT NULL in parent table",
            RenameConstraintAction rename when IsCheck(parent, rename.Constraint) => $"cannot rename inherited constraint \"{rename.Constraint}\"",
            DropConstraintAction drop when IsCheck(parent, drop.Constraint) || partition.Root.Table.ForeignKeys.Any(key => key.Name == drop.Constraint)
                || partition.ParentIndexes.Keys.Any(index => index.Name == drop.Constraint && ClientView.IsConstraint(table, index)) =>
                $"cannot drop inherited constraint \"{drop.Constraint}\" of relation \"{table.Name}\"",
            _ => null,
        });
    }

    /// <summary>Refuses what the table's partitions, or a key at or below it, do not allow.</summary>
    /// <param name="isOnly">The partitions are to be left out.</param>
    public static void CheckOnParent(Partition parent, AlterAction action, bool isOnly)
    {
        if (((action as DropColumnAction)?.Column ?? (action as AlterTypeAction)?.Column) is { } column
            && parent.Tree.FirstOrDefault(below => PartitionAlter.IsInKey(below.Table, column)) is { } keyed)
        {
            Refuse(action, $"cannot {(action is DropColumnAction ? "drop" : "alter")} column \"{column}\" because it is part of the partition key of relation \"{keyed.Table.Name}\"");
        }

        if (!parent.IsLeaf && action is AddConstraintAction { Constraint: TableUsingIndex })
        {
            throw new DbException(SqlStates.FeatureNotSupported, "ALTER TABLE / ADD CONSTRAINT USING INDEX is not supported on partitioned tables");
        }

        if (parent.Children.Count > 0 && action is AddColumnAction add && add.Column.Constraints.Any(constraint => constraint is IdentityConstraint))
        {
            Refuse(action, "cannot recursively add identity column to table that has child tables");
        }

        if (isOnly)
        {
            CheckOnly(parent, action);
        }
    }

    private static void CheckOnly(Partition parent, AlterAction action)
    {
        if (action is AddConstraintAction { Constraint: TableForeignKey key })
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"cannot use ONLY for foreign key on partitioned table \"{parent.Table.Name}\" referencing relation \"{key.Target.Table.Name}\"");
        }

        if (action is SwitchTriggerAction or SwitchAllTriggersAction or DropExpressionAction)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "this action is not supported with ONLY on a partitioned table", hint: "Do not specify the ONLY keyword.", position: action.Position);
        }

        Refuse(action, action switch
        {
            AddColumnAction => "column must be added to child tables too",
            DropColumnAction => "cannot drop column from only the partitioned table when partitions exist",
            RenameColumnAction rename => $"inherited column \"{rename.Column}\" must be renamed in child tables too",
            AlterTypeAction change => $"type of inherited column \"{change.Column}\" must be changed in child tables too",
            AddConstraintAction { Constraint: TableCheck } => "constraint must be added to child tables too",
            AddConstraintAction { Constraint: TablePrimaryKey primary } when primary.Columns.Any(item => IsNullableBelow(item.Column)) => "constraint must be added to child tables too",
            AlterNotNullAction { IsNotNull: true } change when IsNullableBelow(change.Column) => "constraint must be added to child tables too",
            AlterNotNullAction { IsNotNull: false } => "cannot remove constraint from only the partitioned table when partitions exist",
            DropConstraintAction drop when IsCheck(parent.Table, drop.Constraint) => "cannot remove constraint from only the partitioned table when partitions exist",
            RenameConstraintAction rename when IsCheck(parent.Table, rename.Constraint) => $"inherited constraint \"{rename.Constraint}\" must be renamed in child tables too",
            ValidateConstraintAction validate when IsCheck(parent.Table, validate.Constraint) => "constraint must be validated on child tables too",
            _ => null,
        });

        bool IsNullableBelow(string? column) => parent.Children.Any(child => child.Table.Columns.Any(own => own.Name == column && own.IsNullable));
    }

    private static bool Has(TableDef table, string column) => table.FindColumn(column) >= 0;

    private static bool IsCheck(TableDef table, string name) => table.Checks.Any(check => check.Name == name);

    private static void Refuse(AlterAction action, string? message)
    {
        if (message is not null)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, message, position: action.Position);
        }
    }
}
