using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>A user's schema has no built-in function, except those of extensions.</summary>
internal static class BuiltInSchema
{
    /// <summary>
    /// 42883 for a call that names a built-in function in a user's schema. The caller has found no stored function for it.
    /// Stored definitions keep their meaning, because release 0.2.0 accepted such names.
    /// </summary>
    public static void Check(CatalogSnapshot catalog, string? schema, string name, int position = 0)
    {
        if (schema is not null && !catalog.Path.IsOfTexts && !catalog.SchemasFor(schema).Any(one => one.IsSystem)
            && FunctionTable.BuiltIn.Exists(name) && !ExtensionFunctions.HasName(name) && catalog.FindUserType(schema, name) is null)
        {
            throw new DbException(
                SqlStates.UndefinedFunction, $"function {schema}.{name} does not exist",
                hint: $"The built-in function is pg_catalog.{name}.", position: position);
        }
    }
}
