using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// INSERT, UPDATE, DELETE.
public sealed partial class Binder
{
    private BoundInsert BindInsert(InsertStatement statement, Scope? parent)
    {
        var scope = new Scope(parent);
        IReadOnlyList<BoundCte> ctes = statement.With is null ? [] : BindWith(statement.With, scope);
        bool reads = statement.Returning.Count > 0 || statement.OnConflict?.Action == Parsing.ConflictAction.Update;
        WrittenRelation written = WriteTarget(new NamedSource(statement.Table) { Alias = statement.Alias }, "insert into", reads);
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
            Conflict = statement.OnConflict is null ? null : BindConflict(statement.OnConflict, statement.Table, written, scope),
            Checks = [.. BehindViews(written, () => InsertGuards(statement, target)), .. ConflictViewChecks(statement, written), .. BindChecks(written)],
            Returning = BindReturning(statement.Returning, [written.Range], [], scope),
        };
        return statement.Source is null || statement.Source is { Body: ValuesBody, OrderBy.Count: 0, Limit: null, Offset: null, With: null }
            ? WithRows(insert, BindRows(statement, table, columns, scope))
            : BindInsertQuery(insert, statement, table, columns, scope);
    }

    /// <summary>What policies ask of rows that INSERT writes, shows, or changes in place of them.</summary>
    private IEnumerable<BoundCheck> InsertGuards(InsertStatement statement, BoundTableSource target)
    {
        bool updates = statement.OnConflict?.Action == Parsing.ConflictAction.Update;
        var guards = new List<BoundCheck>(GuardsOf(target, PolicyCommand.Insert, CheckKind.NewRow));
        if (updates || statement.Returning.Count > 0 || statement.OnConflict is { Target.Count: > 0 } or { Constraint: not null })
        {
            guards.AddRange(GuardsOf(target, PolicyCommand.Select, CheckKind.NewRow));
        }

        if (updates)
        {
            guards.AddRange(GuardsOf(target, PolicyCommand.Select, CheckKind.TakenRow));
            guards.AddRange(GuardsOf(target, PolicyCommand.Update, CheckKind.TakenRow));
            guards.AddRange(GuardsOf(target, PolicyCommand.Select, CheckKind.ChangedRow));
            guards.AddRange(GuardsOf(target, PolicyCommand.Update, CheckKind.ChangedRow));
        }

        return guards.Count > 0 && statement.OnConflict?.Action == Parsing.ConflictAction.Replace
            ? throw Error(SqlStates.FeatureNotSupported, "ON CONFLICT DO REPLACE is not supported for tables with row-level security", statement.OnConflict.Position, "use ON CONFLICT ... DO UPDATE")
            : guards;
    }

    private static BoundInsert WithRows(BoundInsert insert, IReadOnlyList<IReadOnlyList<BoundExpression>> rows) => new()
    {
        Target = insert.Target, Ctes = insert.Ctes, Conflict = insert.Conflict, Checks = insert.Checks, Returning = insert.Returning, Rows = rows,
    };

    private int[] InsertColumns(InsertStatement statement, TableDef table)
    {
        if (statement.Columns.Count == 0)
        {
            return Enumerable.Range(0, table.Columns.Count).Select(table.OrdinalAt).Where(i => !table.Columns[i].IsHidden).ToArray();
        }

        var columns = new int[statement.Columns.Count];
        for (int i = 0; i < columns.Length; i++)
        {
            columns[i] = TargetColumn(table, statement.Columns[i]);
            if (Array.IndexOf(columns, columns[i], 0, i) is >= 0 and var earlier && (statement.Columns[i].Part is null || statement.Columns[earlier].Part is null))
            {
                throw Error(SqlStates.DuplicateColumn, $"column \"{statement.Columns[i]}\" specified more than once", statement.Columns[i].Position);
            }
        }

        return columns;
    }

    /// <summary>Without a list of columns, VALUES may end before the table does.</summary>
    private static int[] GivenColumns(InsertStatement statement, int[] columns) => statement.Source switch
    {
        null => [],
        { Body: ValuesBody { Rows: [var row, ..] } } when row.All(value => value is not (StarExpr or FieldExpr)) => [.. columns.Take(row.Count)],
        _ => columns,
    };

    private static int TargetColumn(TableDef table, Identifier name)
    {
        int ordinal = table.FindColumn(name.Name);
        if (ordinal < 0)
        {
            throw Error(SqlStates.UndefinedColumn, $"column \"{name}\" of relation \"{table.Name}\" does not exist", name.Position);
        }

        return table.Columns[ordinal].IsHidden
            ? throw Error(SqlStates.FeatureNotSupported, $"system column \"{name}\" cannot be written", name.Position)
            : ordinal;
    }

    private BoundExpression[][] BindRows(InsertStatement statement, TableDef table, int[] columns, Scope scope)
    {
        if (statement.Source is null)
        {
            return [Defaults(table)];
        }

        ValuesBody values = WithVariablesSpread((ValuesBody)statement.Source.Body, scope);
        var frame = new ExpressionFrame(scope, "VALUES");
        var rows = new BoundExpression[values.Rows.Count][];
        for (int r = 0; r < rows.Length; r++)
        {
            IReadOnlyList<Expr> items = values.Rows[r];
            CheckCounts(statement, items.Count, columns.Length, items.Count > columns.Length ? items[columns.Length].Position : statement.Position);
            if (items.Count != values.Rows[0].Count)
            {
                throw Error(SqlStates.SyntaxError, "VALUES lists must all be the same length", items.Count > 0 ? items[0].Position : values.Position);
            }

            BoundExpression[] row = rows[r] = Defaults(table);
            for (int i = 0; i < items.Count; i++)
            {
                if (i < statement.Columns.Count && statement.Columns[i].Part is { } part)
                {
                    BoundExpression? before = Array.IndexOf(columns, columns[i]) < i ? row[columns[i]] : null;
                    row[columns[i]] = AssignPath(table.Columns[columns[i]], before, part, BindPartValue(items[i], frame), frame);
                    continue;
                }

                BindInsertValue(statement, table.Columns[columns[i]], items[i], frame, ref row[columns[i]]);
            }
        }

        return rows;
    }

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

    private void BindInsertValue(InsertStatement statement, ColumnDef column, Expr value, ExpressionFrame frame, ref BoundExpression slot)
    {
        if (value is DefaultExpr || UsesDefault(statement, column, value.Position))
        {
            return;
        }

        slot = CoerceAssignment(BindForColumn(value, column, frame), column, value.Position);
    }

    /// <summary>True when OVERRIDING USER VALUE makes an identity column ignore what was given; 428C9 for GENERATED ALWAYS.</summary>
    private static bool UsesDefault(InsertStatement statement, ColumnDef column, int position)
    {
        if (column.GeneratedText is not null)
        {
            throw new DbException(SqlStates.GeneratedAlways, $"cannot insert a non-DEFAULT value into column \"{column.Name}\"", $"Column \"{column.Name}\" is a generated column.", position: position);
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
                $"Column \"{column.Name}\" is an identity column defined as GENERATED ALWAYS.", "Use OVERRIDING SYSTEM VALUE to override.", position)
            : false;
    }

    private BoundExpression[] Defaults(TableDef table)
    {
        // each binder has to meet the stored functions itself, and one that is inlined rests on who asks
        int called = StoredCalls;
        BoundExpression[] defaults = table.DefaultCache ?? MakeDefaults(table);
        table.DefaultCache = StoredCalls == called ? defaults : null;
        return [.. defaults];
    }

    private BoundExpression[] MakeDefaults(TableDef table)
    {
        var defaults = new BoundExpression[table.Columns.Count];
        for (int i = 0; i < defaults.Length; i++)
        {
            defaults[i] = BindDefault(table.Columns[i]);
        }

        return defaults;
    }

    private BoundInsert BindInsertQuery(BoundInsert insert, InsertStatement statement, TableDef table, int[] columns, Scope scope)
    {
        BoundQuery query = BindQuery(statement.Source!, scope, false);
        IReadOnlyList<ResultColumn> outputs = query.ResultColumns;
        CheckCounts(statement, outputs.Count, columns.Length, statement.Source!.Position);
        SqlType[] types = outputs.Select((c, i) => c.Type == SqlType.Unknown ? table.Columns[columns[i]].Type : c.Type).ToArray();
        types = [.. types.Select((type, i) => outputs[i].Type == SqlType.Unknown ? TypeOfPath(table.Columns[columns[i]], statement.Columns.ElementAtOrDefault(i).Part) : type)];
        query = CoerceOutputs(query, types, statement.Source.Position, CastContext.Assignment);
        var range = new BoundRange("*SELECT*", query.ResultColumns.Select(c => new RangeColumn(c.Name, c.Type)).ToArray());
        BoundExpression[] values = Defaults(table);
        for (int i = 0; i < types.Length; i++)
        {
            ColumnDef column = table.Columns[columns[i]];
            if (statement.Columns.ElementAtOrDefault(i).Part is { } part)
            {
                BoundExpression? before = Array.IndexOf(columns, columns[i]) < i ? values[columns[i]] : null;
                values[columns[i]] = AssignPath(column, before, part, new BoundColumn(range, i, types[i]), new ExpressionFrame(scope, "INSERT"));
            }
            else if (!UsesDefault(statement, column, statement.Source.Position))
            {
                values[columns[i]] = CoerceAssignment(new BoundColumn(range, i, types[i]), column, statement.Source.Position);
            }
        }

        return new BoundInsert
        {
            Target = insert.Target, Ctes = insert.Ctes, Conflict = insert.Conflict, Checks = insert.Checks, Returning = insert.Returning,
            Source = query, SourceRange = range, Values = values,
        };
    }

    private BoundCheck[] BindChecks(WrittenRelation written)
    {
        using KeptText kept = InKeptText();
        (TableDef table, BoundRange range) = (written.Source.Table, written.Source.Range);
        IEnumerable<BoundCheck> constraints = table.Checks
            .Where(c => FilledColumn is null || (!c.IsNotValid && ColumnNames.In(SqlParser.ParseExpression(c.Text)).Contains(FilledColumn.Name)))
            .Select(c => new BoundCheck(c.Name, BindTableExpression(SqlParser.ParseExpression(c.Text), OwnNames(table, range), SqlType.Bool)));
        BoundCheck[] generated = FilledColumn switch
        {
            null => BindGenerated(table, range),
            { GeneratedText: null } => [],
            var column => [new BoundCheck(column.Name, BindGenerated(table, range, column)) { Kind = CheckKind.Generated }],
        };
        return [.. generated, .. constraints, .. ChecksOfLeaves(table, range), .. ViewChecks(written)];
    }

    private BoundConflict BindConflict(Parsing.ConflictClause clause, ObjectName name, WrittenRelation written, Scope outer)
    {
        TableDef table = written.Source.Table;
        var scope = new Scope(outer);
        scope.Add(written.Range, clause.Position);
        BoundExpression? predicate = BindWriteWhere(clause.TargetWhere, scope);
        TableIndex? arbiter = clause.Constraint is not null
            ? Arbiters(table, written.Source.Range).FirstOrDefault(one => one.Name == clause.Constraint || (one.Index.IsPrimary && table.PrimaryKeyName == clause.Constraint)).Index
                ?? throw Error(SqlStates.UndefinedObject, $"constraint \"{clause.Constraint}\" for table \"{table.Name}\" does not exist", clause.Position)
            : clause.Target.Count == 0 ? null : FindArbiter(clause, written, scope, predicate);
        if (arbiter?.IsDeferrable ?? (clause.Action == Parsing.ConflictAction.Nothing && table.Indexes.Any(i => i.IsDeferrable)))
        {
            throw Error(SqlStates.ObjectNotInPrerequisiteState, "ON CONFLICT does not support deferrable unique constraints as arbiters", clause.Position);
        }

        if (clause.Action != Parsing.ConflictAction.Update)
        {
            // DO REPLACE without a target is about the row with the same primary key: another one that is in the way is an error
            arbiter ??= clause.Action == Parsing.ConflictAction.Replace ? table.PrimaryIndex : null;
            return new BoundConflict { Action = clause.Action switch { Parsing.ConflictAction.Nothing => ConflictAction.Nothing, Parsing.ConflictAction.Replace => ConflictAction.Replace, _ => ConflictAction.Fail }, Arbiter = arbiter };
        }

        if (arbiter is null)
        {
            throw Error(
                SqlStates.SyntaxError, "ON CONFLICT DO UPDATE requires inference specification or constraint name", clause.Position,
                "For example, ON CONFLICT (column_name).");
        }

        WrittenRelation excluded = written.Views.Count > 0
            ? WriteTarget(new NamedSource(name) { Alias = "excluded" }, "insert into", true)
            : new WrittenRelation(TableSource(table, "excluded"), written.Range);
        // a bare name means the row that is there, as in Picodata; the new one is named excluded
        scope.Ranges.Add(written.Views.Count > 0 ? excluded.Range : excluded.Source.Range);
        BoundExpression? where = clause.Where is null
            ? null
            : CoerceBool(BindExpression(clause.Where, new ExpressionFrame(scope, "WHERE")), "WHERE", clause.Where.Position);
        return new BoundConflict
        {
            Action = ConflictAction.Update, Arbiter = arbiter, Assignments = BindSet(written, clause.Set, scope), Where = where, Excluded = excluded.Source.Range,
        };
    }

    private List<BoundAssignment> BindAssignments(IReadOnlyList<Assignment> set, TableDef table, Scope scope)
    {
        var result = new List<BoundAssignment>();
        foreach (Assignment assignment in set)
        {
            if (!assignment.IsMultiple)
            {
                AddWholeOrPart(result, table, assignment.Columns[0], assignment.Value, scope);
                continue;
            }

            BindMultiple(result, assignment, table, scope);
        }

        return result;
    }

    private BoundExpression BindAssigned(ColumnDef column, Expr value, Scope scope) => value is DefaultExpr
        ? BindDefault(column)
        : CoerceAssignment(BindForColumn(value, column, new ExpressionFrame(scope, "UPDATE")), column, value.Position);

    private static void AddAssignment(List<BoundAssignment> result, TableDef table, Identifier name, Func<ColumnDef, BoundExpression> value)
    {
        int ordinal = TargetColumn(table, name);
        if (result.Exists(a => a.Ordinal == ordinal))
        {
            throw Error(SqlStates.SyntaxError, $"multiple assignments to same column \"{name}\"", name.Position);
        }

        result.Add(new BoundAssignment(ordinal, value(table.Columns[ordinal])));
    }

    private void BindMultiple(List<BoundAssignment> result, Assignment assignment, TableDef table, Scope scope)
    {
        int count = assignment.Columns.Count;
        if (assignment.Value is RowExpr row)
        {
            if (row.Items.Count != count)
            {
                throw Error(SqlStates.SyntaxError, "number of columns does not match number of values", assignment.Position);
            }

            for (int i = 0; i < count; i++)
            {
                AddWholeOrPart(result, table, assignment.Columns[i], row.Items[i], scope);
            }

            return;
        }

        if (assignment.Value is not SubqueryExpr subquery)
        {
            throw Error(SqlStates.FeatureNotSupported, "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression", assignment.Position);
        }

        BoundQuery query = BindQuery(subquery.Query, scope, true);
        IReadOnlyList<ResultColumn> outputs = query.ResultColumns;
        if (outputs.Count != count)
        {
            throw Error(SqlStates.SyntaxError, "number of columns does not match number of values", assignment.Position);
        }

        var record = new BoundSubquery(SubqueryKind.Row, query, [], [], null, null, SqlType.Record);
        for (int i = 0; i < count; i++)
        {
            var field = new BoundField(record, i, outputs[i].Type);
            if (assignment.Columns[i].Part is not null)
            {
                AddPart(result, table, assignment.Columns[i], field, scope);
                continue;
            }

            AddAssignment(result, table, assignment.Columns[i], c => CoerceAssignment(field, c, assignment.Position));
        }
    }

    private BoundUpdate BindUpdate(UpdateStatement statement, Scope? parent)
    {
        var outer = new Scope(parent);
        IReadOnlyList<BoundCte> ctes = statement.With is null ? [] : BindWith(statement.With, outer);
        WrittenRelation written = WriteTarget(new NamedSource(statement.Table) { Alias = statement.Alias, IndexedBy = statement.IndexedBy, Position = statement.Position }, "update", true);
        BoundTableSource target = written.Source;
        var scope = new Scope(outer);
        scope.Add(written.Range, statement.Position);
        BoundSource? from = BindFrom(statement.From, scope);
        return new BoundUpdate
        {
            Target = target,
            Ctes = ctes,
            From = from,
            Assignments = BindSet(written, statement.Set, scope),
            Where = Restrict(written, PolicyCommand.Update, statement.CurrentOf is { } cursor ? BindCurrentOf(cursor, target) : BindWriteWhere(statement.Where, scope)),
            Checks = [.. BehindViews(written, () => GuardsOf(target, PolicyCommand.Select, CheckKind.NewRow).Concat(GuardsOf(target, PolicyCommand.Update, CheckKind.NewRow))), .. BindChecks(written)],
            Returning = BindReturning(statement.Returning, scope.Ranges, scope.Columns, outer),
        };
    }

    private BoundExpression? BindWriteWhere(Expr? where, Scope scope) =>
        where is null ? null : CoerceBool(BindExpression(where, new ExpressionFrame(scope, "WHERE")), "WHERE", where.Position);

    private BoundDelete BindDelete(DeleteStatement statement, Scope? parent)
    {
        var outer = new Scope(parent);
        IReadOnlyList<BoundCte> ctes = statement.With is null ? [] : BindWith(statement.With, outer);
        WrittenRelation written = WriteTarget(new NamedSource(statement.Table) { Alias = statement.Alias, IndexedBy = statement.IndexedBy, Position = statement.Position }, "delete from", true);
        BoundTableSource target = written.Source;
        var scope = new Scope(outer);
        scope.Add(written.Range, statement.Position);
        BoundSource? source = BindFrom(statement.Using, scope);
        written.Needs(AccessCommand.Delete, null);
        return new BoundDelete
        {
            Target = target,
            Ctes = ctes,
            Using = source,
            Where = Restrict(written, PolicyCommand.Delete, statement.CurrentOf is { } cursor ? BindCurrentOf(cursor, target) : BindWriteWhere(statement.Where, scope)),
            Returning = BindReturning(statement.Returning, scope.Ranges, scope.Columns, outer),
        };
    }

    private List<BoundTarget>? BindReturning(IReadOnlyList<SelectItem> items, IReadOnlyList<BoundRange> ranges, IReadOnlyList<ScopeColumn> columns, Scope outer)
    {
        if (items.Count == 0)
        {
            return null;
        }

        var scope = new Scope(outer);
        if (columns.Count == 0)
        {
            scope.Add(ranges[0], 0);
        }
        else
        {
            scope.Ranges.AddRange(ranges);
            scope.Columns.AddRange(columns);
        }

        return BindTargets(items, new ExpressionFrame(scope, "RETURNING"), true);
    }
}
