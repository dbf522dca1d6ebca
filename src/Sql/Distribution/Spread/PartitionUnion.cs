using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>Writes the scans of spread partitions as one subquery, so that each place can join or group its rows of all of them.</summary>
internal static class PartitionUnion
{
    /// <summary>Every place has to parse and plan the text of each partition.</summary>
    private const int MostInputs = 256;

    private static readonly SqlType LimitsType = SqlType.ArrayOf(SqlType.Int8);

    /// <summary>Returns null when the places cannot give these rows.</summary>
    /// <param name="rowsOf">Writes one input.</param>
    public static PlacedRows? Of(PartitionScanNode node, FragmentText text, Func<PlanNode, PlacedRows?> rowsOf)
    {
        if (node.Inputs.Count == 1)
        {
            return rowsOf(node.Inputs[0]);
        }

        if (node.Inputs.Count > MostInputs || !node.Columns.All(column => Fragment.CanCarry(column.Type))
            || !node.Order.All(key => key.Expression is BoundSlot))
        {
            return null;
        }

        var inputs = new List<PlacedRows>();
        var queries = new List<string>();
        string? limits = node.Operands.Count > 0 && text.HaveAllThisVersion ? text.Parameter(Limits(node), LimitsType) : null;
        foreach (PlanNode input in node.Inputs)
        {
            if (rowsOf(input) is not { } rows || Query(rows, text) is not { } query
                || (inputs.Count > 0 && !rows.Table!.Spread!.HasPlacesOf(inputs[0].Table!.Spread!)))
            {
                return null;
            }

            inputs.Add(rows);
            queries.Add(limits is null ? query : $"({query} LIMIT ({limits})[{inputs.Count}])");
        }

        // The last column is NULL. It stands for a distribution key that the row lacks, or that differs between the partitions.
        BoundRange range = text.AddSubquery([.. node.Columns.Select(column => column.Type), SqlType.Int8]);
        BoundColumn[] columns = [.. range.Columns.Select((column, i) => new BoundColumn(range, i, column.Type))];
        int[] key = KeyPositions(inputs[0]);
        bool hasKey = !key.Contains(-1) && inputs.TrueForAll(rows => KeyPositions(rows).SequenceEqual(key));
        return new PlacedRows($"({string.Join(" UNION ALL ", queries)}) AS {range.Alias}", [], columns[..^1])
        {
            Keys = [hasKey ? Array.ConvertAll(key, position => columns[position]) : [columns[^1]]],
            Table = inputs[0].Table,
            Aliases = [.. inputs.SelectMany(rows => rows.Aliases)],
            Order = [.. node.Order.Select(sort => sort with { Expression = columns[((BoundSlot)sort.Expression).Slot] })],
        };
    }

    /// <summary>The LIMIT of each input, computed by the coordinator. It is 0 where the operands rule a partition out.</summary>
    private static BoundCall Limits(PartitionScanNode node)
    {
        var function = new ResolvedFunction
        {
            Definition = new FunctionDef { Name = "partition_limits", Parameters = [], Result = LimitsType, IsStrict = false },
            ArgumentTypes = [.. node.Operands.Select(operand => operand.Type)],
            ResultType = LimitsType,
            Body = (values, _) =>
            {
                HashSet<Partition> chosen = [.. node.Pruning.Holders([.. values])];
                Datum[] limits = [.. node.Holders.Select(holder => chosen.Contains(holder) ? Datum.Null : Datum.Int(0))];
                return Datum.Array(DatumArray.Of(SqlType.Int8, limits));
            },
        };
        return new BoundCall(function, node.Operands, LimitsType);
    }

    private static int[] KeyPositions(PlacedRows rows) => Array.ConvertAll(rows.Keys[0], column => rows.Row.ToList().IndexOf(column));

    private static string? Query(PlacedRows rows, FragmentText text)
    {
        string?[] values = [.. rows.Row.Select(text.Of), "CAST(NULL AS int8)"];
        string selected = string.Join(", ", values.Select((value, i) => $"{value} AS c{i}"));
        return values.Contains(null) ? null : $"SELECT {selected} {rows.FromWhere}";
    }
}
