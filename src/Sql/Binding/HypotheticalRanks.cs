using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>The rank that a row would have in a group. Arguments are that row's values, then the sort keys; rows come in their order.</summary>
internal static class HypotheticalRanks
{
    public static bool Has(string name) => name is "rank" or "dense_rank" or "percent_rank" or "cume_dist";

    public static ResolvedFunction Resolve(string name, BoundSortKey[] order)
    {
        SqlType[] types = [.. order.Concat(order).Select(key => key.Expression.Type)];
        var definition = new FunctionDef
        {
            Name = name,
            Kind = FunctionKind.Aggregate,
            IsOrderedSet = true,
            IsStrict = false,
            Parameters = types,
            Result = name is "rank" or "dense_rank" ? SqlType.Int8 : SqlType.Float8,
            Aggregate = (_, _, _) => new RankState(name, order),
        };
        return new ResolvedFunction { Definition = definition, ArgumentTypes = types, ResultType = definition.Result };
    }

    private sealed class RankState(string name, BoundSortKey[] order) : AggregateState
    {
        private long rows, before, peers, groupsBefore;
        private Datum[] last = [];

        public override void Accumulate(ReadOnlySpan<Datum> arguments)
        {
            Datum[] keys = arguments[order.Length..].ToArray();
            int side = 0;
            for (int i = 0; i < order.Length && side == 0; i++)
            {
                side = keys[i].IsNull || arguments[i].IsNull
                    ? keys[i].IsNull.CompareTo(arguments[i].IsNull) * (order[i].NullsFirst ? -1 : 1)
                    : DatumComparer.Compare(keys[i], arguments[i]) * (order[i].Descending ? -1 : 1);
            }

            rows++;
            peers += side == 0 ? 1 : 0;
            before += side < 0 ? 1 : 0;
            groupsBefore += side < 0 && !RowEquality.Instance.Equals(keys, last) ? 1 : 0;
            last = keys;
        }

        public override Datum Finish() => name switch
        {
            "rank" => Datum.Int(before + 1),
            "dense_rank" => Datum.Int(groupsBefore + 1),
            "percent_rank" => Datum.Double(before / Math.Max(1.0, rows)),
            _ => Datum.Double((before + peers + 1.0) / (rows + 1)),
        };
    }
}
