using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;

namespace Picodata.Sql.SystemViews;

/// <summary>
/// Rows of pg_depend for what the texts of views, defaults and checks name. pg_dump orders its statements by them.
/// As in PostgreSQL, a view depends on others through its rule in pg_rewrite.
/// </summary>
internal static class TextDependencies
{
    private const uint Types = 1247, Functions = 1255, Classes = 1259, Defaults = 2604, Constraints = 2606, Rules = 2618;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        // a rule has the oid of its view
        rows["pg_rewrite"] = scan => scan.Catalog.StoredQueries.Select(view => scan.Row()
            .Set("oid", view.Oid)
            .Set("rulename", "_RETURN")
            .Set("ev_class", view.Oid)
            .Set("ev_type", "1")
            .Set("ev_enabled", "O")
            .Set("is_instead", true)
            .Set("ev_qual", "<>")
            .Set("ev_action", ViewTrees.Of(scan, view))
            .Done());
        UserTypeRows.Append(rows, "pg_depend", scan =>
            OfViews(scan).Concat(OfTables(scan)).Concat(OfDomains(scan)).Concat(OfRowTypes(scan)).Concat(OfParameters(scan)));
    }

    /// <summary>Who names the type of a relation's rows comes after that relation.</summary>
    private static IEnumerable<Datum[]> OfRowTypes(SystemScan scan) =>
        scan.Tables().Select(table => table.Oid).Concat(scan.Views().Select(view => view.Oid)).SelectMany(oid => new[]
        {
            Row(scan, Types, CatalogOids.RowType(oid), Classes, oid, "i").Done(),
            Row(scan, Types, CompositeType.RowArrayOid(oid), Types, CatalogOids.RowType(oid), "i").Done(),
        });

    private static IEnumerable<Datum[]> OfParameters(SystemScan scan) =>
        from function in scan.Catalog.StoredFunctions
        from text in function.Parameters.Select(parameter => parameter.Default).OfType<string>()
        from row in Named(scan, Functions, function.Oid, text)
        select row;

    private static IEnumerable<Datum[]> OfViews(SystemScan scan) =>
        scan.Catalog.StoredQueries.SelectMany(view => Named(scan, Rules, view.Oid, view.Text).Concat(GroupingKeys(scan, view))
            .Prepend(Row(scan, Rules, view.Oid, Classes, view.Oid, "i").Done()));

    /// <summary>A dump must create a view that groups by a primary key after that key.</summary>
    private static IEnumerable<Datum[]> GroupingKeys(SystemScan scan, ViewDef view)
    {
        if (scan.Session.Evaluation is not { } evaluation || !view.Text.Contains("group", StringComparison.OrdinalIgnoreCase))
        {
            return [];
        }

        var binder = new Binder(scan.Catalog.OfTexts, FunctionTable.BuiltIn, evaluation);
        return ViewQueries.TryBind(binder, view) is null ? []
            : binder.Uses.GroupingKeys.Select(key => CatalogOids.IndexConstraint(key.Oid)).Distinct()
                .Select(key => Row(scan, Rules, view.Oid, Constraints, key, "n").Done());
    }

    private static IEnumerable<Datum[]> OfTables(SystemScan scan)
    {
        var rows = new List<Datum[]>();
        foreach (TableDef table in scan.Tables())
        {
            foreach (ColumnDef column in SystemScan.ColumnsOf(table))
            {
                if (SystemScan.DefaultOf(column) is { } text)
                {
                    int number = SystemScan.NumberOf(table, column);
                    uint oid = CatalogOids.Default(table.Oid, number);
                    rows.Add(Row(scan, Defaults, oid, Classes, table.Oid, column.GeneratedText is null ? "a" : "i").Set("refobjsubid", number).Done());
                    rows.AddRange(Named(scan, Defaults, oid, text));
                }
            }

            rows.AddRange(table.Checks.SelectMany((check, i) => Named(scan, Constraints, CatalogOids.CheckConstraint(table.Oid, i), check.Text)));
        }

        return rows;
    }

    private static IEnumerable<Datum[]> OfDomains(SystemScan scan) =>
        UserTypeRows.Checks(scan.Catalog).SelectMany(one => Named(scan, Constraints, one.Oid, one.Check.Text))
            .Concat(scan.Catalog.UserTypes.Where(type => type.Row.DefaultText is not null).SelectMany(type => Named(scan, Types, type.Type.Oid, type.Row.DefaultText!)));

    /// <summary>A row for each other object of a user that the text names. A function's name counts for all of its overloads.</summary>
    private static IEnumerable<Datum[]> Named(SystemScan scan, uint catalog, uint oid, string text) =>
        TextNames.In(text).Distinct().SelectMany(name => Meant(scan.Catalog.OfTexts, name)).Distinct()
            .Where(needed => needed != (catalog, oid)).Select(needed => Row(scan, catalog, oid, needed.Catalog, needed.Oid, "n").Done());

    private static IEnumerable<(uint Catalog, uint Oid)> Meant(CatalogSnapshot texts, TextName name) => (TextNames.Resolve(texts, name), name.Kind) switch
    {
        (null or { IsSystem: true }, _) => [],
        ({ } schema, NameKind.Function) => texts.StoredFunctions.Where(function => function.SchemaOid == schema.Oid && function.Name == name.Name).Select(function => (Functions, function.Oid)),
        ({ } schema, NameKind.Operator) =>
            texts.StoredRoutines.Named(name.Kind, schema.Oid, name.Name).Select(one => (NotationRows.Operators, one.Oid)),
        ({ } schema, NameKind.Type) => texts.TypeIn(schema.Oid, name.Name) is { } type ? [(Types, type.Oid)] : [],
        ({ } schema, _) => texts.RelationIn(schema.Oid, name.Name) is { } relation ? [(Classes, relation.Oid)] : [],
    };

    private static RowBuilder Row(SystemScan scan, uint catalog, uint oid, uint neededCatalog, uint needed, string kind) =>
        scan.Row().Set("classid", catalog).Set("objid", oid).Set("refclassid", neededCatalog).Set("refobjid", needed).Set("deptype", kind);
}
