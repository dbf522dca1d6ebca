using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql.Commands;

/// <summary>One action of ALTER TABLE in a tree of partitions: it is run on each table that it concerns, so that they keep the same columns and constraints.</summary>
/// <param name="named">The table that the statement names, before the action.</param>
/// <param name="isOnly">ONLY was said, and there are partitions to leave out.</param>
internal sealed class PartitionAlter(DdlContext context, Partition named, bool isOnly)
{
    private TableDef Table => named.Table;

    private IEnumerable<TableDef> Below => named.Tree.Skip(1).Select(partition => partition.Table);

    /// <summary>False when the statement has nothing to do with partitions.</summary>
    public static bool TryRun(DdlContext context, TableDef table, AlterTableStatement statement)
    {
        if (!table.IsInTree && !statement.Actions.Any(action => action is AttachAction or DetachAction))
        {
            return false;
        }

        PartitionDdl.Lock(context, table);
        foreach (AlterAction action in statement.Actions.SelectMany(action => WithKeysApart(table, action)).ToArray()
            .OrderBy(action => action is AddConstraintAction { Constraint: TableForeignKey }))
        {
            table = context.Catalog.FindTableBySpace(table.SpaceId)!;
            switch (action)
            {
                case AttachAction attach:
                    PartitionDdl.Attach(context, table, attach);
                    break;
                case DetachAction detach:
                    PartitionDdl.Detach(context, table, detach);
                    break;
                case var other when RowsInRoot.IsAskedFor(other):
                    RowsInRoot.Separate(context, table);
                    break;
                default:
                    Partition named = context.Catalog.PartitionOf(table) ?? throw new DbException(SqlStates.InvalidObjectDefinition, $"table \"{table.Name}\" is not partitioned");
                    new PartitionAlter(context, named, statement.Name.IsOnly && named.Children.Count > 0).Run(action);
                    break;
            }
        }

        PartitionIndexes.Settle(context, table);
        return true;
    }

    /// <summary>True when the table's partition key reads the column.</summary>
    public static bool IsInKey(TableDef table, string column) =>
        table.PartitionKey is { } key && (key.Keys.Any(part => part.Text is null && table.Columns[part.Ordinal].Name == column) || key.Reads(column));

    /// <summary>The foreign key of a new column is added on its own, when all partitions have the column.</summary>
    private static IEnumerable<AlterAction> WithKeysApart(TableDef table, AlterAction action) =>
        action is not AddColumnAction { Column: var column } add || table.FindColumn(column.Name) >= 0 ? [action] :
        [
            add with { Column = column with { Constraints = [.. column.Constraints.Where(one => one is not ReferencesConstraint)] } },
            .. column.Constraints.OfType<ReferencesConstraint>().Select(
                references => new AddConstraintAction(ForeignKeyDdl.OfColumn(column.Name, references))),
        ];

    private void Run(AlterAction action)
    {
        if (named.Parent is not null)
        {
            PartitionRules.CheckOnPartition(named, action);
        }

        PartitionRules.CheckOnParent(named, action, isOnly);
        switch (action)
        {
            case DropColumnAction or AlterTypeAction or RenameColumnAction or DropExpressionAction when !IsSkipped(action):
                // views over a partition are bound while the root has the column still
                RunOn(named.Tree.Reverse().Select(partition => partition.Table), action);
                break;
            case AlterDefaultAction or AlterNotNullAction when !isOnly:
                RunOn(Below.Prepend(Table), action);
                break;
            case DropConstraintAction { Constraint: var name } when IsCheck(name):
                RunOn(Below.Prepend(Table), action);
                break;
            case RenameConstraintAction { Constraint: var name } when IsCheck(name):
                RunOn(Below.Prepend(Table), action);
                break;
            case ValidateConstraintAction { Constraint: var name } when IsCheck(name):
                RunOn(Below.Prepend(Table), action);
                break;
            case DropConstraintAction drop:
                DropKey(drop);
                break;
            default:
                RunOn([Table], action);
                PassDown(action);
                break;
        }

        CheckRows(action as AlterTypeAction);
        if (action is AlterTypeAction or AddColumnAction)
        {
            WidenForLeaves();
        }
    }

    /// <summary>Each leaf has chosen the width of its integers by its own rows. The root's type must fit all of them.</summary>
    private void WidenForLeaves()
    {
        foreach (Partition leaf in PartitionDdl.Now(context, Table).Leaves.Where(leaf => leaf is { Parent: not null, IsInRoot: false }))
        {
            PartitionBounds.WidenColumns(context, leaf, leaf.Table);
        }
    }

    private bool IsCheck(string name) => Table.Checks.Any(check => check.Name == name);

