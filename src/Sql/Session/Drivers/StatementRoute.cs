using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>A parameter that gives one column of a distribution key.</summary>
/// <param name="Number">From 1, as in <c>$1</c>.</param>
public readonly record struct KeyParameter(int Number, uint TypeOid);

/// <summary>
/// What a driver needs to compute a statement's bucket (docs/sql/routing.md).
/// A key is given only if Picodata's encoding of the parameters yields the row's <c>bucket_id</c> for every value.
/// </summary>
/// <param name="Tier">Null unless the statement uses sharded tables of exactly one tier.</param>
/// <param name="Key">In the order of the distribution key. Empty when the driver may choose any instance.</param>
public sealed record StatementRoute(string? Tier, IReadOnlyList<KeyParameter> Key)
{
    internal static StatementRoute Anywhere { get; } = new(null, []);

    internal static StatementRoute Of(CachedPlan plan)
    {
        string[] tiers = [.. plan.Bound.Accesses.Select(access => access.Relation).OfType<TableDef>()
            .Where(table => table.Distribution.Kind == DistributionKind.ShardedByColumns).Select(table => table.Tier).Distinct()];
        return tiers is [var tier] ? new StatementRoute(tier, KeyOf(plan)) : Anywhere;
    }

    private static KeyParameter[] KeyOf(CachedPlan plan)
    {
        if (plan.Keyed is not { KeepsKeys: true, Uses: var uses }
            || (plan.Bound is BoundInsert && uses.Any(use => MayAlterNewKey(use.Table))))
        {
            return [];
        }

        int[] indexes = [.. ParametersOf(uses[0])];
        return !indexes.Contains(-1) && indexes.Distinct().Count() == indexes.Length
            && uses.All(use => ParametersOf(use).SequenceEqual(indexes))
            ? Array.ConvertAll(indexes, index => new KeyParameter(index + 1, plan.ParameterTypes[index].Oid))
            : [];
    }

    /// <summary>A trigger can replace the key, and <c>varchar(n)</c> drops trailing spaces that exceed its length.</summary>
    private static bool MayAlterNewKey(TableDef table) =>
        table.Triggers.Any(trigger => trigger.Kind.HasFlag(TriggerKind.Before | TriggerKind.Row | TriggerKind.Insert))
        || table.Distribution.Columns.Any(ordinal => table.Columns[ordinal].TypeModifier >= 0);

    private static IEnumerable<int> ParametersOf(KeyedUse use) =>
        use.Key.Zip(use.Table.Distribution.Columns, (value, ordinal) => ParameterOf(value, use.Table.Columns[ordinal].Type));

    /// <summary>The index of the parameter that reaches the column with its encoding unchanged; -1 when there is none.</summary>
    private static int ParameterOf(BoundExpression? value, SqlType column)
    {
        while (value is not null && IsEncodedByDrivers(column) && IsEncodedByDrivers(value.Type) && value.Type.Kind == column.Kind)
        {
            if (value is BoundParameter parameter)
            {
                return parameter.Index;
            }

            value = value is BoundCast { TypeModifier: < 0 } cast ? cast.Operand : (value as BoundRelabel)?.Operand;
        }

        return -1;
    }

    /// <summary>Drivers also encode doubles, but always as doubles. <see cref="BucketHash"/> takes whole ones as integers.</summary>
    private static bool IsEncodedByDrivers(SqlType type) =>
        type.IsInteger || type == SqlType.Text || type == SqlType.Varchar || type == SqlType.Bool || type == SqlType.Uuid
        || type == SqlType.TimestampTz;
}
