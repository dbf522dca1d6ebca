namespace Picodata.Sql.Commands;

/// <summary>
/// Finds the materialized views that were dropped with the objects of a restore. <see cref="ObjectPlan"/> finds the other dependents
/// at the end, but these have rows, so they must be known when the tables are staged.
/// </summary>
internal static class LostMaterializedViews
{
    public static CatalogObject[] Find(RestoreRoots roots, CatalogSnapshot present)
    {
        CatalogObject[] others =
        [
            .. roots.Past.Objects.Where(one => one.Kind.Scope == KindScope.Whole && one.Schema?.Database == roots.Database.Oid
                && one.Definition is not TableDef { Materialized: null } && !roots.Has(one.Oid) && !Exists(one, roots.Database, present)),
        ];
        if (!others.Any(IsMaterialized))
        {
            return [];
        }

        var places = new Relocation(roots.Past, roots.Database, followsTables: false);
        (uint Oid, uint[] Needs)[] missing = [.. others.Select(one => (one.Oid, places.Needs(one).ToArray()))];
        HashSet<uint> returning = [.. roots.All.Where(root => root.Wish.From == root.Wish.To).Select(root => root.Object.Oid)];
        for (int known = 0; known < returning.Count;)
        {
            known = returning.Count;
            returning.UnionWith([.. missing.Where(one => returning.Overlaps(one.Needs)).Select(one => one.Oid)]);
        }

        return [.. others.Where(one => IsMaterialized(one) && returning.Contains(one.Oid))];
    }

    private static bool IsMaterialized(CatalogObject one) => one.Definition is TableDef;

    /// <summary>A relation of the same name stands for the past one. Types and functions only pass the dependency on.</summary>
    private static bool Exists(CatalogObject one, DatabaseDef database, CatalogSnapshot present) =>
        one.Definition is Relation && present.Namespaces.FindDatabase(database.Name) is { } now
        && present.OfTextsIn(now.Oid).FindSchema(one.Schema!.Name) is { } schema && present.HasRelation(schema.Oid, one.OwnName);
}
