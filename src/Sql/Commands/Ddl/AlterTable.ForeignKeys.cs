using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

// Foreign keys that are there already.
internal sealed partial class AlterTable
{
    /// <summary>Runs an action that names a foreign key of the table; false when the action is another, or has more to do.</summary>
    private bool TryRunOnForeignKey(AlterAction action)
    {
        switch (action)
        {
            case DropConstraintAction drop when FindForeignKey(drop.Constraint) is { } key:
                KeyDependents.RequireNoneWaiting(context, context.Catalog.FindTableBySpace(key.ParentSpace)!, "ALTER TABLE");
                ForeignKeyDdl.Remove(context, key);
                return true;
            case RenameConstraintAction rename when rename.NewName != rename.Constraint && ClientView.HasConstraint(table, rename.NewName)
                && (FindForeignKey(rename.Constraint) ?? FindForeignKey(rename.NewName)) is not null:
                throw new DbException(SqlStates.DuplicateObject, $"constraint \"{rename.NewName}\" for relation \"{table.Name}\" already exists", position: rename.Position);
            case RenameConstraintAction rename when FindForeignKey(rename.Constraint) is { } key:
                ForeignKeyDdl.Replace(context, key with { Name = rename.NewName });
                return true;
            case ValidateConstraintAction validate when FindForeignKey(validate.Constraint) is { } key:
                ForeignKeyDdl.Prove(context, key, readsRows: key.IsNotValid);
                ForeignKeyDdl.Replace(context, key with { IsNotValid = false });
                return true;
            case AlterConstraintAction alter:
                ForeignKeyDdl.Replace(context, (FindForeignKey(alter.Constraint) ?? throw NoForeignKey(alter)) with { Deferral = alter.Deferral });
                return true;
            case SwitchAllTriggersAction all:
                KeySwitches.Switch(context, table, isOff: !all.IsEnabled);
                return false;
            default:
                return false;
        }
    }

    private ForeignKey? FindForeignKey(string constraint) => table.ForeignKeys.FirstOrDefault(key => key.Name == constraint);

    private DbException NoForeignKey(AlterConstraintAction alter) => ClientView.HasConstraint(table, alter.Constraint)
        ? new DbException(SqlStates.WrongObjectType, $"constraint \"{alter.Constraint}\" of relation \"{table.Name}\" is not a foreign key constraint", position: alter.Position)
        : new DbException(SqlStates.UndefinedObject, $"constraint \"{alter.Constraint}\" of relation \"{table.Name}\" does not exist", position: alter.Position);

    /// <summary>Behind all actions, since one statement may convert both sides of a key: proves the keys over columns whose values may be others now.</summary>
    private void ProveConvertedKeys(TableDef before, IReadOnlyList<AlterAction> actions)
    {
        HashSet<int> converted = [.. actions.OfType<AlterTypeAction>().Select(change => (Ordinal: before.FindColumn(change.Column), change.Using))
            .Where(change => change.Ordinal >= 0 && (change.Using is not null || Form(before, change.Ordinal) != Form(table, change.Ordinal))).Select(change => change.Ordinal)];
        if (converted.Count == 0)
        {
            return;
        }

        KeyDependents.Lock(context, table);
        foreach (ForeignKey key in table.ForeignKeys.Where(key => converted.Overlaps(key.Columns)).Union(table.ReferringKeys.Where(key => converted.Overlaps(key.ParentColumns))))
        {
            ForeignKeyDdl.Prove(context, key, readsRows: !key.IsNotValid);
            ForeignKeyDdl.Replace(context, key);
        }

        static (SqlType, int) Form(TableDef of, int ordinal) => (NarrowIntegers.Wide(of.Columns[ordinal].Type), of.Columns[ordinal].TypeModifier);
    }
}