    /// <summary>Its notice is told once.</summary>
    private bool IsSkipped(AlterAction action) => action is DropColumnAction drop && Table.FindColumn(drop.Column) < 0;

    private void RunOn(IEnumerable<TableDef> tables, AlterAction action)
    {
        foreach (TableDef table in tables)
        {
            context.Evaluation.ThrowIfCancelled();
            AlterTable.RunOn(context, table, action);
        }
    }

    private void DropKey(DropConstraintAction drop)
    {
        TableIndex? key = ClientView.IndexesOf(Table).FirstOrDefault(index => index.Name == drop.Constraint && ClientView.IsConstraint(Table, index));
        foreach ((TableDef table, TableIndex index) in key is null ? [] : PartitionIndexes.Below(named, key))
        {
            RunOn([table], drop with { Constraint = index.Name });
        }

        RunOn([Table], drop);
    }

    /// <summary>Gives the partitions the columns, checks and keys that the action has added.</summary>
    private void PassDown(AlterAction action)
    {
        if (action is not (AddColumnAction or AddConstraintAction))
        {
            return;
        }

        Partition changed = PartitionDdl.Now(context, Table);
        PartitionIndexes.CheckUniqueKeys(changed);
        if (isOnly)
        {
            return;
        }

        if (action is AddColumnAction add && Table.FindColumn(add.Column.Name) < 0)
        {
            RunOn(Below, new AddColumnAction(TableLike.Column(context, changed.Table, changed.Table.Columns[changed.Table.FindColumn(add.Column.Name)], PartitionDdl.Inherited(Table)), false));
        }

        // A partition that has a unique constraint on the same columns gets no primary key of its own.
        foreach (ColumnDef column in SystemScan.ColumnsOf(changed.Table).Where(column => !column.IsNullable
            && Table.FindColumn(column.Name) is >= 0 and var old && Table.Columns[old].IsNullable))
        {
            RunOn(Below, new AlterNotNullAction(column.Name, true));
        }

        foreach (CheckDef check in changed.Table.Checks.Where(check => !IsCheck(check.Name)))
        {
            Below.ToList().ForEach(table => PartitionFit.RequireAsValid(table, check));
            string text = context.Catalog.Shown(check.Text);
            RunOn(
                Below.Where(table => !table.Checks.Any(own => own.Name == check.Name && PartitionFit.MeanTheSame(context, table, own.Text, check.Text))),
                new AddConstraintAction(new TableCheck(SqlParser.ParseExpression(text), text, check.IsNotValid) { Name = check.Name }));
        }

        foreach (string index in ClientView.IndexesOf(changed.Table).Select(index => index.Name).Except(ClientView.IndexesOf(Table).Select(index => index.Name)))
        {
            PartitionIndexes.PassDown(context, Table, index);
        }
    }

    /// <summary>
    /// A leaf whose rows are in the root has checked only its empty space. This checks its own constraints; 23502, 23503, 23514.
    /// </summary>
    /// <param name="conversion">Null unless the action has changed values.</param>
    private void CheckRows(AlterTypeAction? conversion)
    {
        foreach ((Partition old, Partition now) in named.Tree.Zip(PartitionDdl.Now(context, Table).Tree).Where(pair => pair.Second.IsInRoot))
        {
            (TableDef table, TableDef root) = (now.Table, now.Root.Table);
            PartitionContent.Restriction within = PartitionContent.Within(now, now.Root);
            foreach (ColumnDef column in SystemScan.ColumnsOf(table).Where(column => !column.IsNullable && root.Columns[now.RootOrdinal(column.Ordinal)].IsNullable))
            {
                if ((old.Table.Columns[column.Ordinal].IsNullable || column.Name == conversion?.Column) && PartitionContent.HasRow(context, root, within, Parse($"{Identifiers.Quote(column.Name)} IS NULL")))
                {
                    throw AlterTable.HasNulls(table, column.Name);
                }
            }

            foreach (CheckDef check in table.Checks.Where(check => !check.IsNotValid && !root.Checks.Any(other => other.Name == check.Name && !other.IsNotValid)))
            {
                if ((conversion is not null || !old.Table.Checks.Any(other => other.Text == check.Text && !other.IsNotValid)) && PartitionContent.HasRow(context, root, within, new NotExpr(Parse(check.Text))))
                {
                    throw TableRewrite.Violated(table, check.Name);
                }
            }

            foreach (ForeignKey key in table.ForeignKeys.Where(key => key.Columns.Any(ordinal => table.Columns[ordinal].Name == conversion?.Column)))
            {
                ForeignKeyDdl.Prove(context, key, readsRows: !key.IsNotValid);
            }
        }

        static Expr Parse(string text) => SqlParser.ParseExpression(text);
    }
}
