using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// What Picodata's dialect adds to names and expressions, and the condition of COPY.
public sealed partial class Binder
{
    /// <summary>Binds a statement of a DO block, whose other statements may still give types to parameters.</summary>
    /// <param name="types">Of the block's values (<see cref="BlockPlan"/>); those that this statement infers are filled in.</param>
    /// <returns>The statement's columns, null when it has none.</returns>
    internal IReadOnlyList<ResultColumn>? BindInBlock(Statement statement, SqlType?[] types)
    {
        parameters = types;
        return BindStatement(statement, null).ResultColumns;
    }

    /// <summary>Binds the condition of COPY FROM over the columns of its table.</summary>
    internal BoundExpression BindCopyCondition(Expr condition, BoundRange table)
    {
        var scope = new Scope(null);
        scope.Add(table, 0);
        return CoerceBool(BindExpression(condition, new ExpressionFrame(scope, "COPY FROM WHERE conditions")), "WHERE", condition.Position);
    }

    private BoundParameter BindVariable(ColumnExpr name, ExpressionFrame frame)
    {
        for (Scope? scope = frame.Scope; scope is not null; scope = scope.Parent)
        {
            if (scope.FindColumn(name.Parts[0], name.Position) is not null || scope.Ranges.Exists(range => SystemColumn(range, name.Parts[0]) is not null))
            {
                throw new DbException(
                    SqlStates.AmbiguousColumn,
                    $"column reference \"{name.Parts[0]}\" is ambiguous",
                    "It could refer to either a variable of the block or a table column.",
                    "Write the column with its table's name, or give the variable another one.",
                    name.Position);
            }
        }

        return new BoundParameter(parameters.Length - name.Variable, parameters[^name.Variable]!);
    }

    /// <summary>An ARRAY[...] whose items have no types takes that of the column that it is written to.</summary>
    private BoundExpression BindForColumn(Expr value, ColumnDef column, ExpressionFrame frame) => column.Type.IsArray && value is ArrayExpr array && IsUntyped(array)
        ? BindArray(array, frame, NarrowIntegers.Wide(column.Type))
        : BindFor(column.Type, value, frame);

    private bool IsUntyped(Expr value)
    {
        StackGuard.Check();
        return value switch
        {
            ArrayExpr array => array.Items.All(IsUntyped),
            LiteralExpr literal => literal.Type == SqlType.Unknown,
            ParameterExpr parameter => parameters.ElementAtOrDefault(parameter.Number - 1) is null,
            _ => false,
        };
    }

    /// <summary>An empty ARRAY[] takes the type of the arrays in the other rows.</summary>
    private BoundExpression BindInValues(Expr value, ValuesBody body, int column, ExpressionFrame frame) =>
        value is ArrayExpr { Items.Count: 0 } && body.Rows.Any(row => row.ElementAtOrDefault(column) is ArrayExpr { Items.Count: > 0 })
            ? new BoundConstant(Datum.Text("{}"), SqlType.Unknown)
            : BindExpression(value, frame);

    /// <summary>Maps and arrays of system tables are json, which has no subscripts in PostgreSQL. Picodata's count from 1.</summary>
    private bool IsOfJsonColumn(SubscriptExpr subscript, ExpressionFrame frame)
    {
        StackGuard.Check();
        return !subscript.IsSlice && subscript.Operand switch
        {
            SubscriptExpr inner => IsOfJsonColumn(inner, frame),
            ColumnExpr column => BindExpression(column, frame).Type == SqlType.Json,
            _ => false,
        };
    }

    private BoundExpression BindMember(SubscriptExpr subscript, string arrow, ExpressionFrame frame)
    {
        int position = subscript.Position;
        BoundExpression key = ResolveUnknown(BindExpression(subscript.Index!, frame));
        if (key.Type.IsInteger)
        {
            // the arrows count a negative index from the end; without its sign bit it lies behind the end, and gives NULL
            key = MakeOperator("-", key, new BoundConstant(Datum.Int(1), SqlType.Int8), position);
            key = MakeOperator("&", CoerceTo(key, SqlType.Int4, -1, CastContext.Explicit, position), new BoundConstant(Datum.Int(int.MaxValue), SqlType.Int4), position);
        }

        return MakeOperator(arrow, BindExpression(subscript.Operand, frame), key, position);
    }

    /// <summary><c>current_state[1]::text</c> is the string itself, without JSON's quotes.</summary>
    private BoundExpression BindMemberCast(CastExpr cast, SubscriptExpr member, ExpressionFrame frame) =>
        CastTo(cast.Type, frame.Place, cast.Position, (type, _) => BindMember(member, type == SqlType.Json || type == SqlType.Jsonb ? "->" : "->>", frame));

    private static BoundTarget MarkUnnamed(SelectItem item, BoundTarget target) =>
        item is { Alias: null, Expr: not ColumnExpr } ? target with { Column = target.Column with { IsUnnamed = true } } : target;

    /// <summary>
    /// Picodata's names for what a subquery leaves unnamed: <c>"COLUMN_2"</c> is the second column of VALUES, and
    /// <c>col_2</c> the second expression without an alias. Asked only for names that mean nothing else; null when there is no such column.
    /// </summary>
    private static BoundColumn? NumberedColumn(IEnumerable<BoundRange> ranges, ColumnExpr name)
    {
        if (name.Parts[^1].Split('_') is not [("col" or "COLUMN") and var prefix, var digits]
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            || number == 0)
        {
            return null;
        }

        BoundColumn[] found = [.. ranges.SelectMany(range => Ordinals(range).Select(i => new BoundColumn(range, i, range.Columns[i].Type) { Position = name.Position }))];
        return found.Length > 1
            ? throw Error(SqlStates.AmbiguousColumn, $"column reference \"{name.Parts[^1]}\" is ambiguous", name.Position)
            : found.FirstOrDefault();

        IEnumerable<int> Ordinals(BoundRange range)
        {
            IEnumerable<int> all = Enumerable.Range(0, range.Columns.Count);
            return prefix == "col"
                ? all.Where(i => range.Columns[i].IsUnnamed).Skip(number - 1).Take(1)
                : all.Where(i => range.Columns[i].TableOid == 0 && range.Columns[i].Name == "column" + digits);
        }
    }
}
