using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds the SEARCH and CYCLE clauses of a recursive query.</summary>
internal static class SearchCycleBinder
{
    public static List<PathColumn> BindPathColumns(BindingContext context, CommonTable table, RangeColumn[] columns)
    {
        var added = new List<PathColumn>();
        SqlType rows = SqlType.ArrayOf(SqlType.Record);
        PathColumn Path(string name, int[] keys, int place) => new(
            name, rows, keys, key => new BoundArray([new BoundRow(key)], false, rows),
            (key, before) => CallBinder.Make(context, "array_append", [before[place], new BoundRow(key)], table.Position));
        if (table.Search is { } search)
        {
            int[] keys = PlacesOf(search.Columns, columns, "search");
            BoundConstant zero = new(Datum.Int(0), SqlType.Int8), one = new(Datum.Int(1), SqlType.Int8);
            added.Add(search.IsDepthFirst ? Path(search.Sequence, keys, 0) : new PathColumn(
                search.Sequence, SqlType.Record, keys, key => new BoundRow([zero, .. key]),
                (key, before) =>
                    new BoundRow(
                        [OperatorBinder.Make(context, "+", new BoundField(before[0], 0, SqlType.Int8), one, table.Position), .. key])));
        }

        if (table.Cycle is { } cycle)
        {
            added.Add(BindCycleMark(context, cycle, PlacesOf(cycle.Columns, columns, "cycle")));
            added.Add(Path(cycle.Path, added[^1].Keys, added.Count));
        }

        return added.Find(
            one => columns.Any(column => column.Name == one.Name) || added.Count(other => other.Name == one.Name) > 1) is { } twice
            ? throw Error(
                SqlStates.SyntaxError, $"column name \"{twice.Name}\" is already used in WITH query \"{table.Name}\"", table.Position)
            : added;
    }

    /// <summary>Appends the columns of SEARCH and CYCLE to both sides of a recursive union.</summary>
    public static BoundSetOperation WithPathColumns(
        BindingContext context, Parsing.SetBody syntax, BoundSetOperation union, BoundCte cte, List<PathColumn> added)
    {
        if (union.Right is not { Body: BoundSelect { IsGrouped: false } select, OrderBy.Count: 0 }
            || RecursiveWithBinder.ReferenceIn(select, cte) is not { } previous)
        {
            throw Error(
                SqlStates.FeatureNotSupported, $"with SEARCH or CYCLE, \"{cte.Name}\" must be in the FROM of a plain SELECT after UNION",
                syntax.Position);
        }

        int width = union.Targets.Count;
        BoundSelect first = QueryOutputs.Wrap(union.Left);
        BoundSelect step = QueryOutputs.Wrap(QueryOutputs.WithBody(union.Right, QueryOutputs.WithTargets(
            select,
            [.. select.Targets, .. added.Select((column, i) => SelectListBinder.MakeTarget(previous.ValueOf(width + i), column.Name))])));
        BoundExpression[] before = [.. step.Targets.Skip(width).Select(target => target.Expression)];
        BoundQuery Side(BoundSelect side, Func<PathColumn, BoundExpression[], BoundExpression> value, BoundExpression? where) => new()
        {
            Body = new BoundSelect
            {
                From = side.From,
                Where = where,
                Targets =
                [
                    .. side.Targets.Take(width),
                    .. added.Select(
                        c => SelectListBinder.MakeTarget(value(c, [.. c.Keys.Select(i => side.Targets[i].Expression)]), c.Name)),
                ],
            },
        };

        int mark = added.FindIndex(column => column.Stop is not null);
        BoundExpression? goesOn = mark < 0 ? null : OperatorBinder.Make(context, "<>", before[mark], added[mark].Stop!, syntax.Position);
        cte.Columns = [.. cte.Columns.Select(column => column with { IsHidden = false })];
        return SetOperationBinder.Make(
            context, syntax, Side(first, (column, key) => column.First(key), null),
            Side(step, (column, key) => column.Next(key, before), goesOn));
    }

    private static PathColumn BindCycleMark(BindingContext context, CycleClause cycle, int[] keys)
    {
        var frame = new ExpressionFrame(new Scope(context), "CYCLE");
        BoundExpression[] marks = [ExpressionBinder.Bind(cycle.Marked, frame), ExpressionBinder.Bind(cycle.Unmarked, frame)];
        SqlType type = Coercion.CommonType(marks, "CYCLE", cycle.Position);
        marks = Coercion.AllTo(context, marks, type, cycle.Position);
        BoundExpression Next(BoundExpression[] key, BoundExpression[] before)
        {
            BoundLocal row = new(SqlType.Record), visited = new(SqlType.Record);
            var isSeen = new BoundQuantified(
                new BoundRow(key), row, before[^1], visited, new BoundDistinctFrom(row, visited, true), false, null);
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
}
