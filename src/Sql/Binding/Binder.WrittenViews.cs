using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// The target of a write. A view that shows rows of one table, each once, passes the write on to that table.
public sealed partial class Binder
{
    /// <summary>A table, as the statement sees it through views.</summary>
    /// <param name="Range">What the statement's names mean: the table's range, or one whose columns stand for expressions over that.</param>
    private sealed record WrittenRelation(BoundTableSource Source, BoundRange Range)
    {
        /// <summary>The views, outermost first. Empty for a table.</summary>
        public IReadOnlyList<ViewDef> Views { get; init; } = [];

        /// <summary>Their conditions, innermost first.</summary>
        public IReadOnlyList<(ViewDef View, BoundExpression Condition)> Filters { get; init; } = [];

        /// <summary>The access to the table and to each view, with the table's ordinal for each of its attribute numbers.</summary>
        public IReadOnlyList<(RelationAccess Access, (int Number, int Ordinal)[] Columns)> Levels { get; init; } = [];

        /// <summary>Notes a privilege that the statement needs on the table and on the views.</summary>
        /// <param name="ordinals">The table's columns that are written; null for a privilege on the whole.</param>
        public void Needs(AccessCommand command, int[]? ordinals)
        {
            foreach ((RelationAccess access, (int Number, int Ordinal)[] columns) in Levels)
            {
                access.Changes.Add((command, ordinals is null ? [0] : [.. columns.Where(one => ordinals.Contains(one.Ordinal)).Select(one => one.Number)]));
            }
        }

        /// <summary>The table's ordinal for a column of <see cref="Range"/>; -1 for one that is computed.</summary>
        public int OrdinalOf(int column) => Range.ValueOf(column) is BoundColumn own && !Source.Table.Columns[own.Column].IsHidden ? own.Column : -1;
    }

    /// <summary>For each column whether it can be written; null when rows cannot even be deleted.</summary>
    /// <param name="instead">The events whose INSTEAD OF triggers count.</param>
    internal static bool[]? WritableColumns(CatalogSnapshot catalog, Relation? relation, TriggerKind instead = TriggerKind.None)
    {
        if (relation is not ViewDef)
        {
            return relation is TableDef ? [.. relation.Columns.Select(_ => true)] : null;
        }

        try
        {
            var binder = new Binder(catalog.OfTexts, FunctionTable.BuiltIn, new EvaluationContext(TypeContext.Default)) { AskedEvents = instead };
            WrittenRelation written = binder.WriteTarget(new NamedSource(new ObjectName([relation.Schema, relation.Name])), "update", false);
            return [.. relation.Columns.Select((_, i) => written.OrdinalOf(i) >= 0)];
        }
        catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
        {
            return null;
        }
    }

    /// <summary>The query of a security barrier. No condition is moved below an OFFSET.</summary>
    private static BoundQuery Fenced(BoundQuery query) => new() { Body = Wrap(query), Offset = new BoundConstant(Datum.Int(0), SqlType.Int8) };

    /// <param name="verb">For messages: <c>insert into</c>.</param>
    private WrittenRelation WriteTarget(NamedSource named, string verb, bool reads)
    {
        Relation relation = RelationNamed(named.Name, named.Name.Position);
        RelationAccess access = Touch(relation, reads, true);
        WrittenRelation written = WriteTarget(relation, named, verb, reads);
        BoundRange range = written.Range;
        (int, int)[] columns = [.. range.Columns.Select((column, i) => relation is TableDef ? (column.ColumnNumber, i) : (i + 1, written.OrdinalOf(i)))];

        // a view's columns stand for expressions, so what is read of it is not known
        access.Source = relation is TableDef && openViews.Count == 0 ? written.Source : null;
        return written with { Levels = [.. written.Levels, (access, columns)] };
    }

