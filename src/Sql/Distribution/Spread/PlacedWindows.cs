using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>Writes the calls of a window as a subquery of a fragment. Each place must have all rows of its partitions.</summary>
internal static class PlacedWindows
{
    /// <summary>A select list may have a few more.</summary>
    private const int MostColumns = 1600;

    /// <summary>Returns null when the places cannot compute some call.</summary>
    /// <param name="rows">The input of the node's sort.</param>
    /// <param name="sortsInput">The sort is stable, so the order of its input decides between peers. False if the rows come in it.</param>
    public static PlacedRows? Of(WindowNode node, PlacedRows rows, FragmentText text, bool sortsInput)
    {
        if ((sortsInput && rows.Order.Count > 0 ? Nest(rows, text, isSorted: true) : rows) is not { } input)
        {
            return null;
        }

        BoundSortKey[] order = [.. node.PartitionBy.Select(key => new BoundSortKey(key, false, false)), .. node.OrderBy];
        IEnumerable<BoundExpression> calls = node.Calls.Select(call => input.Over(new BoundWindowCall(
            call.Function, call.Aggregate, call.Arguments, call.Filter,
            new BoundWindow(node.PartitionBy, node.OrderBy, call.Frame.Mode, call.Frame.Start, call.Frame.End, call.Frame.Exclusion),
            call.Type)));
        PlacedRows output = input with
        {
            Row = [.. input.Row, .. calls],
            Order = [.. order.Select(key => key with { Expression = input.Over(key.Expression) }), .. input.Order],
        };
        return Nest(output, text, isSorted: false);
    }

    /// <summary>The same rows as a subquery. It also selects their keys and their order, which later joins and merges need.</summary>
    private static PlacedRows? Nest(PlacedRows rows, FragmentText text, bool isSorted)
    {
        IEnumerable<BoundExpression> keys = rows.Keys.Concat(rows.GroupKeys).SelectMany(key => key);
        List<BoundExpression> values = [.. rows.Row.Concat(keys).Concat(rows.Order.Select(key => key.Expression)).Distinct()];
        string?[] written = [.. values.Select(text.Of)];
        if (values.Count is 0 or > MostColumns || written.Contains(null))
        {
            return null;
        }

        BoundRange range = text.AddSubquery([.. values.Select(value => value.Type)]);
        BoundColumn Outer(BoundExpression value) => new(range, values.IndexOf(value), value.Type);
        BoundSortKey[] order = [.. rows.Order.DistinctBy(key => key.Expression)];
        string selected = string.Join(", ", written.Select((value, i) => $"{value} AS {range.Columns[i].Name}"));
        string sort = isSorted ? FragmentText.OrderBy(order, values.IndexOf) : "";
        return rows with
        {
            From = $"(SELECT {selected} {rows.FromWhere}{sort}) AS {range.Alias}",
            Conditions = [],
            Row = [.. rows.Row.Select(Outer)],
            Keys = [.. rows.Keys.Select(key => Array.ConvertAll(key, Outer))],
            GroupKeys = [.. rows.GroupKeys.Select(key => Array.ConvertAll(key, Outer))],
            Order = [.. order.Select(key => key with { Expression = Outer(key.Expression) })],
            IsJoin = false,
        };
    }
}
