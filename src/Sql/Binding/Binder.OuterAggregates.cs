using Picodata.Core;

namespace Picodata.Sql;

// An aggregate belongs to the nearest query whose columns it reads. In a subquery of that query it is an outer column.
public sealed partial class Binder
{
    /// <summary>Gives an aggregate or GROUPING call to its query. Returns what stands for it where it was written.</summary>
    private static BoundExpression PlaceAggregate(BoundExpression call, ExpressionFrame frame, int position)
    {
        string kind = call is BoundGrouping ? "grouping operations" : "aggregate functions";
        var read = new HashSet<BoundRange>();
        QueryWalker.VisitExpression(call, node => _ = node is BoundColumn column && read.Add(column.Range));
        Scope? nearest = frame.Scope;
        while (nearest is not null && !read.Any(nearest.Gives))
        {
            nearest = nearest.Parent;
        }

        Scope owner = nearest ?? frame.Scope;
        if (ReadsOuterAggregate(call, owner) || ExpressionRewriter.Any(call, node => !ReferenceEquals(node, call) && node is BoundAggregate))
        {
            throw Error(SqlStates.GroupingError, "aggregate function calls cannot be nested", position);
        }

        if (owner == frame.Scope)
        {
            frame.HasAggregates = true;
            return frame.AllowAggregates ? call : throw Error(SqlStates.GroupingError, $"{kind} are not allowed in {frame.Place}", position);
        }

        if (owner.Aggregates is null)
        {
            throw Error(SqlStates.GroupingError, $"{kind} are allowed only in the select list, HAVING and ORDER BY of the query whose columns they read", position);
        }

        var value = new BoundColumn(new BoundRange("", [new RangeColumn("aggregate", call.Type)]), 0, call.Type);
        owner.Aggregates.Add(new OuterAggregate(value, call));
        return value;
    }

    private static bool ReadsOuterAggregate(BoundExpression expression, Scope owner)
    {
        bool found = false;
        if (owner.Aggregates is { Count: > 0 } aggregates)
        {
            QueryWalker.VisitExpression(expression, node => found |= aggregates.Exists(aggregate => aggregate.Column.Equals(node)));
        }

        return found;
    }
}
