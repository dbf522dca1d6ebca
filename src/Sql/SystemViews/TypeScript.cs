using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary><c>pico_type_script('accounts')</c>: the types of users that a table's definition needs, each with the statement that makes it, in an order in which they can be made.</summary>
internal static class TypeScript
{
    public static void Register() => AddSet("pico_type_script", [SqlType.RegClass], [("name", SqlType.Text), ("statement", SqlType.Text)], static (arguments, context) =>
    {
        CatalogSnapshot catalog = context.Catalog().OfTexts;
        var needed = new List<UserType>();
        if (catalog.FindRelation((uint)arguments[0].AsInt) is TableDef table)
        {
            IEnumerable<string?> texts = table.Columns.Select(column => column.DefaultText ?? column.GeneratedText).Concat(table.Checks.Select(check => check.Text))
                .Concat(table.AllIndexes.SelectMany(index => index.Definition.Texts));
            Collect(catalog, SystemScan.ColumnsOf(table).Select(column => column.DeclaredType), texts, [], needed);
        }

        return needed.Select(type => new[] { Datum.Text(type.QualifiedName), Datum.Text(Statement(catalog, type)) });
    });

    /// <summary>The COLLATE clause of a column or a domain, after a space. Empty for the default.</summary>
    public static string Collate(Types.Collation? collation) => collation is null ? "" : $" COLLATE {Identifiers.Quote(collation.Name)}";

    private static void Collect(CatalogSnapshot catalog, IEnumerable<SqlType> types, IEnumerable<string?> texts, HashSet<UserType> seen, List<UserType> needed)
    {
        IEnumerable<SqlType?> named = texts.OfType<string>().SelectMany(TextNames.In).Where(name => name.Kind == NameKind.Type).Select(name => catalog.FindUserType(name.Schema, name.Name));
        foreach (UserType type in types.Concat(named.OfType<SqlType>()).Select(one => UserType.Of(one)?.Whole)
            .OfType<UserType>().Where(seen.Add))
        {
            StackGuard.Check();
            Collect(catalog, type.Parts, type.Row.Checks.Select(one => one.Check.Text).Append(type.Row.DefaultText), seen, needed);
            needed.Add(type);
        }
    }

    /// <summary>Checks that are NOT VALID are left out, as those of the table are: its rows may break them.</summary>
    private static string Statement(CatalogSnapshot catalog, UserType type) => type switch
    {
        CompositeType composite =>
            $"CREATE TYPE {type.QualifiedName} AS ({string.Join(", ", composite.Fields.Select(field => $"{Identifiers.Quote(field.Name)} {TypeModifier.Format(catalog, field.DeclaredType.Oid, field.TypeModifier)}"))})",
        DomainType { Row: var row } domain =>
            $"CREATE DOMAIN {type.QualifiedName} AS {TypeModifier.Format(catalog, domain.Over.Oid, row.Modifier)}{Collate(row.Collation)}"
            + $"{(row.DefaultText is null ? "" : $" DEFAULT ({row.DefaultText})")}{(row.IsNotNull ? " NOT NULL" : "")}"
            + string.Concat(row.Checks.Where(one => !one.Check.IsNotValid).Select(one => $" CONSTRAINT {Identifiers.Quote(one.Check.Name)} CHECK ({one.Check.Text})")),
        RangeType range => $"CREATE TYPE {type.QualifiedName} AS RANGE (SUBTYPE = {catalog.Written(range.Family.Subtype)}, "
            + $"MULTIRANGE_TYPE_NAME = {range.Multirange.QualifiedName})",
        _ => $"CREATE TYPE {type.QualifiedName} AS ENUM ({string.Join(", ", type.Row.Labels.Select(label => QuotingFunctions.Literal(label.Text)))})",
    };
}
