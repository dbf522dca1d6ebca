using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Binds the query of a view outside of a statement.</summary>
internal static class ViewQueries
{
    /// <summary>A view with the types that its query has now.</summary>
    public static ViewDef Retype(ViewDef view, CatalogSnapshot catalog)
    {
        var binder = new Binder(
            catalog.OfTextsIn(catalog.SchemaOf(view).Database), FunctionTable.BuiltIn, new EvaluationContext(TypeContext.Default));
        if (TryBind(binder, view)?.ResultColumns is not { } results || results.Count != view.Columns.Count)
        {
            return view;
        }

        ColumnDef[] columns =
            [.. view.Columns.Select((column, i) => column with { Type = ViewBinder.ViewColumnType(column.Type, results[i].Type) })];
        return new ViewDef
        {
            Oid = view.Oid,
            Schema = view.Schema,
            SchemaOid = view.SchemaOid,
            Name = view.Name,
            StoredName = view.StoredName,
            Owner = view.Owner,
            Text = view.Text,
            Options = view.Options,
            Columns = columns,
        };
    }

    /// <summary>What a view reads; null when that is not there any more: then it hinders nobody.</summary>
    public static BoundStatement? TryBind(Binder binder, ViewDef view)
    {
        try
        {
            return binder.Bind(new QueryStatement(SqlParser.ParseQuery(view.Text)));
        }
        catch (DbException e) when (!RunningStatement.IsInterruption(e))
        {
            return null;
        }
    }
}
