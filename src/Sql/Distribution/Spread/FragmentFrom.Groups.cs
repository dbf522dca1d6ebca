using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// GROUP BY, DISTINCT and windows that the places finish, each for the groups that it has all rows of. They are subqueries in FROM
/// (docs/internals/exchange.md).
/// </summary>
internal sealed partial class FragmentFrom
{
    /// <summary>True when the result depends on the order of the rows, and the call does not say one.</summary>
    public static bool NeedsOrder(AggregateCall call) => call.OrderBy.Count == 0 && MergingAggregates.Of(call.Function) is null;

    private static bool HasParts(AggregateCall call) => !call.Distinct && call.OrderBy.Count == 0 && MergingAggregates.Of(call.Function) is not null;

    /// <summary>SQL that makes an aggregate's result of the columns with its parts. It gives what <see cref="MergedAggregate.Merge"/> gives.</summary>
    private string? Merge(AggregateCall call, string[] parts) => call.Function.Name switch
    {
        "count" or "sum" => $"CAST({text.BuiltIn("sum")}({parts[0]}) AS {call.Type.Name})",
        "avg" => $"{text.BuiltIn("sum")}({parts[0]}) / {text.BuiltIn("sum")}({parts[1]})",
        FingerprintState.Name => null,
        var name => $"{text.BuiltIn(name)}({parts[0]})",
    };

    /// <param name="node">Its row is the keys, then the aggregates.</param>
    /// <param name="keys">Over the row of its input.</param>
    private PlacedRows? Groups(PlanNode node, BoundExpression[] keys, IReadOnlyList<AggregateCall> calls)
    {
        PlanNode input = node.Children[0];
        bool hasParts = calls.All(HasParts), needsOrder = calls.Any(NeedsOrder);
        double count = hasParts ? node.Estimate.Rows : input.Estimate.Rows;
        int earlier = sent.Count;
        if (keys.Length == 0 || !(count >= LeastExchanged) || Of(input) is not { } rows)
        {
            return null;
        }

        BoundExpression[] key = [.. keys.Select(rows.Over)];
        BoundExpression[] hashed = [.. key.Where(part => HashesAlike(part.Type))];
        bool areTogether = !needsOrder && rows.HasWholeGroups(key);
        bool isStreamed = node is AggregateNode { Sorted: true } && !hasParts; // the home keeps one group at a time
        if (!areTogether && (hashed.Length == 0 || isStreamed || (needsOrder && (sent.Count > earlier || !rows.HasIndexOrder))))
        {
            return null;
        }

        gains.Add(new ExchangeGain(count, hasParts || calls.Any(call => call.Distinct || call.OrderBy.Count > 0) ? count : node.Estimate.Rows));
        if (areTogether)
        {
            return Grouped(rows, key, Whole(calls, rows));
        }

        if (hasParts)
        {
            return MergedGroups(rows, key, calls, count);
        }

        // the keys travel behind the row, so that the receivers group by the very values that were hashed
        List<BoundExpression> sentRow = [.. rows.Row, .. key.Except(rows.Row)];
        PlacedRows? received = Send(rows with { Row = sentRow }, hashed, NullKeys.Hashed, count, needsOrder);
        return received is null ? null : Grouped(received, [.. key.Select(part => received.Row[sentRow.IndexOf(part)])], Whole(calls, received));
    }

    private PlacedRows? Window(WindowNode node)
    {
        PlanNode input = node.PartitionBy.Count + node.OrderBy.Count == 0 ? node.Input : ((SortNode)node.Input).Input;
        if (Of(input) is not { } rows)
        {
            return null;
        }

        BoundExpression[] key = [.. node.PartitionBy.Select(rows.Over)];
        if (rows.OnlyKey is not null || rows.HasWholeGroups(key))
        {
            return PlacedWindows.Of(node, rows, text, sortsInput: input is not WindowNode);
        }

        double count = input.Estimate.Rows;
        BoundExpression[] hashed = [.. key.Where(part => HashesAlike(part.Type))];
        if (hashed.Length == 0 || !(count >= LeastExchanged)
            || Send(rows, hashed, NullKeys.Hashed, count, keepsOrder: rows is { HasIndexOrder: true, IsJoin: false }) is not { } received)
        {
            return null;
        }

        gains.Add(new ExchangeGain(count, count));
        return PlacedWindows.Of(node, received, text, sortsInput: false);
    }

