using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>The condition of <c>COPY FROM ... WHERE</c>. It sees a row as it would be inserted, with its defaults.</summary>
internal sealed class CopyFilter
{
    private readonly ExecutablePlan plan;
    private readonly EvaluationContext evaluation;
    private ExecutionContext? context;

    /// <summary>0A000 for subqueries, and for columns whose default gives another value each time.</summary>
    /// <param name="insert">Of one row, whose parameters are the fields of a line.</param>
    public CopyFilter(Expr where, BoundInsert insert, CatalogSnapshot catalog, EvaluationContext evaluation)
    {
        this.evaluation = evaluation;
        BoundExpression condition = new Binder(catalog, FunctionTable.BuiltIn, evaluation).BindCopyCondition(where, insert.Target.Range);
        if (Conditions.HasSubquery(condition))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot use subquery in COPY FROM WHERE condition", position: where.Position);
        }

        condition = ExpressionRewriter.Rewrite(condition, part => part is BoundColumn column ? ValueOf(column, insert) : null);
        plan = ExecutablePlan.Compile(new ProjectNode(new OneRowNode(), [new PlanOutput("keeps", condition)]));
    }

    /// <summary>True when the row of these fields is to be inserted. The transaction's statement has begun.</summary>
    public bool Keeps(Datum[] fields, Transaction transaction)
    {
        context ??= new ExecutionContext(transaction, evaluation, new StatementMemory(0));
        context.Parameters = fields;
        using RowSource rows = plan.Execute(context).Rows!;
        return rows.MoveNext() && rows.Current[0] is { IsNull: false, AsBool: true };
    }

    private static BoundExpression ValueOf(BoundColumn column, BoundInsert insert)
    {
        BoundExpression value = insert.Rows![0][column.Column];
        return !Conditions.IsVolatile(value) ? value : throw new DbException(
            SqlStates.FeatureNotSupported,
            $"COPY FROM WHERE over column \"{column.Range.Columns[column.Column].Name}\", which takes a volatile default, is not supported",
            position: column.Position);
    }
}
