using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds SET, and the values that a write assigns to columns.</summary>
internal static class AssignmentBinder
{
    /// <summary>
    /// Binds SET, and refuses values for GENERATED ALWAYS columns. Generated columns are assigned NULL; execution computes them from the
    /// finished row.
    /// </summary>
    public static List<BoundAssignment> BindSet(WrittenRelation written, IReadOnlyList<Assignment> set, Scope scope)
    {
        TableDef table = written.Source.Table;
        set = TableAssignments(written, WithoutQualifiers(set, written.Range));
        scope.Written = written.Source.Range;
        List<BoundAssignment> result = BindAssignments(set, table, scope);
        written.Needs(AccessCommand.Update, [.. result.Select(assignment => assignment.Ordinal)]);
        written.Reads(set.SelectMany(one => one.Columns).Where(name => name.Part is not null).Select(name => TargetColumn(table, name)));
        if (scope.Context.Options.FilledColumn is not null)
        {
            return result;
        }

        foreach (Assignment assignment in set)
        {
            for (int i = 0; i < assignment.Columns.Count; i++)
            {
                Identifier name = assignment.Columns[i];
                Expr value = assignment is { IsMultiple: true, Value: RowExpr row } ? row.Items[i] : assignment.Value;
                if (value is not DefaultExpr
                    && table.Columns[TargetColumn(table, name)] is { Identity: IdentityKind.Always } or { GeneratedText: not null })
                {
                    throw Error(SqlStates.GeneratedAlways, $"column \"{name}\" can only be updated to DEFAULT", name.Position);
                }
            }
        }

        foreach (ColumnDef column in table.Columns.Where(column => column.GeneratedText is not null
            && result.TrueForAll(one => one.Ordinal != column.Ordinal)))
        {
            result.Add(new BoundAssignment(column.Ordinal, BoundConstant.NullOf(column.Type)));
        }

        IEnumerable<ColumnDef> keyFields = table.ComputedIndexes.SelectMany(index => index.Parts)
            .Select(part => table.Columns[part.Ordinal]).Where(column => column.IsKeyField);
        result.AddRange(keyFields.Select(field => new BoundAssignment(field.Ordinal, BoundConstant.NullOf(field.Type))));
        return result;
    }

    /// <summary>Binds a value for a column. An ARRAY[...] of untyped items takes the column's type.</summary>
    public static BoundExpression BindForColumn(Expr value, ColumnDef column, ExpressionFrame frame) =>
        column.Type.IsArray && value is ArrayExpr array && IsUntyped(frame.Context, array)
            ? ExpressionBinder.BindArray(array, frame, NarrowIntegers.Wide(column.Type))
            : ExpressionBinder.BindFor(column.Type, value, frame);

    public static int TargetColumn(TableDef table, Identifier name)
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

    private static List<BoundAssignment> BindAssignments(IReadOnlyList<Assignment> set, TableDef table, Scope scope)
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

