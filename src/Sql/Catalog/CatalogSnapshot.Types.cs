using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Types: built in, of users, and of the rows of tables and views.
public sealed partial class CatalogSnapshot
{
    internal UserTypes Types { get; init; } = Sql.UserTypes.None;

    /// <summary>Those of the database.</summary>
    internal IEnumerable<UserType> UserTypes => Types.All.Where(type => Holds(type.Row.SchemaOid));

    /// <summary>Any type by its oid, arrays included; null when there is none.</summary>
    public SqlType? FindType(uint oid) => Types.Find(oid) ?? FindRowType(oid);

    /// <summary>The type of a <see cref="SqlType.StoredName"/>; null when it is gone.</summary>
    public SqlType? FindStoredType(string stored) =>
        Types.ByStoredName.GetValueOrDefault(stored) ?? (stored.StartsWith('#') ? FindRowType(uint.Parse(stored.AsSpan(1), CultureInfo.InvariantCulture)) : null);

    /// <summary>The type of a user, or the row type of a relation, along the path unless a schema is given; null when there is none.</summary>
    internal SqlType? FindUserType(string? schema, string name) => SchemasFor(schema).Select(one => TypeIn(one.Oid, name)).FirstOrDefault(type => type is not null);

    /// <summary>The same in one schema, whoever may use that.</summary>
    internal SqlType? TypeIn(uint schemaOid, string name) =>
        Types.Find(schemaOid, name)?.Type ?? (RelationIn(schemaOid, name) is { } relation and not SequenceDef ? CompositeType.RowTypeOf(relation) : null);

    /// <summary>Whether a type is the one that its bare name leads to.</summary>
    internal bool IsVisible(UserType type) => !TypeNames.IsBuiltIn(type.Name) && IsVisible(type.Row.SchemaOid, schema => TypeIn(schema, type.Name) is not null);

    /// <summary>A type's name as SQL text, without a modifier: with its schema unless it is visible.</summary>
    internal string Written(SqlType type) =>
        UserType.Of(type) is { } defined
            ? (IsVisible(defined) ? Identifiers.Quote(defined.Name) : defined.QualifiedName) + (type.IsArray ? "[]" : "")
        : SchemaOfExtension((type.Element ?? type).Extension) is { } schema && !IsVisible(schema.Oid, _ => false)
            ? $"{Identifiers.Quote(schema.Name)}.{type.DisplayName}"
        : type.ComesLast && FindUserType(null, (type.Element ?? type).Name) is not null ? $"pg_catalog.{type.DisplayName}"
        : type.DisplayName;

    /// <summary>The schema in which this database has created an extension; null when it has not.</summary>
    internal SchemaDef? SchemaOfExtension(string? name) =>
        name is null ? null : Schemas.FirstOrDefault(schema => schema.Extensions.Any(extension => extension.Name == name));

    private SqlType? FindRowType(uint oid)
    {
        foreach (uint candidate in (ReadOnlySpan<uint>)[oid & ~CatalogOids.RowType(0), oid & ~CompositeType.RowArrayOid(0)])
        {
            if (candidate != oid && FindRelation(candidate) is { } relation and not SequenceDef && CompositeType.RowTypeOf(relation) is var type && (type.Oid == oid || type.ArrayOid == oid))
            {
                return type.Oid == oid ? type : SqlType.ArrayOf(type);
            }
        }

        return null;
    }
}
