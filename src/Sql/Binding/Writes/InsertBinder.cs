using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds INSERT.</summary>
internal static class InsertBinder
{
    public static BoundInsert Bind(BindingContext context, InsertStatement statement, Scope? parent)
    {
        var scope = new Scope(context, parent);
        IReadOnlyList<BoundCte> ctes = statement.With is null ? [] : WithBinder.Bind(statement.With, scope);
        bool reads = statement.Returning.Count > 0 || statement.OnConflict?.Action == Parsing.ConflictAction.Update;
        var named = new NamedSource(statement.Table) { Alias = statement.Alias };
        WrittenRelation written = WriteTargetBinder.Bind(context, named, new WriteIntent("insert into", reads));
        (BoundTableSource target, TableDef table) = (written.Source, written.Source.Table);
        statement = TableInsert(written, statement, scope);
        int[] columns = InsertColumns(statement, table);
        written.Needs(AccessCommand.Insert, GivenColumns(statement, columns));
        if (statement.OnConflict?.Action == Parsing.ConflictAction.Replace)
        {
            written.Needs(AccessCommand.Update, null);
            written.Needs(AccessCommand.Delete, null);
        }

        var insert = new BoundInsert
        {
            Target = target,
            Ctes = ctes,
            Conflict = statement.OnConflict is null ? null : ConflictBinder.Bind(statement.OnConflict, statement.Table, written, scope),
            Checks =
            [
                .. InsertGuards(context.InViews(written.Views), statement, target),
                .. ConflictBinder.ConflictViewChecks(statement, written),
                .. RowChecks.Bind(context, written),
            ],
            Returning = ReturningBinder.Bind(statement.Returning, [written.Range], [], scope),
        };
        return statement.Source is null || statement.Source is { Body: ValuesBody, OrderBy.Count: 0, Limit: null, Offset: null, With: null }
            ? WithRows(insert, BindRows(statement, table, columns, scope))
            : BindInsertQuery(insert, statement, table, columns, scope);
    }

    public static int[] InsertColumns(InsertStatement statement, TableDef table)
    {
        if (statement.Columns.Count == 0)
        {
            return Enumerable.Range(0, table.Columns.Count).Where(i => !table.Columns[i].IsHidden).ToArray();
        }

        var columns = new int[statement.Columns.Count];
        for (int i = 0; i < columns.Length; i++)
        {
            columns[i] = AssignmentBinder.TargetColumn(table, statement.Columns[i]);
            if (Array.IndexOf(columns, columns[i], 0, i) is >= 0 and var earlier
                && (statement.Columns[i].Part is null || statement.Columns[earlier].Part is null))
            {
                throw Error(
                    SqlStates.DuplicateColumn, $"column \"{statement.Columns[i]}\" specified more than once",
                    statement.Columns[i].Position);
            }
        }

        return columns;
    }

    /// <summary>Returns the columns that get values. Without a column list, VALUES may have fewer columns than the table.</summary>
    public static int[] GivenColumns(InsertStatement statement, int[] columns) => statement.Source switch
    {
        null => [],
        { Body: ValuesBody { Rows: [var row, ..] } } when row.All(value => value is not (StarExpr or FieldExpr)) =>
            [.. columns.Take(row.Count)],
        _ => columns,
    };

