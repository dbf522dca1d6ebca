using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// WITH RECURSIVE: items that name later ones, where an item may name itself, SEARCH and CYCLE.
public sealed partial class Binder
{
    /// <summary>A column that SEARCH or CYCLE adds.</summary>
    /// <param name="Keys">Places of the columns that it is made of.</param>
    /// <param name="First">Its value in a first row, from the values of those columns.</param>
    /// <param name="Next">Its value in a later row, from those values and the added columns of the row before.</param>
    private sealed record PathColumn(
        string Name, SqlType Type, int[] Keys, Func<BoundExpression[], BoundExpression> First, Func<BoundExpression[], BoundExpression[], BoundExpression> Next)
    {
        /// <summary>A row with this value has no successors.</summary>
        public BoundExpression? Stop { get; init; }
    }

    /// <summary>Binds each item when it is first named. In the result none reads a later one.</summary>
    private List<BoundCte> BindRecursiveWith(WithClause with, Scope scope)
    {
        var bound = new List<BoundCte>();
        var open = new Stack<string>();
        Dictionary<string, CommonTable> waiting = with.Tables.ToDictionary(table => table.Name);
        scope.BeforeCte = name =>
        {
            if (waiting.Remove(name, out CommonTable? table))
            {
                open.Push(name);
                bound.Add(scope.Ctes![name] = table.Statement is QueryStatement { Query.Body: Parsing.SetBody { Operator: Parsing.SetOperator.Union } } union
                    ? BindRecursive(table, union.Query, scope)
                    : BindCte(table, scope));
                open.Pop();
            }
            else if (open.Contains(name) && open.Peek() != name)
            {
                throw Error(SqlStates.FeatureNotSupported, "mutual recursion between WITH items is not implemented", with.Position);
            }
            else if (open.Contains(name) && !scope.Ctes!.ContainsKey(name) && catalog.FindRelation(null, name) is null)
            {
                throw Error(SqlStates.InvalidRecursion, $"recursive query \"{name}\" may refer to itself only after its last UNION", with.Position);
            }
        };
        foreach (CommonTable table in with.Tables)
        {
            scope.BeforeCte(table.Name);
        }

        return bound;
    }

