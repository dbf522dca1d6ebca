namespace Picodata.Sql.Commands;

/// <summary>
/// Chooses the name that an object has in the files, where all schemas share one set of names. <c>public."app.orders"</c> and
/// <c>app.orders</c> would have the same one, so the later object gets a suffix.
/// </summary>
internal static class StoredNames
{
    /// <param name="oid">Of the relation, index or procedure; it makes the suffix.</param>
    public static string Choose(CatalogSnapshot catalog, SchemaDef schema, string name, uint oid)
    {
        string wanted = catalog.Namespaces.StoredName(schema, name), stored = wanted;
        if (!wanted.Contains('.') || catalog.FindRelation(oid)?.StoredName == wanted)
        {
            return wanted;
        }

        SchemaDef? bare = catalog.Namespaces.FindSchema(DatabaseDef.FirstOid, "public");
        bool isTaken = schema.Oid == bare?.Oid ? IsOfOtherSchema(catalog, schema, wanted) : IsIn(catalog, bare, wanted);
        while (isTaken)
        {
            stored += $"#{oid}";
            isTaken = IsIn(catalog, bare, stored);
        }

        return stored;
    }

    private static bool IsIn(CatalogSnapshot catalog, SchemaDef? schema, string name) =>
        schema is not null && (catalog.HasRelation(schema.Oid, name) || catalog.RoutineIn(schema.Oid, name) is not null);

    private static bool IsOfOtherSchema(CatalogSnapshot catalog, SchemaDef own, string stored)
    {
        IEnumerable<(SchemaDef Schema, string Name)> names =
        [
            .. catalog.AllRelations.Select(relation => (catalog.SchemaOf(relation), relation.Name)),
            .. catalog.AllRelations.OfType<TableDef>().SelectMany(
                table => table.Indexes, (table, index) => (catalog.SchemaOf(table), index.Name)),
            .. catalog.AllRoutines.Select(routine => (routine.Schema, routine.Name)),
        ];
        return names.Any(other => other.Schema.Oid != own.Oid && catalog.Namespaces.StoredName(other.Schema, other.Name) == stored);
    }
}
