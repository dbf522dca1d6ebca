using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Names with schemas. Texts that are kept in the catalog mean the same under every search path.
public sealed partial class Binder
{
    /// <summary>Oid of the table that CREATE TABLE AS is filling: it hides no other from the query.</summary>
    private uint newTable;

    /// <summary>Until the result is disposed, names are those of <see cref="CatalogSnapshot.OfTexts"/>.</summary>
    private KeptText InKeptText()
    {
        var outer = new KeptText(this, catalog);
        catalog = catalog.OfTexts;
        return outer;
    }

    /// <summary>For reading a literal: names in it (regclass) are looked up as those around it.</summary>
    private TypeContext LiteralContext(SqlType type) => LiteralContext(type, catalog, context);

    /// <inheritdoc cref="LiteralContext(SqlType)"/>
    internal static TypeContext LiteralContext(SqlType type, CatalogSnapshot catalog, Functions.EvaluationContext context) =>
        catalog.Path.IsOfTexts && (type.Element ?? type).IsObjectReference && type != SqlType.RegRole && context.Types.Names is not null
            ? new TypeContext { Names = new CatalogNames(catalog) }
            : context.Types;

    /// <summary>The relation, or 42P01. A fragment has no session, and says the database of its tables when that is not the first.</summary>
    private Relation RelationNamed(ObjectName name, int position)
    {
        if (IsFragment)
        {
            catalog = catalog.OfTextsIn(name.Parts.Count > 2 ? catalog.Namespaces.FindDatabase(name.Parts[0])?.Oid ?? 0 : DatabaseDef.FirstOid);
        }

        catalog.CheckDatabase(name);
        Relation relation = catalog.GetRelation(name.Schema, name.Name, position);
        return Reached(name, relation.Oid != newTable || name.Schema is not null ? relation
            : catalog.Path.Searched.Select(schema => catalog.RelationIn(schema.Oid, name.Name)).FirstOrDefault(other => other is not null && other != relation) ?? relation);
    }

    /// <summary>The range that a qualifier means; a schema before its name tells tables of one name apart. Null when there is none.</summary>
    /// <param name="length">How many of the parts are the qualifier.</param>
    private BoundRange? FindRange(Scope start, IReadOnlyList<string> parts, int length)
    {
        string alias = parts[length - 1];
        for (Scope? scope = start; length > 1 && scope is not null; scope = scope.Parent)
        {
            if (scope.Ranges.Find(range => range.Alias == alias && range.SchemaOid == catalog.FindSchema(parts[length - 2])?.Oid) is { } found)
            {
                return found;
            }
        }

        return FindRange(start, alias);
    }

    private readonly struct KeptText(Binder binder, CatalogSnapshot outer) : IDisposable
    {
        public void Dispose() => binder.catalog = outer;
    }
}