    public static BoundExpression[][] BindRows(InsertStatement statement, TableDef table, int[] columns, Scope scope)
    {
        if (statement.Source is null)
        {
            return [ColumnDefaults.OfTable(scope.Context, table)];
        }

        ValuesBody values = ValuesBinder.WithStarsSpread((ValuesBody)statement.Source.Body, scope);
        var frame = new ExpressionFrame(scope, "VALUES");
        var rows = new BoundExpression[values.Rows.Count][];
        for (int r = 0; r < rows.Length; r++)
        {
            IReadOnlyList<Expr> items = values.Rows[r];
            CheckCounts(
                statement, items.Count, columns.Length, items.Count > columns.Length ? items[columns.Length].Position : statement.Position);
            if (items.Count != values.Rows[0].Count)
            {
                throw Error(
                    SqlStates.SyntaxError, "VALUES lists must all be the same length",
                    items.Count > 0 ? items[0].Position : values.Position);
            }

            BoundExpression[] row = rows[r] = ColumnDefaults.OfTable(scope.Context, table);
            for (int i = 0; i < items.Count; i++)
            {
                if (i < statement.Columns.Count && statement.Columns[i].Part is { } part)
                {
                    BoundExpression? before = Array.IndexOf(columns, columns[i]) < i ? row[columns[i]] : null;
                    row[columns[i]] = PartAssignments.AssignPath(
                        table.Columns[columns[i]], before, part, PartAssignments.BindPartValue(items[i], frame), frame);
                    continue;
                }

                BindInsertValue(statement, table.Columns[columns[i]], items[i], frame, ref row[columns[i]]);
            }
        }

        return rows;
    }

    /// <summary>Returns the policy checks for the rows that INSERT writes, returns or updates on conflict.</summary>
    private static IEnumerable<BoundCheck> InsertGuards(BindingContext context, InsertStatement statement, BoundTableSource target)
    {
        bool updates = statement.OnConflict?.Action == Parsing.ConflictAction.Update;
        var guards = new List<BoundCheck>(PolicyBinder.GuardsOf(context, target, PolicyCommand.Insert, CheckKind.NewRow));
        if (updates || statement.Returning.Count > 0 || statement.OnConflict is { Target.Count: > 0 } or { Constraint: not null })
        {
            guards.AddRange(PolicyBinder.GuardsOf(context, target, PolicyCommand.Select, CheckKind.NewRow));
        }

        if (updates)
        {
            guards.AddRange(PolicyBinder.GuardsOf(context, target, PolicyCommand.Select, CheckKind.TakenRow));
            guards.AddRange(PolicyBinder.GuardsOf(context, target, PolicyCommand.Update, CheckKind.TakenRow));
            guards.AddRange(PolicyBinder.GuardsOf(context, target, PolicyCommand.Select, CheckKind.ChangedRow));
            guards.AddRange(PolicyBinder.GuardsOf(context, target, PolicyCommand.Update, CheckKind.ChangedRow));
        }

        return guards.Count > 0 && statement.OnConflict?.Action == Parsing.ConflictAction.Replace
            ? throw Error(
                SqlStates.FeatureNotSupported, "ON CONFLICT DO REPLACE is not supported for tables with row-level security",
                statement.OnConflict.Position, "use ON CONFLICT ... DO UPDATE")
            : guards;
    }

    private static BoundInsert WithRows(BoundInsert insert, IReadOnlyList<IReadOnlyList<BoundExpression>> rows) => new()
    {
        Target = insert.Target,
        Ctes = insert.Ctes,
        Conflict = insert.Conflict,
        Checks = insert.Checks,
        Returning = insert.Returning,
        Rows = rows,
    };

    private static void CheckCounts(InsertStatement statement, int given, int wanted, int position)
    {
        if (given > wanted)
        {
            throw Error(SqlStates.SyntaxError, "INSERT has more expressions than target columns", position);
        }

        if (given < wanted && statement.Columns.Count > 0)
        {
            throw Error(SqlStates.SyntaxError, "INSERT has more target columns than expressions", statement.Columns[given].Position);
        }
    }

    private static void BindInsertValue(
        InsertStatement statement, ColumnDef column, Expr value, ExpressionFrame frame, ref BoundExpression slot)
    {
        if (value is DefaultExpr || UsesDefault(statement, column, value.Position))
        {
            return;
        }

        slot = Coercion.ToColumn(frame.Context, AssignmentBinder.BindForColumn(value, column, frame), column, value.Position);
    }

