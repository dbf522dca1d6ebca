using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds WITH RECURSIVE, whose items may refer to themselves and to later items.</summary>
internal static class RecursiveWithBinder
{
    /// <summary>Binds each item when it is first named. No item of the result reads a later one.</summary>
    public static List<BoundCte> Bind(WithClause with, Scope scope)
    {
        var bound = new List<BoundCte>();
        var open = new Stack<string>();
        Dictionary<string, CommonTable> waiting = with.Tables.ToDictionary(table => table.Name);
        scope.BeforeCte = name =>
        {
            if (waiting.Remove(name, out CommonTable? table))
            {
                open.Push(name);
                BoundCte cte =
                    table.Statement is QueryStatement { Query.Body: Parsing.SetBody { Operator: Parsing.SetOperator.Union } } union
                        ? BindRecursive(table, union.Query, scope)
                        : WithBinder.BindCte(table, scope);
                bound.Add(scope.Ctes![name] = cte);
                open.Pop();
            }
            else if (open.Contains(name) && open.Peek() != name)
            {
                throw Error(SqlStates.FeatureNotSupported, "mutual recursion between WITH items is not implemented", with.Position);
            }
            else if (open.Contains(name) && !scope.Ctes!.ContainsKey(name) && scope.Context.Catalog.FindRelation(null, name) is null)
            {
                throw Error(
                    SqlStates.InvalidRecursion, $"recursive query \"{name}\" may refer to itself only after its last UNION", with.Position);
            }
        };
        foreach (CommonTable table in with.Tables)
        {
            scope.BeforeCte(table.Name);
        }

        return bound;
    }

    public static BoundRange? ReferenceIn(BoundSelect select, BoundCte cte)
    {
        var leaves = new List<BoundLeaf>();
        Ranges.CollectLeaves(select.From, leaves);
        return leaves.Find(leaf => leaf is BoundCteSource source && source.Cte == cte)?.Range;
    }

    private static BoundCte BindRecursive(CommonTable table, Query syntax, Scope scope)
    {
        StackGuard.Check();
        BindingContext context = scope.Context;
        var set = (Parsing.SetBody)syntax.Body;
        (int stars, int sources) = (context.Stars?.Count ?? 0, context.Sources?.Count ?? 0);
        var inner = new Scope(scope);
        IReadOnlyList<BoundCte> own = syntax.With is null ? [] : WithBinder.Bind(syntax.With, inner);
        BoundQuery first = SetOperationBinder.BindSide(set.Left, inner);
        SqlType[] types = first.ResultColumns.Select(c => c.Type == SqlType.Unknown ? SqlType.Text : c.Type).ToArray();
        first = QueryOutputs.Coerce(context, first, types, set.Left.Position);
        List<PathColumn> added = SearchCycleBinder.BindPathColumns(context, table, WithBinder.CteColumns(table, first.ResultColumns));
        BoundCte Declare() => scope.Ctes![table.Name] = new BoundCte
        {
            Name = table.Name,
            Columns =
            [
                .. WithBinder.CteColumns(table, first.ResultColumns),
                .. added.Select(column => new RangeColumn(column.Name, column.Type, IsHidden: true)),
            ],
            Materialized = true,
            FirstTerm = first,
        };
        BoundCte cte = Declare();
        BoundQuery step = SetOperationBinder.BindSide(set.Right, inner);
        bool hasTail = syntax is not { OrderBy.Count: 0, Limit: null, Offset: null, Locking.Count: 0 };
        if (cte.References == 0 && hasTail)
        {
            context.Stars?.RemoveRange(stars, context.Stars.Count - stars);
            context.Sources?.RemoveRange(sources, context.Sources.Count - sources);
            return WithBinder.BindCte(table, scope);
        }

        context.RefuseOutsideOfViews(
            hasTail, SqlStates.FeatureNotSupported, "ORDER BY, LIMIT, OFFSET and FOR UPDATE in a recursive query are not implemented",
            syntax.Position);
        if (cte.References == 0)
        {
            return WithBinder.MakeCte(table, new BoundQuery { Body = SetOperationBinder.Make(context, set, first, step), Ctes = own });
        }

        while (WidenedByStep(types, step.ResultColumns) is { } wider)
        {
            first = QueryOutputs.Coerce(context, first, types = wider, set.Left.Position);
            cte = Declare();
            step = SetOperationBinder.BindSide(set.Right, inner);
        }

        CheckStepTypes(table, types, step.ResultColumns, set.Right.Position);
        if (!context.IsInView)
        {
            CheckStep(step, cte, set.Right.Position);
        }

        cte.IsRecursive = true;
        cte.References = 0;
        BoundSetOperation union = SetOperationBinder.Make(context, set, first, step);
        cte.Query = new BoundQuery
        {
            Body = added.Count == 0 ? union : SearchCycleBinder.WithPathColumns(context, set, union, cte, added),
            Ctes = own,
        };
        return cte;
    }

