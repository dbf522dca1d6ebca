using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;

namespace Picodata.Sql.SystemViews;

/// <summary>What pg_catalog shows of enums, domains, ranges and composite types.</summary>
internal static class UserTypeRows
{
    private const uint TypeCatalog = 1247, ClassCatalog = 1259, ConstraintCatalog = 2606, NamespaceCatalog = 2615;

    /// <summary>Adds to the sources that are there.</summary>
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_enum"] = Labels;
        Append(rows, "pg_type", scan => scan.Catalog.UserTypes.SelectMany(type => type.WithCompanions)
            .SelectMany(type => (Datum[][])[Type(scan, type), ArrayOver(scan, type)]));
        Append(rows, "pg_class", Classes);
        Append(rows, "pg_attribute", Attributes);
        Append(rows, "pg_constraint", Constraints);
        Append(rows, "pg_depend", Dependencies);
        Append(rows, "pg_description", scan => Comments(scan.Catalog).Where(comment => comment.Text is not null).Select(comment =>
            scan.Row().Set("classoid", comment.Class).Set("objoid", comment.Oid).Set("objsubid", comment.Column).Set("description", comment.Text).Done()));
        UserTypeInformation.AddTo(rows);
    }

    /// <summary>Puts more rows behind those of a relation.</summary>
    public static void Append(Dictionary<string, RowSourceOfSystem> rows, string relation, RowSourceOfSystem more) =>
        rows[relation] = rows.TryGetValue(relation, out RowSourceOfSystem? first) ? scan => first(scan).Concat(more(scan)) : more;

    /// <summary>The comment on a type, an attribute or a domain's constraint; null when there is none.</summary>
    public static string? Comment(CatalogSnapshot catalog, uint classOid, uint oid, int column) =>
        Comments(catalog).FirstOrDefault(comment => (comment.Class, comment.Oid, comment.Column) == (classOid, oid, column)).Text;

    /// <summary>pg_get_constraintdef of a domain's constraint; null for other oids.</summary>
    public static string? ConstraintText(EvaluationContext context, uint oid, bool isPretty)
    {
        if (Checks(context.Catalog()).FirstOrDefault(one => one.Oid == oid) is not { Domain: { } domain, Check: var check })
        {
            return null;
        }

        string text = Shown(context.Catalog(), check.Text)!;
        return Deparser.Check(check with { Text = text }, ExpressionText.TryPrintOfDomain(text, DomainType.BaseOf(domain.Type), context, isPretty));
    }

    /// <summary>The composite type that has this oid in pg_class, or null.</summary>
    public static CompositeType? OfClass(CatalogSnapshot catalog, uint oid) =>
        catalog.Types.Find(oid - 2)?.Definition is CompositeType composite && composite.ClassOid == oid ? composite : null;

    /// <summary>The constraints of all domains.</summary>
    public static IEnumerable<(UserType Domain, uint Oid, CheckDef Check)> Checks(CatalogSnapshot catalog) =>
        catalog.UserTypes.SelectMany(type => type.Row.Checks.Select(one => (type, TypeRow.OidOf(one.Id), one.Check)));

    /// <summary>A kept text as the session must write it.</summary>
    public static string? Shown(CatalogSnapshot catalog, string? text) => text is null ? null : TextNames.Translate(text, catalog.OfTexts, catalog);

    /// <summary>A domain's default as PostgreSQL prints it, where a bare literal has its type; null when it has none.</summary>
    public static string? DefaultOf(SystemScan scan, DomainType domain)
    {
        string? text = Shown(scan.Catalog, domain.Row.DefaultText);
        if (text is ['\'', ..] && Parsing.SqlParser.ParseExpression(text) is Parsing.LiteralExpr)
        {
            text = $"{text}::{TypeModifier.Format(scan.Catalog, DomainType.BaseOf(domain.Type).Oid, -1)}";
        }

        return text is not null && scan.Session.Evaluation is { } evaluation ? ExpressionText.Print(text, null, evaluation) : text;
    }

    /// <summary>attbyval, attalign and attstorage of a type of a user or of its array.</summary>
    public static (bool ByValue, string Align, string Storage) Physical(SqlType type)
    {
        StackGuard.Check();
        return type.Definition switch
        {
            EnumType => (true, "i", "p"),
            DomainType domain => TypeRows.Physical(domain.Over),
            CompositeType => (false, "d", "x"),
            UserRange range => (false, TypeRows.Physical(range.Family.Subtype).Align == "d" ? "d" : "i", "x"),
            _ => (false, TypeRows.Physical(type.Element!).Align == "d" ? "d" : "i", "x"),
        };
    }

    private static IEnumerable<(uint Class, uint Oid, int Column, string? Text)> Comments(CatalogSnapshot catalog) =>
    [
        .. catalog.UserTypes.Select(type => (TypeCatalog, type.Type.Oid, 0, type.Row.Comment)),
        .. Checks(catalog).Select(one => (ConstraintCatalog, one.Oid, 0, one.Check.Comment)),
        .. catalog.UserTypes.OfType<CompositeType>().SelectMany(type => type.Row.Attributes.Select((attribute, i) => (ClassCatalog, type.ClassOid, i + 1, attribute.Comment))),
    ];

    private static RowBuilder Plain(SystemScan scan, UserType defined, SqlType type, (long In, long Out, long Receive, long Send) functions)
    {
        (bool byValue, string align, string storage) = Physical(type);
        return scan.Row()
            .Set("oid", type.Oid)
            .Set("typname", type.Name)
            .Set("typnamespace", defined.Row.SchemaOid)
            .Set("typowner", CatalogOids.Role(defined.Row.Owner))
            .Set("typlen", type.Length)
            .Set("typbyval", byValue)
            .Set("typtype", type.IsArray ? "b" : ((char)defined.Row.Kind).ToString())
            .Set("typcategory", type.Category.ToString())
            .Set("typisdefined", true)
            .Set("typdelim", ",")
            .Set("typarray", type.ArrayOid)
            .Set("typinput", functions.In)
            .Set("typoutput", functions.Out)
            .Set("typreceive", functions.Receive)
            .Set("typsend", functions.Send)
            .Set("typalign", align)
            .Set("typstorage", storage)
            .Set("typcollation", defined.Row.Collation?.Oid ?? SystemScan.CollationOf(DomainType.BaseOf(defined.Type)))
            .Set("typtypmod", -1);
    }

    private static (long In, long Out, long Receive, long Send) FunctionsOf(UserType type) => type switch
    {
        EnumType => (3506, 3507, 3532, 3533),
        RangeType => (3834, 3835, 3836, 3837),
        MultirangeType => (4231, 4232, 4233, 4234),
        _ => (2290, 2291, 2402, 2403),
    };

    private static Datum[] Type(SystemScan scan, UserType type)
    {
        if (type is not DomainType domain)
        {
            return Plain(scan, type, type.Type, FunctionsOf(type)).Set("typrelid", (type as CompositeType)?.ClassOid ?? 0).Done();
        }

        SqlType values = DomainType.BaseOf(domain.Type);
        (long output, long send) = values.IsArray ? (751, 2401)
            : UserType.Of(values) is { } over && FunctionsOf(over) is var functions ? (functions.Out, functions.Send)
            : TypeRows.OutputFunctions(values);
        string? value = DefaultOf(scan, domain);
        return Plain(scan, type, type.Type, (2597, output, 2598, send))
            .Set("typnotnull", domain.Row.IsNotNull)
            .Set("typbasetype", domain.Over.Oid)
            .Set("typtypmod", domain.Row.Modifier)
            .Set("typndims", domain.Over.IsArray ? 1 : 0)
            .Set("typdefaultbin", value)
            .Set("typdefault", value)
            .Done();
    }

    private static Datum[] ArrayOver(SystemScan scan, UserType type) =>
        Plain(scan, type, SqlType.ArrayOf(type.Type), (750, 751, 2400, 2401)).Set("typelem", type.Type.Oid).Set("typsubscript", 6179).Done();

    private static IEnumerable<Datum[]> Labels(SystemScan scan) =>
        from type in scan.Catalog.UserTypes
        from label in type.Row.Labels.OrderBy(label => label.Id)
        select scan.Row().Set("oid", TypeRow.OidOf(label.Id)).Set("enumtypid", type.Type.Oid).Set("enumsortorder", label.SortOrder).Set("enumlabel", label.Text).Done();

    private static IEnumerable<Datum[]> Classes(SystemScan scan) => scan.Catalog.UserTypes.OfType<CompositeType>().Select(type => scan.Row()
        .Set("oid", type.ClassOid)
        .Set("relname", type.Name)
        .Set("relnamespace", type.Row.SchemaOid)
        .Set("reltype", type.Type.Oid)
        .Set("relowner", CatalogOids.Role(type.Row.Owner))
        .Set("reltuples", -1.0)
        .Set("relpersistence", "p")
        .Set("relkind", "c")
        .Set("relnatts", type.Row.Attributes.Count)
        .Set("relispopulated", true)
        .Set("relreplident", "n")
        .Done());

    private static IEnumerable<Datum[]> Attributes(SystemScan scan) =>
        from type in scan.Catalog.UserTypes.OfType<CompositeType>()
        from field in type.Fields
        select RelationRows.Attribute(scan, type.ClassOid, field, field.Ordinal + 1, canHaveDefault: false);

    private static IEnumerable<Datum[]> Constraints(SystemScan scan) => Checks(scan.Catalog).Select(one => scan.Row()
        .Set("oid", one.Oid)
        .Set("conname", one.Check.Name)
        .Set("connamespace", one.Domain.Row.SchemaOid)
        .Set("contype", "c")
        .Set("convalidated", !one.Check.IsNotValid)
        .Set("contypid", one.Domain.Type.Oid)
        .Set("confupdtype", " ")
        .Set("confdeltype", " ")
        .Set("confmatchtype", " ")
        .Set("conislocal", true)
        .Set("conbin", Shown(scan.Catalog, one.Check.Text))
        .Done());

    /// <summary>pg_dump makes types before what uses them by these rows.</summary>
    private static IEnumerable<Datum[]> Dependencies(SystemScan scan)
    {
        foreach (UserType type in scan.Catalog.UserTypes.SelectMany(type => type.WithCompanions))
        {
            yield return Depends(TypeCatalog, type.Type.Oid, 0, type.Row.SchemaOid, "n", NamespaceCatalog);
            yield return Depends(TypeCatalog, type.Type.ArrayOid, 0, type.Type.Oid, "i");
            if (type is DomainType { Over.IsUserDefined: true } domain)
            {
                yield return Depends(TypeCatalog, type.Type.Oid, 0, domain.Over.Oid, "n");
            }
            else if (type is MultirangeType)
            {
                yield return Depends(TypeCatalog, type.Type.Oid, 0, type.Whole.Type.Oid, "i");
            }
            else if (type is CompositeType composite)
            {
                yield return Depends(ClassCatalog, composite.ClassOid, 0, type.Type.Oid, "i");
            }
        }

        foreach ((UserType domain, uint oid, _) in Checks(scan.Catalog))
        {
            yield return Depends(ConstraintCatalog, oid, 0, domain.Type.Oid, "a");
        }

        IEnumerable<(uint Oid, IReadOnlyList<ColumnDef> Columns)> owners =
            scan.Catalog.Relations.Select(relation => (relation.Oid, relation.Columns)).Concat(scan.Catalog.UserTypes.OfType<CompositeType>().Select(type => (type.ClassOid, type.Fields)));
        foreach ((uint oid, IReadOnlyList<ColumnDef> columns) in owners)
        {
            foreach (ColumnDef column in columns.Where(column => column.DeclaredType.IsUserDefined && !column.IsHidden))
            {
                yield return Depends(ClassCatalog, oid, column.Ordinal + 1, column.DeclaredType.Oid, "n");
            }
        }

        Datum[] Depends(uint catalog, uint oid, int column, uint on, string how, uint onCatalog = TypeCatalog) =>
            scan.Row().Set("classid", catalog).Set("objid", oid).Set("objsubid", column).Set("refclassid", onCatalog).Set("refobjid", on).Set("deptype", how).Done();
    }
}
