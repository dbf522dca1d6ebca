using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Binds the RETURNING clause of a write.</summary>
internal static class ReturningBinder
{
    public static List<BoundTarget>? Bind(
        IReadOnlyList<SelectItem> items, IReadOnlyList<BoundRange> ranges, IReadOnlyList<ScopeColumn> columns, Scope outer)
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

        return SelectListBinder.Bind(items, new ExpressionFrame(scope, "RETURNING"), true);
    }
}
