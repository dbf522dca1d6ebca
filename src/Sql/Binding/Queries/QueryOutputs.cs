using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Builds copies of bound queries with other output columns.</summary>
internal static class QueryOutputs
{
    /// <summary>Casts a query's output columns. Untyped literals among them take the type directly.</summary>
    public static BoundQuery Coerce(
        BindingContext context, BoundQuery query, IReadOnlyList<SqlType> types, int position, CastContext how = CastContext.Implicit)
    {
        IReadOnlyList<ResultColumn> columns = query.ResultColumns;
        bool same = true;
        for (int i = 0; i < types.Count; i++)
        {
            same &= columns[i].Type == types[i];
        }

        if (same)
        {
            return query;
        }

        switch (query.Body)
        {
            case BoundSelect { IsDistinct: false, DistinctOn.Count: 0 } select when query.OrderBy.Count == 0
                || columns.Any(c => c.Type == SqlType.Unknown):
                return WithBody(query, WithTargets(select, [.. select.Targets.Select(IfVisible)]));
            case BoundSelect { IsDistinct: true } distinct when columns.Any(c => c.Type == SqlType.Unknown):
                return WithBody(query, WithTargets(distinct, [.. distinct.Targets.Select(IfVisible)]));
            case BoundValues values:
                return WithBody(query, new BoundValues
                {
                    Rows =
                    [
                        .. values.Rows.Select(row => row.Select((e, i) => Coercion.To(context, e, types[i], -1, how, position)).ToArray()),
                    ],
                    Targets = values.Targets.Select((t, i) => t with { Column = t.Column with { Type = types[i] } }).ToArray(),
                });
            default:
                BoundSelect wrapped = Wrap(query);
                return new BoundQuery
                {
                    Body = WithTargets(wrapped, [.. wrapped.Targets.Select((t, i) => Coerced(context, t, types[i], position, how))]),
                };
        }

        BoundTarget IfVisible(BoundTarget target, int i) =>
            i < types.Count && !target.IsHidden ? Coerced(context, target, types[i], position, how) : target;
    }

    /// <summary>Builds <c>SELECT * FROM (query)</c>.</summary>
    public static BoundSelect Wrap(BoundQuery query)
    {
        IReadOnlyList<ResultColumn> inner = query.ResultColumns;
        var range = new BoundRange("", inner.Select(c => Ranges.ColumnOfOutput(c, c.Name)).ToArray());
        return new BoundSelect
        {
            From = new BoundSubquerySource(range, query),
            Targets = inner.Select((c, i) => new BoundTarget(new BoundColumn(range, i, c.Type), c)).ToArray(),
        };
    }

    public static BoundQuery WithBody(BoundQuery query, BoundBody body, IReadOnlyList<BoundTargetSort>? order = null) => new()
    {
        Body = body,
        Ctes = query.Ctes,
        OrderBy = order ?? query.OrderBy,
        Limit = query.Limit,
        Offset = query.Offset,
        WithTies = query.WithTies,
        LockedTables = query.LockedTables,
        LockWait = query.LockWait,
        LockMode = query.LockMode,
    };

    /// <param name="on">The places of the keys of DISTINCT ON, if they have changed.</param>
    public static BoundSelect WithTargets(BoundSelect select, IReadOnlyList<BoundTarget> targets, IReadOnlyList<int>? on = null) => new()
    {
        Targets = targets,
        From = select.From,
        Where = select.Where,
        GroupBy = select.GroupBy,
        GroupingSets = select.GroupingSets,
        IsGrouped = select.IsGrouped,
        Having = select.Having,
        OuterAggregates = select.OuterAggregates,
        IsDistinct = select.IsDistinct,
        DistinctOn = on ?? select.DistinctOn,
        HasWindows = select.HasWindows,
        HasSetReturning = select.HasSetReturning,
    };

    private static BoundTarget Coerced(BindingContext context, BoundTarget target, SqlType type, int position, CastContext how) =>
        target.Expression.Type == type
            ? target
            : new BoundTarget(
                Coercion.To(context, target.Expression, type, -1, how, position),
                target.Column with { Type = type, TypeModifier = -1, TableOid = 0, ColumnNumber = 0 }, target.IsHidden);
}