    /// <summary>Each place aggregates its own rows first, and sends one row for a group.</summary>
    private PlacedRows? MergedGroups(PlacedRows rows, BoundExpression[] key, IReadOnlyList<AggregateCall> calls, double count)
    {
        List<Selected>[] parts = [.. calls.Select(call => PartsOf(call, rows))];
        if (Grouped(rows, key, [.. parts.SelectMany(own => own)]) is not { } partial
            || Send(partial, [.. partial.Row.Take(key.Length).Where(part => HashesAlike(part.Type))], NullKeys.Hashed, count) is not { } received)
        {
            return null;
        }

        var merged = new List<Selected>();
        for (int i = 0, next = key.Length; i < calls.Count; next += parts[i++].Count)
        {
            string[] columns = [.. received.Row.Skip(next).Take(parts[i].Count).Select(column => text.Column((BoundColumn)column))];
            merged.Add(new Selected(Merge(calls[i], columns), calls[i].Type));
        }

        return Grouped(received, [.. received.Row.Take(key.Length)], merged);
    }

    private List<Selected> PartsOf(AggregateCall call, PlacedRows rows)
    {
        string? operands = text.Operands(call, rows);
        return [.. MergingAggregates.Of(call.Function)!.Parts.Select(part => new Selected(
            operands is null ? null
            : part.Name == "sum" ? $"CAST({text.BuiltIn("sum")}{operands} AS {part.Type.Name})"
            : text.BuiltIn(part.Name) + operands, part.Type))];
    }

    private List<Selected> Whole(IReadOnlyList<AggregateCall> calls, PlacedRows rows) => [.. calls.Select(call => new Selected(
        text.Of(rows.Over(new BoundAggregate(call.Function, call.Arguments, call.Distinct, call.OrderBy, call.Filter, call.Type))), call.Type))];

    /// <summary>The groups of each place's own rows. Null when something could not be written.</summary>
    /// <param name="key">Over columns of the relations.</param>
    private PlacedRows? Grouped(PlacedRows rows, BoundExpression[] key, List<Selected> aggregates)
    {
        Selected[] all = [.. key.Select(part => new Selected(text.Of(part), part.Type)), .. aggregates];
        if (all.Any(column => column.Sql is null || !Fragment.CanCarry(column.Type)))
        {
            return null;
        }

        BoundRange range = text.AddSubquery([.. all.Select(column => column.Type)]);
        string selected = string.Join(", ", all.Select((column, i) => $"{column.Sql} AS {range.Columns[i].Name}"));
        string from = $"(SELECT {selected} {rows.FromWhere} GROUP BY {string.Join(", ", Enumerable.Range(1, key.Length))}) AS {range.Alias}";
        BoundColumn[][] Kept(IReadOnlyList<BoundColumn[]> keys) =>
        [
            .. keys.Where(placed => placed.All(key.Contains))
                .Select(placed => Array.ConvertAll(placed, column => Column(range, Array.IndexOf(key, column)))),
        ];
        return new PlacedRows(from, [], [.. all.Select((_, i) => Column(range, i))])
        {
            Keys = Kept(rows.Keys),
            GroupKeys = Kept(rows.GroupKeys),
            Table = rows.Table,
            Aliases = rows.Aliases,
        };
    }

    /// <param name="Sql">Null when it cannot be written.</param>
    private sealed record Selected(string? Sql, SqlType Type);
}
