using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// Puts the actions of one ALTER TABLE into PostgreSQL's order: drops, changes of type, new columns, and then all others.
/// An action that needs an earlier one still follows it. PostgreSQL refuses most such statements, but earlier releases ran them.
/// </summary>
internal sealed class ActionOrder(TableDef table, IReadOnlyList<AlterAction> actions)
{
    /// <summary>By column: the pass that adds it, the pass that drops it, and the last pass that needs it.</summary>
    private readonly Dictionary<string, Pass> added = [], dropped = [], used = [];

    /// <summary>New columns keep their order.</summary>
    private Pass lastAdded = Pass.NewColumns;

    private enum Pass
    {
        Drops,
        Types,
        NewColumns,
        Others,
    }

    /// <param name="table">As it is before the statement.</param>
    public static IReadOnlyList<AlterAction> Of(TableDef table, IReadOnlyList<AlterAction> actions)
    {
        // Only Picodata allows a rename among other actions, and names mean different things on its two sides.
        if (actions.Count == 1 || actions.Any(action => action is RenameAction or RenameColumnAction or RenameConstraintAction))
        {
            return actions;
        }

        var order = new ActionOrder(table, actions);
        Pass[] passes = [.. actions.Select(order.Place)];
        return [.. actions.Zip(passes).OrderBy(one => one.Second).Select(one => one.First)];
    }

    private static Pass Later(Pass one, Pass other) => one > other ? one : other;

    /// <summary>The columns that must exist when an action runs.</summary>
    private static IEnumerable<string> ColumnsOf(AlterAction action) => action switch
    {
        DropColumnAction { IfExists: false } drop => [drop.Column],
        DropExpressionAction drop => [drop.Column],
        AlterDefaultAction change => [change.Column],
        AlterNotNullAction change => [change.Column],
        AlterIdentityAction change => [change.Column],
        AlterTypeAction change => [change.Column, .. change.Using is null ? [] : ColumnNames.In(change.Using)],
        AddColumnAction add => add.Column.Constraints.OfType<GeneratedConstraint>().SelectMany(one => ColumnNames.In(one.Value)),
        AddConstraintAction { Constraint: TableCheck check } => ColumnNames.In(check.Condition),
        AddConstraintAction { Constraint: TableUnique unique } => unique.Columns.Select(item => item.Column).OfType<string>(),
        _ => [],
    };

    /// <summary>Call this for each action in the written order.</summary>
    private Pass Place(AlterAction action)
    {
        string[] columns = [.. ColumnsOf(action)];
        Pass pass = columns.Select(column => added.GetValueOrDefault(column)).Append(OwnPass(action)).Max();
        if (action is DropColumnAction { Column: var gone })
        {
            // What the statement says of a column that it replaces is meant for the new one, except for a USING.
            Pass needed = used.GetValueOrDefault(gone);
            bool isReplaced = actions.Any(other => other is AddColumnAction add && add.Column.Name == gone);
            return dropped[gone] = Later(pass, isReplaced && needed > Pass.Types && !added.ContainsKey(gone) ? Pass.Types : needed);
        }

        if (action is AddColumnAction { Column.Name: var name })
        {
            lastAdded = pass = Later(pass, Later(lastAdded, dropped.GetValueOrDefault(name)));
            if (dropped.ContainsKey(name) || table.FindColumn(name) < 0)
            {
                added[name] = pass;
            }
        }

        Array.ForEach(columns, column => used[column] = Later(pass, used.GetValueOrDefault(column)));
        return pass;
    }

    private Pass OwnPass(AlterAction action) => action switch
    {
        DropColumnAction or DropExpressionAction or AlterIdentityAction { IsDrop: true } => Pass.Drops,
        AlterDefaultAction { Value: null } or AlterNotNullAction { IsNotNull: false } => Pass.Drops,
        DropConstraintAction drop when drop.IfExists || ClientView.HasConstraint(table, drop.Constraint) => Pass.Drops,
        AlterTypeAction => Pass.Types,

        // A foreign key may rest on a unique key that an earlier action makes.
        AddColumnAction add when !add.Column.Constraints.Any(constraint => constraint is ReferencesConstraint) => Pass.NewColumns,
        _ => Pass.Others,
    };
}
