using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Names of types in a catalog: built-in ones first, then those of users, then the row types of tables and views.
public static partial class TypeNames
{
    /// <summary>The type of the values that a name stands for, never a domain, with its modifier (-1 when none); 42704 for unknown names.</summary>
    public static (SqlType Type, int Modifier) Resolve(TypeName name, CatalogSnapshot catalog)
    {
        (SqlType declared, int modifier) = Declared(name, catalog);
        return (DomainType.BaseOf(declared), modifier);
    }

    /// <summary>
    /// As <see cref="Resolve(TypeName, CatalogSnapshot)"/>, but a domain is itself. This is what a definition keeps, by <see cref="SqlType.StoredName"/>;
    /// <see cref="CatalogSnapshot.FindStoredType"/> finds it again.
    /// </summary>
    public static (SqlType Type, int Modifier) Declared(TypeName name, CatalogSnapshot catalog)
    {
        if (FindUserType(name.Name, catalog) is not { } type)
        {
            return Resolve(name);
        }

        return name.Modifiers.Count > 0
            ? throw new DbException(SqlStates.SyntaxError, $"type modifier is not allowed for type \"{name.Name}\"", position: name.Position)
            : (name.ArrayDimensions > 0 ? SqlType.ArrayOf(type) : type, (UserType.Of(type) as DomainType)?.Modifier ?? -1);
    }

    /// <summary>True for the names of built-in types, Picodata's among them. Without a schema they mean no type of a user.</summary>
    internal static bool IsBuiltIn(string name) => ByName.GetValueOrDefault(name) is { ComesLast: false };

    /// <summary>The type of a user, the row type of a relation, or the array (<c>_name</c>) of either; null when the name means none.</summary>
    internal static SqlType? FindUserType(ObjectName name, CatalogSnapshot catalog)
    {
        if (name.Schema is null or "pg_catalog" && IsBuiltIn(name.Name))
        {
            return null;
        }

        return catalog.FindUserType(name.Schema, name.Name)
            ?? (name.Name.StartsWith('_') && catalog.FindUserType(name.Schema, name.Name[1..]) is { } element ? SqlType.ArrayOf(element) : null);
    }

    /// <summary>A name that means just this type of a user or its array, whatever the search path is.</summary>
    internal static TypeName Written(SqlType type, UserType defined) => new(new ObjectName([defined.Schema, defined.Name]), [], type.IsArray ? 1 : 0);
}