    /// <summary>
    /// A step sees the rows of the round before, not all rows so far. This refuses the forms for which that makes a difference (42P19).
    /// </summary>
    private static void CheckStep(BoundQuery query, BoundCte cte, int position)
    {
        bool Refuse(bool isFound, string where) => isFound
            ? throw Error(SqlStates.InvalidRecursion, $"recursive reference to query \"{cte.Name}\" must not appear {where}", position)
            : false;
        bool InJoin(BoundJoin join, bool left, bool right) => Refuse(left && right, "more than once")
            || Refuse((left && join.Kind is JoinKind.Right or JoinKind.Full) || (right && join.Kind is JoinKind.Left or JoinKind.Full), "within an outer join")
            || left || right;
        bool InSet(BoundSetOperation set, bool left, bool right) => Refuse(set.Operator == SetOperator.Except && (right || (left && set.IsAll)), "within EXCEPT")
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
            && grouped.Targets.Any(target => ExpressionRewriter.Any(target.Expression, node => node is BoundAggregate)), "under an aggregate");
        InQuery(query);
    }

    private static BoundRange? ReferenceIn(BoundSelect select, BoundCte cte)
    {
        var leaves = new List<BoundLeaf>();
        CollectLeaves(select.From, leaves);
        return leaves.Find(leaf => leaf is BoundCteSource source && source.Cte == cte)?.Range;
    }

    private List<PathColumn> BindPathColumns(CommonTable table, RangeColumn[] columns)
    {
        var added = new List<PathColumn>();
        SqlType rows = SqlType.ArrayOf(SqlType.Record);
        PathColumn Path(string name, int[] keys, int place) => new(
            name, rows, keys, key => new BoundArray([new BoundRow(key)], false, rows),
            (key, before) => MakeCall("array_append", [before[place], new BoundRow(key)], table.Position));
        if (table.Search is { } search)
        {
            int[] keys = PlacesOf(search.Columns, columns, "search");
            BoundConstant zero = new(Datum.Int(0), SqlType.Int8), one = new(Datum.Int(1), SqlType.Int8);
            added.Add(search.IsDepthFirst ? Path(search.Sequence, keys, 0) : new PathColumn(
                search.Sequence, SqlType.Record, keys, key => new BoundRow([zero, .. key]),
                (key, before) => new BoundRow([MakeOperator("+", new BoundField(before[0], 0, SqlType.Int8), one, table.Position), .. key])));
        }

        if (table.Cycle is { } cycle)
        {
            added.Add(BindCycleMark(cycle, PlacesOf(cycle.Columns, columns, "cycle")));
            added.Add(Path(cycle.Path, added[^1].Keys, added.Count));
        }

        return added.Find(one => columns.Any(column => column.Name == one.Name) || added.Count(other => other.Name == one.Name) > 1) is { } twice
            ? throw Error(SqlStates.SyntaxError, $"column name \"{twice.Name}\" is already used in WITH query \"{table.Name}\"", table.Position)
            : added;
    }

    private PathColumn BindCycleMark(CycleClause cycle, int[] keys)
    {
        var frame = new ExpressionFrame(new Scope(null), "CYCLE");
        BoundExpression[] marks = [BindExpression(cycle.Marked, frame), BindExpression(cycle.Unmarked, frame)];
        SqlType type = CommonType(marks, "CYCLE", cycle.Position);
        marks = CoerceAll(marks, type, cycle.Position);
        BoundExpression Next(BoundExpression[] key, BoundExpression[] before)
        {
            BoundLocal row = new(SqlType.Record), visited = new(SqlType.Record);
            var isSeen = new BoundQuantified(new BoundRow(key), row, before[^1], visited, new BoundDistinctFrom(row, visited, true), false, null);
            return new BoundCase(null, null, [new BoundWhen(isSeen, marks[0])], marks[1], type);
        }

        return new PathColumn(cycle.Mark, type, keys, _ => marks[1], Next) { Stop = marks[0] };
    }

    private static int[] PlacesOf(IReadOnlyList<Identifier> names, RangeColumn[] columns, string clause) => [.. names.Select(name =>
        Array.FindIndex(columns, column => column.Name == name.Name) switch
        {
            < 0 => throw Error(SqlStates.SyntaxError, $"{clause} column \"{name}\" not in WITH query column list", name.Position),
            _ when names.Count(other => other.Name == name.Name) > 1 =>
                throw Error(SqlStates.DuplicateColumn, $"{clause} column \"{name}\" specified more than once", name.Position),
            var place => place,
        })];

    /// <summary>Both sides of a recursive union with the columns of SEARCH and CYCLE behind their own.</summary>
    private BoundSetOperation WithPathColumns(Parsing.SetBody syntax, BoundSetOperation union, BoundCte cte, List<PathColumn> added)
    {
        if (union.Right is not { Body: BoundSelect { IsGrouped: false } select, OrderBy.Count: 0 } || ReferenceIn(select, cte) is not { } previous)
        {
            throw Error(
                SqlStates.FeatureNotSupported, $"with SEARCH or CYCLE, \"{cte.Name}\" must be in the FROM of a plain SELECT after UNION", syntax.Position);
        }

        int width = union.Targets.Count;
        BoundSelect first = Wrap(union.Left);
        BoundSelect step = Wrap(WithBody(union.Right, WithTargets(
            select, [.. select.Targets, .. added.Select((column, i) => MakeTarget(previous.ValueOf(width + i), column.Name))])));
        BoundExpression[] before = [.. step.Targets.Skip(width).Select(target => target.Expression)];
        BoundQuery Side(BoundSelect side, Func<PathColumn, BoundExpression[], BoundExpression> value, BoundExpression? where) => new()
        {
            Body = new BoundSelect
            {
                From = side.From,
                Where = where,
                Targets = [.. side.Targets.Take(width), .. added.Select(c => MakeTarget(value(c, [.. c.Keys.Select(i => side.Targets[i].Expression)]), c.Name))],
            },
        };

        int mark = added.FindIndex(column => column.Stop is not null);
        BoundExpression? goesOn = mark < 0 ? null : MakeOperator("<>", before[mark], added[mark].Stop!, syntax.Position);
        cte.Columns = [.. cte.Columns.Select(column => column with { IsHidden = false })];
        return MakeSetOperation(syntax, Side(first, (column, key) => column.First(key), null), Side(step, (column, key) => column.Next(key, before), goesOn));
    }
}
