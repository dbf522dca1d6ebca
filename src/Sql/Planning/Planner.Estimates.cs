using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// How many rows pass conditions and how many groups they make: by statistics, and by the guesses of Selectivity where there are none.
public sealed partial class Planner
{
    private readonly Dictionary<BoundRange, BoundTableSource> tableOf = [];
    private readonly Dictionary<uint, TableStatistics> statisticsOf = [];

    /// <summary>Gives the statistics of a table; null to plan without.</summary>
    internal Func<TableDef, TableStatistics>? Statistics { get; init; }

    /// <summary>The statistics that the plan rests on.</summary>
    internal TableStatistics[] UsedStatistics => [.. statisticsOf.Values];

    /// <summary>None under a policy, where estimates would tell of hidden rows.</summary>
    private ColumnStatistics? StatisticsOf(BoundExpression expression)
    {
        if (Statistics is null || (keyFieldOf?.GetValueOrDefault(expression) ?? Conditions.Bare(Substitute(expression))) is not BoundColumn column
            || tableOf.GetValueOrDefault(column.Range) is not { Policy: null, Table: { IsSystem: false } table })
        {
            return null;
        }

        (TableDef Table, int Ordinal)? sampled =
            table.IsRouted ? Partitions.SampleOf(table, column.Column) : (table.Partition?.Table ?? table, column.Column);
        if (sampled is not { } own)
        {
            return null;
        }

        if (!statisticsOf.TryGetValue(own.Table.SpaceId, out TableStatistics? statistics))
        {
            statisticsOf[own.Table.SpaceId] = statistics = Statistics(own.Table);
        }

        return statistics.Column(own.Ordinal);
    }

    internal void UseStatistics(BoundTableSource table) => tableOf[table.Range] = table;

    /// <summary>Share of the rows that pass all conditions. They count as independent, but for the bounds of one column.</summary>
    internal double ShareOf(IEnumerable<BoundExpression> conditions, double rows)
    {
        double share = 1;
        var bounds = new Dictionary<ColumnStatistics, (double Above, double Below)>();
        foreach (BoundExpression condition in conditions)
        {
            BoundExpression[] implied = Statistics is null ? [] : [.. DateBounds.Of(condition).Where(bound => bound.Right is BoundConstant)];
            foreach (BoundExpression term in implied.Length > 0 ? implied : [condition])
            {
                if (AgainstConstant(term) is var (column, op, value) && op > ComparisonOperator.NotEqual)
                {
                    (double above, double below) = bounds.GetValueOrDefault(column, (column.NotNull, column.NotNull));
                    double own = column.ShareOf(op, value);
                    bounds[column] = op >= ComparisonOperator.Greater ? (Math.Min(above, own), below) : (above, Math.Min(below, own));
                }
                else
                {
                    share *= KnownShare(term, rows) ?? Selectivity.Of(term, rows);
                }
            }
        }

        return bounds.Aggregate(share, (all, one) => all * Math.Max(one.Key.Resolution, one.Value.Above + one.Value.Below - one.Key.NotNull));
    }

    private (ColumnStatistics Column, ComparisonOperator Operator, Datum Value)? AgainstConstant(BoundExpression term) => term switch
    {
        BoundComparison { Right: BoundConstant { Value.IsNull: false } value } c when StatisticsOf(c.Left) is { } column =>
            (column, c.Operator, value.Value),
        BoundComparison { Left: BoundConstant { Value.IsNull: false } value } c when StatisticsOf(c.Right) is { } column =>
            (column, Conditions.Flip(c.Operator), value.Value),
        _ => null,
    };

    /// <summary>Share of the rows that pass a condition; null where statistics do not tell.</summary>
    private double? KnownShare(BoundExpression term, double rows)
    {
        StackGuard.Check();
        return term switch
        {
            _ when Statistics is null => null,
            _ when AgainstConstant(term) is var (column, op, value) => column.ShareOf(op, value),
            BoundComparison { Operator: ComparisonOperator.Equal } equal => (StatisticsOf(equal.Left) ?? StatisticsOf(equal.Right))?.UsualValue,
            BoundColumn flag => StatisticsOf(flag)?.ShareOf(ComparisonOperator.Equal, Datum.True),
            BoundAnd and => ShareOf(and.Operands, rows),
            BoundOr or => Math.Min(1, or.Operands.Sum(branch => ShareOf([branch], rows))),
            BoundNot not when KnownShare(not.Operand, rows) is { } share => Math.Max(0.001, 1 - share),
            BoundIsNull test when StatisticsOf(test.Operand) is { } column =>
                Math.Max(column.Resolution, test.Negated ? column.NotNull : 1 - column.NotNull),
            BoundInList { Negated: false } list when StatisticsOf(list.Operand) is { } column => Math.Min(1, list.Items.Sum(
                item => item is BoundConstant { Value.IsNull: false } value ? column.ShareOf(ComparisonOperator.Equal, value.Value) : column.UsualValue)),
            BoundCall { Operator: "~~" or "~~*", Arguments: [var text, BoundConstant { Value.Kind: DatumKind.Text } pattern] } like
                when pattern.Value.AsText.Length < 100 && !pattern.Value.AsText.EndsWith('\\') => LikeShare(like.Function, text, pattern.Value),
            _ => null,
        };
    }

    private double? LikeShare(ResolvedFunction like, BoundExpression text, Datum pattern)
    {
        var context = new EvaluationContext(TypeContext.Default);
        return StatisticsOf(text)?.ShareOf(value => like.Invoke([value, pattern], context).AsBool);
    }

    /// <summary>Share of all pairs of rows that an equality joins; null where statistics do not tell.</summary>
    private double? KnownJoinShare(BoundComparison equal) => (StatisticsOf(equal.Left), StatisticsOf(equal.Right)) switch
    {
        ({ } left, { } right) => 1 / Math.Max(left.Distinct, right.Distinct),
        var (left, right) => 1 / (left ?? right)?.Distinct,
    };

    /// <summary>Different combinations of some values; null where statistics do not tell.</summary>
    private double? KnownGroups(IEnumerable<BoundExpression> keys) =>
        keys.Aggregate((double?)1, (groups, key) => groups is null ? null : groups * StatisticsOf(key)?.Distinct);
}