    /// <summary>True when OVERRIDING USER VALUE makes an identity column ignore the given value; 428C9 for GENERATED ALWAYS.</summary>
    private static bool UsesDefault(InsertStatement statement, ColumnDef column, int position)
    {
        if (column.GeneratedText is not null)
        {
            throw new DbException(
                SqlStates.GeneratedAlways, $"cannot insert a non-DEFAULT value into column \"{column.Name}\"",
                $"Column \"{column.Name}\" is a generated column.", position: position);
        }

        if (column.Identity == IdentityKind.None)
        {
            return false;
        }

        if (statement.OverridingSystem == false)
        {
            return true;
        }

        return column.Identity == IdentityKind.Always && statement.OverridingSystem != true
            ? throw new DbException(
                SqlStates.GeneratedAlways, $"cannot insert a non-DEFAULT value into column \"{column.Name}\"",
                $"Column \"{column.Name}\" is an identity column defined as GENERATED ALWAYS.", "Use OVERRIDING SYSTEM VALUE to override.",
                position)
            : false;
    }

    private static BoundInsert BindInsertQuery(BoundInsert insert, InsertStatement statement, TableDef table, int[] columns, Scope scope)
    {
        BindingContext context = scope.Context;
        BoundQuery query = QueryBinder.Bind(context, statement.Source!, scope, false);
        IReadOnlyList<ResultColumn> outputs = query.ResultColumns;
        CheckCounts(statement, outputs.Count, columns.Length, statement.Source!.Position);
        SqlType[] types = outputs.Select((c, i) => c.Type == SqlType.Unknown ? table.Columns[columns[i]].Type : c.Type).ToArray();
        types =
        [
            .. types.Select(
                (type, i) =>
                    outputs[i].Type == SqlType.Unknown
                        ? PartAssignments.TypeOfPath(table.Columns[columns[i]], statement.Columns.ElementAtOrDefault(i).Part)
                        : type),
        ];
        query = QueryOutputs.Coerce(context, query, types, statement.Source.Position, CastContext.Assignment);
        var range = new BoundRange("*SELECT*", query.ResultColumns.Select(c => new RangeColumn(c.Name, c.Type)).ToArray());
        BoundExpression[] values = ColumnDefaults.OfTable(context, table);
        for (int i = 0; i < types.Length; i++)
        {
            ColumnDef column = table.Columns[columns[i]];
            if (statement.Columns.ElementAtOrDefault(i).Part is { } part)
            {
                BoundExpression? before = Array.IndexOf(columns, columns[i]) < i ? values[columns[i]] : null;
                values[columns[i]] = PartAssignments.AssignPath(
                    column, before, part, new BoundColumn(range, i, types[i]), new ExpressionFrame(scope, "INSERT"));
            }
            else if (!UsesDefault(statement, column, statement.Source.Position))
            {
                values[columns[i]] = Coercion.ToColumn(context, new BoundColumn(range, i, types[i]), column, statement.Source.Position);
            }
        }

        return new BoundInsert
        {
            Target = insert.Target,
            Ctes = insert.Ctes,
            Conflict = insert.Conflict,
            Checks = insert.Checks,
            Returning = insert.Returning,
            Source = query,
            SourceRange = range,
            Values = values,
        };
    }

    /// <summary>Translates the column list of an INSERT into a view to the table's names.</summary>
    private static InsertStatement TableInsert(WrittenRelation written, InsertStatement statement, Scope scope)
    {
        if (written.Views is not [var view, ..])
        {
            return statement;
        }

        if (statement.OnConflict is { Action: Parsing.ConflictAction.Replace } replace)
        {
            throw Error(
                SqlStates.FeatureNotSupported, "ON CONFLICT DO REPLACE is not supported for views", replace.Position,
                "use ON CONFLICT ... DO UPDATE");
        }

        IEnumerable<Identifier> columns = statement.Columns.Count > 0
            ? statement.Columns
            : view.Columns.Take(Width()).Select(column => new Identifier(column.Name, 0));
        return statement with { Columns = [.. columns.Select(column => WriteTargetBinder.TableColumn(written, column))] };

        int Width() => statement.Source switch
        {
            null => 0,
            { Body: ValuesBody values } => values.Rows[0].Count,
            var query => QueryBinder.Bind(scope.Context, query, scope, false).ResultColumns.Count,
        };
    }
}
