using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Resolves the target of a write. A view that shows each row of one table once passes the write to that table. A view with an INSTEAD OF
/// trigger for the write ends it.
/// </summary>
internal static class WriteTargetBinder
{
    public static WrittenRelation Bind(BindingContext context, NamedSource named, WriteIntent intent)
    {
        Relation relation = RelationLookup.Find(context, named.Name, named.Name.Position);
        RelationAccess access = context.NoteAccess(relation, intent.Reads, true);
        WrittenRelation written = BindRelation(context, relation, named, intent);
        BoundRange range = written.Range;
        (int, int)[] columns =
            [.. range.Columns.Select((column, i) => relation is TableDef ? (column.ColumnNumber, i) : (i + 1, written.OrdinalOf(i)))];

        if (range.StandsFor is null && !context.IsInView)
        {
            access.Source = written.Source;
        }
        else
        {
            access.NotedColumns = [];
            range.ReadColumns = range.StandsFor is null ? null : access.NotedColumns;
        }

        return written with { Levels = [.. written.Levels, (access, columns)] };
    }

    /// <summary>Translates the name of a written column of a view to the table's name for it.</summary>
    public static Identifier TableColumn(WrittenRelation written, Identifier name)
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
            : throw Error(
                SqlStates.FeatureNotSupported,
                $"cannot write column \"{name}\" of view \"{view.Name}\": it is not a column of the underlying table", name.Position);
    }

    private static WrittenRelation BindRelation(BindingContext context, Relation relation, NamedSource named, WriteIntent intent)
    {
        if (relation is TableDef table && !(table.IsSystem && context.IsInView))
        {
            BoundRange range = Ranges.Make(named, table.Name, Ranges.ColumnsOfRelation(table));
            range.Table = table;
            range.SchemaOid = named.Alias is null ? table.SchemaOid : 0;
            return new WrittenRelation(RelationLookup.SourceOf(table, named, range), range);
        }

        if (relation is not ViewDef view || named.IndexedBy is not null)
        {
            throw context.IsInView
                ? NotWritable(context, intent.Verb)
                : Error(SqlStates.WrongObjectType, $"cannot {intent.Verb} relation \"{relation.Name}\"", named.Name.Position);
        }

        if (context.Views.Contains(view))
        {
            throw Error(SqlStates.InvalidObjectDefinition, $"infinite recursion detected in rules for relation \"{view.Name}\"", 0);
        }

        if (WriteInstead(context, view, named, intent) is { } instead)
        {
            return instead;
        }

        BindingContext stored = context.InStoredText();
        WrittenRelation inner = WriteThrough(stored.InView(view), SqlParser.ParseQuery(view.Text), intent);
        if (inner.Range.Columns.Count != view.Columns.Count)
        {
            throw Error(SqlStates.InvalidObjectDefinition, $"view \"{view.Name}\" no longer matches its tables", 0);
        }

        RangeColumn[] columns = [.. inner.Range.Columns.Select((column, i) => column with { Name = view.Columns[i].Name })];
        return Aliased(inner with { Views = [view, .. inner.Views] }, named, view.Name, columns);
    }

    /// <summary>Returns the view as the target if an INSTEAD OF trigger takes the write, and null otherwise.</summary>
    private static WrittenRelation? WriteInstead(BindingContext context, ViewDef view, NamedSource named, WriteIntent intent)
    {
        TriggerKind kind = intent.AskedEvents
            ?? intent.Verb switch { "insert into" => TriggerKind.Insert, "update" => TriggerKind.Update, _ => TriggerKind.Delete };
        if (kind == TriggerKind.Instead ? !context.IsInView : !ViewTriggers.HasInstead(context.Catalog, view, kind))
        {
            return null;
        }

        TableDef table = ViewTriggers.TableOf(context.Catalog, view);
        context.Uses.Called.AddRange(table.Triggers.Select(trigger => trigger.Function));
        BoundSubquerySource? rows = kind == TriggerKind.Insert ? null : ViewBinder.Bind(view, named, new Scope(context));
        BoundRange range = rows?.Range ?? Ranges.Make(named, view.Name, Ranges.ColumnsOfRelation(view));
        return new WrittenRelation(new BoundTableSource(range, table) { ViewRows = rows }, range) { Views = [view] };
    }

    /// <summary>
    /// Binds the query of the innermost view as a write target. The query has a subquery in FROM if a column of its table was renamed.
    /// </summary>
    private static WrittenRelation WriteThrough(BindingContext context, Query query, WriteIntent intent)
    {
        while (query is { With: null, Limit: null, Offset: null, Body: NestedBody nested })
        {
            query = nested.Query;
        }

        if (query is not { With: null, Limit: null, Offset: null, Body: SelectBody select }
            || select is not { From: [var from], IsDistinct: false, GroupBy.Count: 0, Having: null })
        {
            throw NotWritable(context, intent.Verb);
        }

        context.Statement.Enter(0);
        WrittenRelation inner = from switch
        {
            NamedSource named => Bind(context, named, intent),
            QuerySource source when WriteThrough(context, source.Query, intent) is var below =>
                Aliased(below, source, "", below.Range.Columns),
            _ => throw NotWritable(context, intent.Verb),
        };
        context.Statement.Leave();
        var scope = new Scope(context);
        scope.Add(inner.Range, 0);
        var frame = new ExpressionFrame(scope, "SELECT")
        {
            AllowAggregates = true,
            AllowWindows = true,
            AllowSets = true,
            Windows = WindowBinder.NamedWindows(select),
        };
        List<BoundTarget> targets = SelectListBinder.Bind(select.Items, frame, true);
        if (frame.HasAggregates || frame.HasWindows || frame.HasSets)
        {
            throw NotWritable(context, intent.Verb);
        }

        BoundExpression? where = ExpressionBinder.BindWhere(select.Where, scope);
        inner.ReadsInView(targets.Select(target => target.Expression).Append(where).OfType<BoundExpression>());
        RangeColumn[] columns =
            [.. targets.Select(target => new RangeColumn(target.Column.Name, target.Column.Type, target.Column.TypeModifier))];
        return inner with
        {
            Range = new BoundRange("", columns) { StandsFor = [.. targets.Select(target => target.Expression)] },
            Filters = where is null ? inner.Filters : [.. inner.Filters, (context.Views[^1], where)],
        };
    }

    private static WrittenRelation Aliased(WrittenRelation written, TableSource source, string name, IReadOnlyList<RangeColumn> columns)
    {
        BoundRange names = Ranges.Make(source, name, columns);
        return written with { Range = new BoundRange(names.Alias, names.Columns) { StandsFor = written.Range.StandsFor } };
    }

    private static DbException NotWritable(BindingContext context, string verb) => new(
        SqlStates.ObjectNotInPrerequisiteState, $"cannot {verb} view \"{context.Views[^1].Name}\"",
        "A view can be written when it reads one table or one writable view, "
            + "without WITH, DISTINCT, grouping, windows, LIMIT or set operations.", "write to the underlying table");
}