    private WrittenRelation WriteTarget(Relation relation, NamedSource named, string verb, bool reads)
    {
        if (relation is TableDef table && !(table.IsSystem && openViews.Count > 0))
        {
            BoundRange range = MakeRange(named, table.Name, RangeColumns(table));
            range.Table = table;
            range.SchemaOid = named.Alias is null ? table.SchemaOid : 0;
            return new WrittenRelation(new BoundTableSource(range, table) { IndexedBy = FindIndexedBy(table, named.IndexedBy, named.Position), Policy = RowsOf(table, named.Name, range) }, range);
        }

        if (relation is not ViewDef view || named.IndexedBy is not null)
        {
            throw openViews.Count > 0 ? NotWritable(verb) : Error(SqlStates.WrongObjectType, $"cannot {verb} relation \"{relation.Name}\"", named.Name.Position);
        }

        if (openViews.Contains(view))
        {
            throw Error(SqlStates.InvalidObjectDefinition, $"infinite recursion detected in rules for relation \"{view.Name}\"", 0);
        }

        if (WriteInstead(view, named, verb) is { } instead)
        {
            return instead;
        }

        using KeptText kept = InKeptText();
        openViews.Add(view);
        WrittenRelation inner = WriteThrough(SqlParser.ParseQuery(view.Text), verb, reads);
        openViews.RemoveAt(openViews.Count - 1);
        if (inner.Range.Columns.Count != view.Columns.Count)
        {
            throw Error(SqlStates.InvalidObjectDefinition, $"view \"{view.Name}\" no longer matches its tables", 0);
        }

        RangeColumn[] columns = [.. inner.Range.Columns.Select((column, i) => column with { Name = view.Columns[i].Name })];
        return Aliased(inner with { Views = [view, .. inner.Views] }, named, view.Name, columns);
    }

    private static WrittenRelation Aliased(WrittenRelation written, TableSource source, string name, IReadOnlyList<RangeColumn> columns)
    {
        BoundRange names = MakeRange(source, name, columns);
        return written with { Range = new BoundRange(names.Alias, names.Columns) { StandsFor = written.Range.StandsFor } };
    }

    /// <summary>The query of the innermost open view. It has a subquery in FROM when a column of its table was renamed.</summary>
    private WrittenRelation WriteThrough(Query query, string verb, bool reads)
    {
        while (query is { With: null, Limit: null, Offset: null, Body: NestedBody nested })
        {
            query = nested.Query;
        }

        if (query is not { With: null, Limit: null, Offset: null, Body: SelectBody { From: [var from], IsDistinct: false, GroupBy.Count: 0, Having: null } select })
        {
            throw NotWritable(verb);
        }

        Enter(0);
        WrittenRelation inner = from switch
        {
            NamedSource named => WriteTarget(named, verb, reads),
            QuerySource source when WriteThrough(source.Query, verb, reads) is var below => Aliased(below, source, "", below.Range.Columns),
            _ => throw NotWritable(verb),
        };
        Leave();
        var scope = new Scope(null);
        scope.Add(inner.Range, 0);
        var frame = new ExpressionFrame(scope, "SELECT") { AllowAggregates = true, AllowWindows = true, AllowSets = true, Windows = Windows(select) };
        List<BoundTarget> targets = BindTargets(select.Items, frame, true);
        if (frame.HasAggregates || frame.HasWindows || frame.HasSets)
        {
            throw NotWritable(verb);
        }

        RangeColumn[] columns = [.. targets.Select(target => new RangeColumn(target.Column.Name, target.Column.Type, target.Column.TypeModifier))];
        return inner with
        {
            Range = new BoundRange("", columns) { StandsFor = [.. targets.Select(target => target.Expression)] },
            Filters = BindWriteWhere(select.Where, scope) is { } where ? [.. inner.Filters, (openViews[^1], where)] : inner.Filters,
        };
    }

    private DbException NotWritable(string verb) => new(
        SqlStates.ObjectNotInPrerequisiteState, $"cannot {verb} view \"{openViews[^1].Name}\"",
        "A view can be written when it reads one table or one writable view, without WITH, DISTINCT, grouping, windows, LIMIT or set operations.", "write to the underlying table");

    /// <summary>Binds policies for whoever's rights the table is reached with.</summary>
    private T BehindViews<T>(WrittenRelation written, Func<T> bind)
    {
        openViews.AddRange(written.Views);
        T bound = bind();
        openViews.RemoveRange(openViews.Count - written.Views.Count, written.Views.Count);
        return bound;
    }

