using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Deparsing;

/// <summary>
/// The queries of views and the SQL-standard bodies of functions, printed for the session that asks.
/// What was printed is bound again. Where that fails or gives other columns, or <see cref="QueryText"/> has no form for a part, the text is given as it is kept.
/// </summary>
internal static class Definitions
{
    /// <summary>With a blank in front and a semicolon behind, as pg_get_viewdef has it.</summary>
    /// <param name="context">Null where there is no session: the text is as it is kept.</param>
    /// <param name="width">As for <see cref="TextLayout"/>.</param>
    public static string OfView(CatalogSnapshot catalog, ViewDef view, EvaluationContext? context, bool isPretty = false, int width = 0) =>
        ((context is null ? null : ExpressionText.Try(() => Print(view, context, new TextLayout(isPretty, hasLines: true, width))))
            ?? " " + catalog.Shown(view.Text).Trim().TrimEnd(';')) + ";";

    /// <summary>
    /// <c>RETURN ...</c> or <c>BEGIN ATOMIC ... END</c>. Its names are looked up along the reader's path, as in a call by the reader; failing that,
    /// in the function's schema and in public, since pg_dump has an empty path.
    /// </summary>
    public static string OfBody(StoredFunction function, EvaluationContext context)
    {
        CatalogSnapshot catalog = context.Feature<ISessionCatalog>().Catalog;
        return function.Settings.Any(setting => setting.Name == "search_path") ? function.Body
            : ExpressionText.Try(() => Print(function, catalog, context))
                ?? ExpressionText.Try(() => Print(function, NearFunction(function, catalog), context))
                ?? function.Body;
    }

    /// <summary>The catalog with a search path of the function's schema and public.</summary>
    public static CatalogSnapshot NearFunction(StoredFunction function, CatalogSnapshot catalog)
    {
        SchemaDef?[] own = [catalog.FindSchema(function.SchemaOid), catalog.FindSchema("public")];
        return catalog.Along(new SearchPath(catalog.Path.Database, [.. own.OfType<SchemaDef>()]));
    }

    private static string? Print(ViewDef view, EvaluationContext context, TextLayout layout)
    {
        CatalogSnapshot catalog = context.Feature<ISessionCatalog>().Catalog;
        var notes = new BindingNotes();
        Query query = SqlParser.ParseQuery(view.Text);
        BoundStatement kept = new Binder(catalog.OfTexts, FunctionTable.BuiltIn, context, null, new BindOptions { Notes = notes }).Bind(new QueryStatement(query));
        if (kept.ResultColumns!.Count != view.Columns.Count)
        {
            return null;
        }

        string text = layout.Finish(new QueryText(catalog.OfTexts, notes, context, layout) { ViewText = view.Text }.OfView(query, view));
        return HaveSameColumns(kept, new Binder(Unrestricted(catalog), FunctionTable.BuiltIn, context).Bind(new QueryStatement(SqlParser.ParseQuery(text)))) ? text : null;
    }

    private static string? Print(StoredFunction function, CatalogSnapshot catalog, EvaluationContext context)
    {
        var called = CalledFunction.Of(function, catalog, type => type);
        bool isBlock = new Lexer(function.Body).Next() is var first && !function.Body.AsSpan(first.Start).StartsWith("return", StringComparison.OrdinalIgnoreCase);
        var layout = new TextLayout(isPretty: false, hasLines: isBlock) { Indent = 1 };
        var statements = new List<(BoundStatement Bound, string Text)>();
        foreach (RoutineSql sql in function.Parsed.Statements)
        {
            var notes = new BindingNotes();
            BoundStatement bound = SqlBodies.Bind(catalog, context, called, sql, notes).Statement;
            if (bound.Accesses.Any(access => access is { Writes: true, Relation: ViewDef }))
            {
                return null;
            }

            statements.Add((bound, layout.Finish(new QueryText(catalog, notes, context, layout) { Function = function }.OfBody(sql.Statement, bound))));
        }

        string text = isBlock ? $"BEGIN ATOMIC\n{string.Concat(statements.Select(statement => statement.Text + ";\n"))}END" : statements[0].Text;
        CatalogSnapshot reader = Unrestricted(context.Feature<ISessionCatalog>().Catalog);
        IEnumerable<BoundStatement> again = RoutineBody.Of(function with { Body = text }).Statements.Select(sql => SqlBodies.Bind(reader, context, called, sql).Statement);
        return statements.Zip(again).All(pair => HaveSameColumns(pair.First.Bound, pair.Second)) ? text : null;
    }

    /// <summary>The reader may see the definition of what is in a schema that it may not use.</summary>
    private static CatalogSnapshot Unrestricted(CatalogSnapshot catalog) =>
        catalog.Along(new SearchPath(catalog.Path.Database, catalog.Path.Named, catalog.Path.Temporary, fallback: catalog.Path.Fallback));

    /// <summary>Some functions give varchar here where PostgreSQL casts their argument and gives text.</summary>
    private static bool HaveSameColumns(BoundStatement kept, BoundStatement printed)
    {
        return (kept.ResultColumns ?? []).Select(Widest).SequenceEqual((printed.ResultColumns ?? []).Select(Widest));

        static SqlType Widest(ResultColumn column) => column.Type == SqlType.Varchar || column.Type == SqlType.NameType ? SqlType.Text : NarrowIntegers.Wide(column.Type);
    }
}
