using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// Puts the actions of one ALTER TABLE into PostgreSQL's order: drops, changes of type, new columns, and then all others.
/// An action that needs an earlier one still follows it. PostgreSQL refuses most of those, but Picodata runs actions as they are written.
/// </summary>
internal static class ActionOrder
{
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

        var passes = new List<(AlterAction Action, Pass Pass)>();
        HashSet<string> dropped = [];

        // By column: the pass that brings it, if the statement does, and the last pass that needs it.
        Dictionary<string, Pass> added = [], used = [];
        foreach (AlterAction action in actions)
        {
            string[] columns = ColumnsOf(action);
            Pass pass = action is DropColumnAction { IfExists: true }
                ? Pass.Drops
                : columns.Select(column => added.GetValueOrDefault(column)).Append(PassOf(table, action)).Max();
            switch (action)
            {
                case DropColumnAction drop:
                    pass = Later(pass, used.GetValueOrDefault(drop.Column));
                    used[drop.Column] = pass;
                    dropped.Add(drop.Column);
                    break;
                case AddColumnAction { Column.Name: var name }:
                    pass = dropped.Contains(name) ? Later(pass, used[name]) : pass;
                    added[name] = dropped.Contains(name) || table.FindColumn(name) < 0 ? pass : Pass.Drops;
                    break;
                default:
                    Array.ForEach(columns, column => used[column] = Later(pass, used.GetValueOrDefault(column)));
                    break;
            }

            passes.Add((action, pass));
        }

        return [.. passes.OrderBy(one => one.Pass).Select(one => one.Action)];
    }

    private static Pass Later(Pass one, Pass other) => one > other ? one : other;

    private static Pass PassOf(TableDef table, AlterAction action) => action switch
    {
        DropColumnAction or DropExpressionAction => Pass.Drops,
        AlterDefaultAction { Value: null } or AlterNotNullAction { IsNotNull: false } or AlterIdentityAction { IsDrop: true } => Pass.Drops,
        DropConstraintAction drop when drop.IfExists || ClientView.HasConstraint(table, drop.Constraint) => Pass.Drops,
        AlterTypeAction => Pass.Types,

        // A foreign key may rest on a unique key that an earlier action makes.
        AddColumnAction add when !add.Column.Constraints.Any(constraint => constraint is ReferencesConstraint) => Pass.NewColumns,
        _ => Pass.Others,
    };

    /// <summary>The columns that must exist when an action runs, as far as that can change its pass or that of a drop.</summary>
    private static string[] ColumnsOf(AlterAction action) => action switch
    {
        DropColumnAction drop => [drop.Column],
        DropExpressionAction drop => [drop.Column],
        AlterDefaultAction change => [change.Column],
        AlterNotNullAction change => [change.Column],
        AlterIdentityAction change => [change.Column],
        AlterTypeAction change => [change.Column, .. change.Using is null ? [] : ColumnNames.In(change.Using)],
        _ => [],
    };
}
