using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds a join: the scopes of its sides, its condition and the columns that USING merges.</summary>
internal static class JoinBinder
{
    public static BoundJoin Bind(JoinSource join, Scope target, Scope visible)
    {
        BindingContext context = target.Context;
        // Each side gets its own scope, because ON sees only these two. Their names then go to the target.
        var left = new Scope(context, target.Parent) { Ctes = target.Ctes };
        BoundSource leftSource = FromBinder.BindSource(join.Left, left, Beside(visible, left));
        var right = new Scope(context, target.Parent) { Ctes = target.Ctes };
        bool hidesLeft = join.Kind is Parsing.JoinKind.Right or Parsing.JoinKind.Full;
        BoundSource rightSource = FromBinder.BindSource(join.Right, right, hidesLeft ? visible : Beside(visible, left, right));
        var both = new Scope(context, Outer(visible, target)) { Ctes = target.Ctes };
        JoinKind kind = (JoinKind)(int)join.Kind;
        List<Identifier> shared = join.IsNatural ? CommonNames(left, right) : [.. join.Using];
        BoundExpression? condition;
        context.Notes?.Merged[join] = [];
        if (shared.Count > 0)
        {
            condition = MergeColumns(kind, left, right, both, shared, join);
        }
        else
        {
            both.Columns.AddRange(left.Columns);
            both.Columns.AddRange(right.Columns);
            both.Ranges.AddRange(left.Ranges);
            AddRanges(both, right, join.Position);
            condition = join.On is null
                ? null
                : ExpressionBinder.BindCondition(join.On, new ExpressionFrame(both, "JOIN conditions"), "JOIN/ON");
        }

        foreach (BoundRange range in MissingSides(kind, left, right))
        {
            range.CanBeMissing = true;
        }

        both = WithAliases(join, both, shared.Count);
        AddRanges(target, both, join.Position);
        target.Columns.AddRange(both.Columns);
        return new BoundJoin(condition is null && kind == JoinKind.Inner ? JoinKind.Cross : kind, leftSource, rightSource, condition);
    }

    /// <summary>
    /// Applies the aliases of a join. <c>USING (a) AS u</c> names the merged columns, and <c>(...) AS j</c> names all columns.
    /// </summary>
    private static Scope WithAliases(JoinSource join, Scope both, int merged)
    {
        BoundRange Range(TableSource named, List<ScopeColumn> columns)
        {
            BoundRange range = Ranges.Make(named, "", columns.ConvertAll(c => c.Origin with { Name = c.Name, Type = c.Value.Type }));
            range.Join = (columns.ConvertAll(c => c.Value), [.. both.AllRanges]);
            return range;
        }

        if (join.UsingAlias is { } alias)
        {
            AddRanges(
                both,
                new Scope(both.Context) { Ranges = { Range(join with { Alias = alias, ColumnAliases = [] }, both.Columns[..merged]) } },
                join.Position);
        }

        if (join.Alias is null)
        {
            return both;
        }

        var aliased = new Scope(both.Context);
        aliased.Add(Range(join, both.Columns), join.Position);
        return aliased;
    }

    private static IEnumerable<BoundRange> MissingSides(JoinKind kind, Scope left, Scope right) => kind switch
    {
        JoinKind.Left => right.AllRanges,
        JoinKind.Right => left.AllRanges,
        JoinKind.Full => left.AllRanges.Concat(right.AllRanges),
        _ => [],
    };

    /// <summary>
    /// Returns the scope of a lateral item inside a join: the names that the join sees, and the sides to the item's left.
    /// </summary>
    private static Scope Beside(Scope visible, params Scope[] sides)
    {
        var scope = new Scope(visible.Context, visible.Parent) { Ctes = visible.Ctes };
        foreach (Scope side in (Scope[])[visible, .. sides])
        {
            scope.Ranges.AddRange(side.Ranges);
            scope.Columns.AddRange(side.Columns);
        }

        return scope;
    }

    /// <summary>
    /// Returns the enclosing scope of an ON condition. Lateral names around the join stay visible, but the two sides come first.
    /// </summary>
    private static Scope? Outer(Scope visible, Scope target) => ReferenceEquals(visible, target) ? target.Parent : visible;

    private static void AddRanges(Scope target, Scope from, int position)
    {
        RunningStatement.ThrowIfCancelled();
        foreach (BoundRange range in from.Ranges)
        {
            target.AddRange(range, position);
        }
    }

    private static List<Identifier> CommonNames(Scope left, Scope right) =>
        left.Columns.Where(l => !l.IsHidden && right.Columns.Any(r => r.Name == l.Name && !r.IsHidden))
            .Select(l => new Identifier(l.Name, 0)).ToList();

    private static BoundExpression MergeColumns(
        JoinKind kind, Scope left, Scope right, Scope both, List<Identifier> shared, JoinSource join)
    {
        BindingContext context = left.Context;
        var conditions = new List<BoundExpression>();
        foreach (Identifier name in shared)
        {
            ScopeColumn l = Using(left, name, "left"), r = Using(right, name, "right");
            conditions.Add(OperatorBinder.Make(context, "=", l.Value, r.Value, name.Position));
            SqlType type = Coercion.CommonType([l.Value, r.Value], "JOIN/USING", name.Position);
            BoundExpression leftValue = Coercion.Implicit(context, l.Value, type, name.Position);
            BoundExpression rightValue = Coercion.Implicit(context, r.Value, type, name.Position);
            both.Columns.Add(kind switch
            {
                JoinKind.Right => new ScopeColumn(name.Name, rightValue, false, r.Origin),
                JoinKind.Full =>
                    new ScopeColumn(name.Name, new BoundCoalesce([leftValue, rightValue], type), false, new RangeColumn(name.Name, type)),
                _ => new ScopeColumn(name.Name, leftValue, false, l.Origin),
            });
            context.Notes?.Merged[join].Add((both.Columns[^1], l.Value, r.Value));
        }

        both.Columns.AddRange(left.Columns.Where(c => shared.TrueForAll(s => s.Name != c.Name)));
        both.Columns.AddRange(right.Columns.Where(c => shared.TrueForAll(s => s.Name != c.Name)));
        both.Ranges.AddRange(left.Ranges);
        AddRanges(both, right, join.Position);
        return conditions.Count == 1 ? conditions[0] : new BoundAnd(conditions);
    }

    private static ScopeColumn Using(Scope scope, Identifier name, string side) =>
        scope.FindColumn(name.Name, name.Position)
        ?? throw Error(
            SqlStates.UndefinedColumn, $"column \"{name.Name}\" specified in USING clause does not exist in {side} table", name.Position);
}