    private static void CheckStepTypes(CommonTable table, SqlType[] types, IReadOnlyList<ResultColumn> outputs, int position)
    {
        for (int i = 0; i < types.Length && i < outputs.Count; i++)
        {
            SqlType found = outputs[i].Type;
            if (found != SqlType.Unknown && found != types[i] && CastTable.Find(found, types[i], CastContext.Implicit) is null)
            {
                throw Error(
                    SqlStates.DatatypeMismatch,
                    $"recursive query \"{table.Name}\" column {i + 1} has type {TypeNames.Display(types[i])} in non-recursive term "
                        + $"but type {TypeNames.Display(found)} overall",
                    position, "Cast the output of the non-recursive term to the correct type.");
            }
        }
    }

    /// <summary>
    /// Returns the types of a recursive query whose step gives wider integers than its first term, or null if it does not.
    /// </summary>
    private static SqlType[]? WidenedByStep(SqlType[] types, IReadOnlyList<ResultColumn> step)
    {
        SqlType[] wider = [.. types.Select((type, i) => i < step.Count && IsWider(step[i].Type, type) ? step[i].Type : type)];
        return wider.SequenceEqual(types) ? null : wider;

        static bool IsWider(SqlType found, SqlType type) =>
            NarrowIntegers.Wide(found) == NarrowIntegers.Wide(type) && CastTable.Find(found, type, CastContext.Implicit) is null;
    }

    /// <summary>
    /// Refuses (42P19) the forms of a recursive step that would need all rows so far. A step sees only the rows of the previous round.
    /// </summary>
    private static void CheckStep(BoundQuery query, BoundCte cte, int position)
    {
        bool Refuse(bool isFound, string where) => isFound
            ? throw Error(SqlStates.InvalidRecursion, $"recursive reference to query \"{cte.Name}\" must not appear {where}", position)
            : false;
        bool InJoin(BoundJoin join, bool left, bool right) => Refuse(left && right, "more than once")
            || Refuse(
                (left && join.Kind is JoinKind.Right or JoinKind.Full) || (right && join.Kind is JoinKind.Left or JoinKind.Full),
                "within an outer join")
            || left || right;
        bool InSet(BoundSetOperation set, bool left, bool right) =>
            Refuse(set.Operator == SetOperator.Except && (right || (left && set.IsAll)), "within EXCEPT")
            || Refuse(set.Operator == SetOperator.Intersect && (set.IsAll ? left || right : left && right), "within INTERSECT")
            || left || right;
        bool InSource(BoundSource? source)
        {
            StackGuard.Check();
            return source switch
            {
                BoundJoin join => InJoin(join, InSource(join.Left), InSource(join.Right)),
                BoundSubquerySource inner => InQuery(inner.Query),
                _ => source is BoundCteSource reference && reference.Cte == cte,
            };
        }
        bool InQuery(BoundQuery inner)
        {
            StackGuard.Check();
            return inner.Body switch
            {
                BoundSetOperation set => InSet(set, InQuery(set.Left), InQuery(set.Right)),
                BoundSelect select => InSource(select.From),
                _ => false,
            };
        }

        QueryWalker.Visit(query, node => Refuse(node is BoundSubquery subquery && InQuery(subquery.Query), "within a subquery"));
        Refuse(query.Body is BoundSelect { IsGrouped: true } grouped && ReferenceIn(grouped, cte) is not null
            && grouped.Targets.Any(target => ExpressionRewriter.Any(target.Expression, node => node is BoundAggregate)),
            "under an aggregate");
        InQuery(query);
    }
}