    /// <summary>The rows that UPDATE or DELETE reach: the statement's condition, those of the views, and the policies.</summary>
    private BoundExpression? Restrict(WrittenRelation written, PolicyCommand command, BoundExpression? where)
    {
        BehindViews(written, () => Guard(written.Source, PolicyCommand.Select, command));
        if (written.Filters.Count == 0)
        {
            return where;
        }

        var conditions = new List<BoundExpression>();
        bool isBarrier = written.Views.Any(view => view.Options.IsBarrier);
        Conditions.Split(isBarrier ? written.Source.Policy : null, conditions);
        conditions.AddRange(written.Filters.Select(filter => filter.Condition));
        if (isBarrier)
        {
            written.Source.Policy = Conditions.Join(conditions);
            return where;
        }

        Conditions.Split(where, conditions);
        return Conditions.Join(conditions);
    }

    /// <summary>
    /// The conditions of views that have a check option, or stand below a cascaded one.
    /// Every write through a view has a check of this kind: its errors then show no columns that the view leaves out.
    /// </summary>
    private static IEnumerable<BoundCheck> ViewChecks(WrittenRelation written) => written.Filters
        .Where(filter => filter.View.Options.CheckOption is not null || written.Views.TakeWhile(view => view != filter.View).Any(view => view.Options.CheckOption == "cascaded"))
        .Select(filter => new BoundCheck(filter.View.Name, filter.Condition) { Kind = CheckKind.View })
        .Concat(written.Views.Take(1).Select(view => new BoundCheck(view.Name, BoundConstant.True) { Kind = CheckKind.View }));

    /// <summary>ON CONFLICT DO UPDATE finds its row by a key of the table. It must not read or change a row that a view hides.</summary>
    private static IEnumerable<BoundCheck> ConflictViewChecks(InsertStatement statement, WrittenRelation written) => written.Filters
        .Where(_ => statement.OnConflict?.Action == Parsing.ConflictAction.Update)
        .Select(filter => new BoundCheck(filter.View.Name, filter.Condition) { Kind = CheckKind.TakenThroughView });

    /// <summary>The table's name for a column that the statement writes.</summary>
    private static Identifier TableColumn(WrittenRelation written, Identifier name)
    {
        if (written.Views is not [var view, ..])
        {
            return name;
        }

        int column = view.FindColumn(name.Name);
        if (column < 0)
        {
            throw Error(SqlStates.UndefinedColumn, $"column \"{name}\" of relation \"{view.Name}\" does not exist", name.Position);
        }

        return written.OrdinalOf(column) is >= 0 and var ordinal
            ? name with { Name = written.Source.Table.Columns[ordinal].Name }
            : throw Error(SqlStates.FeatureNotSupported, $"cannot write column \"{name}\" of view \"{view.Name}\": it is not a column of the underlying table", name.Position);
    }

    private static IReadOnlyList<Assignment> TableAssignments(WrittenRelation written, IReadOnlyList<Assignment> set) =>
        written.Views.Count == 0 ? set : [.. set.Select(one => one with { Columns = [.. one.Columns.Select(column => TableColumn(written, column))], Value = WithoutDefaults(one.Value) })];

    /// <summary>DEFAULT in an UPDATE is the view's own, which is NULL.</summary>
    private static Expr WithoutDefaults(Expr value)
    {
        StackGuard.Check();
        return value switch
        {
            DefaultExpr => new LiteralExpr(Datum.Null, SqlType.Unknown),
            RowExpr row => row with { Items = [.. row.Items.Select(WithoutDefaults)] },
            _ => value,
        };
    }

    /// <summary>An INSERT into a view, with the table's names for the columns that it writes.</summary>
    private InsertStatement TableInsert(WrittenRelation written, InsertStatement statement, Scope scope)
    {
        if (written.Views is not [var view, ..])
        {
            return statement;
        }

        if (statement.OnConflict is { Action: Parsing.ConflictAction.Replace } replace)
        {
            throw Error(SqlStates.FeatureNotSupported, "ON CONFLICT DO REPLACE is not supported for views", replace.Position, "use ON CONFLICT ... DO UPDATE");
        }

        IEnumerable<Identifier> columns = statement.Columns.Count > 0 ? statement.Columns : view.Columns.Take(Width()).Select(column => new Identifier(column.Name, 0));
        return statement with { Columns = [.. columns.Select(column => TableColumn(written, column))] };

        int Width() => statement.Source switch
        {
            null => 0,
            { Body: ValuesBody values } => values.Rows[0].Count,
            var query => BindQuery(query, scope, false).ResultColumns.Count,
        };
    }
}