    private static void BindMultiple(List<BoundAssignment> result, Assignment assignment, TableDef table, Scope scope)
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
            throw Error(
                SqlStates.FeatureNotSupported, "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression",
                assignment.Position);
        }

        BoundQuery query = QueryBinder.Bind(scope.Context, subquery.Query, scope, true);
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

            AddAssignment(result, table, assignment.Columns[i], c => Coercion.ToColumn(scope.Context, field, c, assignment.Position));
        }
    }

    private static void AddWholeOrPart(List<BoundAssignment> result, TableDef table, Identifier name, Expr value, Scope scope)
    {
        if (name.Part is null)
        {
            AddAssignment(result, table, name, column => BindAssigned(column, value, scope));
            return;
        }

        AddPart(result, table, name, PartAssignments.BindPartValue(value, new ExpressionFrame(scope, "UPDATE")), scope);
    }

    /// <summary>
    /// Adds an assignment to a part. Parts of one column merge into one assignment, in the order in which they are written.
    /// </summary>
    private static void AddPart(List<BoundAssignment> result, TableDef table, Identifier name, BoundExpression value, Scope scope)
    {
        int ordinal = TargetColumn(table, name);
        BoundAssignment? earlier =
            result.Find(each => each.Ordinal == ordinal && each.Value is BoundCall { Function.Name: PartAssignments.FunctionName });
        result.RemoveAll(each => ReferenceEquals(each, earlier));
        BoundExpression whole = earlier?.Value ?? new BoundColumn(scope.Written!, ordinal, table.Columns[ordinal].Type);
        AddAssignment(
            result, table, name,
            column => PartAssignments.AssignPath(column, whole, name.Part!, value, new ExpressionFrame(scope, "UPDATE")));
    }

    private static void AddAssignment(List<BoundAssignment> result, TableDef table, Identifier name, Func<ColumnDef, BoundExpression> value)
    {
        int ordinal = TargetColumn(table, name);
        if (result.Exists(a => a.Ordinal == ordinal))
        {
            throw Error(SqlStates.SyntaxError, $"multiple assignments to same column \"{name}\"", name.Position);
        }

        result.Add(new BoundAssignment(ordinal, value(table.Columns[ordinal])));
    }

    private static BoundExpression BindAssigned(ColumnDef column, Expr value, Scope scope) => value is DefaultExpr
        ? ColumnDefaults.Bind(scope.Context, column)
        : Coercion.ToColumn(scope.Context, BindForColumn(value, column, new ExpressionFrame(scope, "UPDATE")), column, value.Position);

    private static bool IsUntyped(BindingContext context, Expr value)
    {
        StackGuard.Check();
        return value switch
        {
            ArrayExpr array => array.Items.All(item => IsUntyped(context, item)),
            LiteralExpr literal => literal.Type == SqlType.Unknown,
            ParameterExpr parameter => context.Parameters.IsUntyped(parameter.Number - 1),
            _ => false,
        };
    }

    /// <summary>
    /// Removes the qualifier from <c>SET t.a = 1</c>, as Picodata does. The name means a field of t only if t is a column and not just the
    /// table's name.
    /// </summary>
    private static IReadOnlyList<Assignment> WithoutQualifiers(IReadOnlyList<Assignment> set, BoundRange table)
    {
        return set.Any(IsQualified)
            ? [.. set.Select(one => IsQualified(one) ? one with { Columns = [Unqualified(one.Columns[0])] } : one)]
            : set;

        bool IsQualified(Assignment assignment) =>
            assignment is { IsMultiple: false, Columns: [{ Part: { } part } name] } && PartAssignments.StepsOf(part)[0] is FieldExpr
            && !table.Columns.Any(
                column => column.Name == name.Name && (column.Name != table.Alias || column.Type.Kind == DatumKind.Record));

        static Identifier Unqualified(Identifier name) => PartAssignments.StepsOf(name.Part!) is [FieldExpr first, .. var rest]
            ? new Identifier(first.Name, name.Position) { Part = rest.Length == 0 ? null : After(name.Part!, first) }
            : name;

        static Expr After(Expr part, FieldExpr first)
        {
            StackGuard.Check();
            return part switch
            {
                FieldExpr field =>
                    ReferenceEquals(field, first) ? new ColumnExpr([first.Name]) : field with { Operand = After(field.Operand, first) },
                _ => (SubscriptExpr)part with { Operand = After(((SubscriptExpr)part).Operand, first) },
            };
        }
    }

    private static IReadOnlyList<Assignment> TableAssignments(WrittenRelation written, IReadOnlyList<Assignment> set) =>
        written.Views.Count == 0 ? set :
        [
            .. set.Select(one => one with
            {
                Columns = [.. one.Columns.Select(column => WriteTargetBinder.TableColumn(written, column))],
                Value = WithoutDefaults(one.Value),
            }),
        ];

    /// <summary>Replaces DEFAULT in an UPDATE of a view with the view's own default, which is NULL.</summary>
    private static Expr WithoutDefaults(Expr value)
    {
        StackGuard.Check();
        return value switch
        {
            DefaultExpr => new LiteralExpr(Datum.Null, SqlType.Unknown),
            RowExpr row => row with { Items = [.. row.Items.Select(WithoutDefaults)] },
            _ => value,
        };
    }
}
