using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Expands a view where it is read. Views that each read the previous one twice would double the statement at every level. After a limit,
/// each further view is therefore bound once and read as a common table.
/// </summary>
internal static class ViewBinder
{
    private const int MostExpandedViews = 256;

    public static BoundLeaf BindOrShare(ViewDef view, Parsing.NamedSource source, Scope target)
    {
        BindingContext context = target.Context;
        if (!context.IsInView || ++context.Statement.ExpandedViews <= MostExpandedViews)
        {
            return Bind(view, source, target);
        }

        if (context.Statement.SharedViews?.Find(known => ReferenceEquals(known.View, view)) is not { } cte)
        {
            BoundSubquerySource bound = Bind(view, new Parsing.NamedSource(source.Name), new Scope(context));
            if (Conditions.IsVolatile(bound.Query))
            {
                var own = new BoundSubquerySource(Ranges.Make(source, view.Name, bound.Range.Columns), bound.Query) { View = view };
                target.Add(own.Range, source.Position);
                return own;
            }

            cte = new BoundCte { Name = view.Name, Columns = bound.Range.Columns, Query = bound.Query, View = view };
            (context.Statement.SharedViews ??= []).Add(cte);
        }

        cte.References++;
        BoundRange range = Ranges.Make(source, view.Name, cte.Columns);
        target.Add(range, source.Position);
        return new BoundCteSource(range, cte);
    }

    public static BoundSubquerySource Bind(ViewDef view, NamedSource source, Scope target)
    {
        if (target.Context.Views.Contains(view))
        {
            throw Error(
                SqlStates.InvalidObjectDefinition, $"infinite recursion detected in rules for relation \"{view.Name}\"", source.Position);
        }

        BindingContext stored = target.Context.InStoredText();
        stored.Uses.NoteTextOf(view.Owner);
        BoundQuery query = QueryBinder.Bind(stored.InView(view), SqlParser.ParseQuery(view.Text), null, true);
        IReadOnlyList<ResultColumn> inner = query.ResultColumns;
        if (inner.Count != view.Columns.Count)
        {
            throw Error(SqlStates.InvalidObjectDefinition, $"view \"{view.Name}\" no longer matches its tables", source.Position);
        }

        query = QueryOutputs.Coerce(
            stored, query, [.. inner.Select((column, i) => ViewColumnType(view.Columns[i].Type, column.Type))], source.Position);
        inner = query.ResultColumns;
        var columns = new RangeColumn[view.Columns.Count];
        for (int i = 0; i < columns.Length; i++)
        {
            columns[i] = new RangeColumn(view.Columns[i].Name, inner[i].Type, inner[i].TypeModifier, false, view.Oid, (short)(i + 1))
            {
                Collation = inner[i].Collation,
            };
        }

        BoundRange range = Ranges.Make(source, view.Name, columns);
        range.SchemaOid = source.Alias is null ? view.SchemaOid : 0;
        target.Add(range, source.Position);
        return new BoundSubquerySource(range, view.Options.IsBarrier ? Fenced(query) : query) { View = view };
    }

    /// <summary>
    /// Returns the type of a view's column. It widens with the underlying columns, and is never narrower than at the view's creation.
    /// </summary>
    public static SqlType ViewColumnType(SqlType stored, SqlType found) =>
        NarrowIntegers.DifferInWidthOnly(stored, found) && CastTable.Find(found, stored, CastContext.Implicit) is not null ? stored : found;

    /// <summary>Wraps the query of a security barrier view. The planner moves no condition below an OFFSET.</summary>
    private static BoundQuery Fenced(BoundQuery query) =>
        new() { Body = QueryOutputs.Wrap(query), Offset = new BoundConstant(Datum.Int(0), SqlType.Int8) };
}
