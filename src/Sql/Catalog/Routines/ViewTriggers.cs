using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Triggers belong to tables. For its triggers, and for the writes that they take over, a view is a table without rows of its own.</summary>
internal static class ViewTriggers
{
    /// <summary>The view with its columns and triggers. It has no space and no index, and no catalog lists it.</summary>
    public static TableDef TableOf(CatalogSnapshot catalog, ViewDef view) => new()
    {
        Oid = view.Oid,
        Schema = view.Schema,
        SchemaOid = view.SchemaOid,
        Name = view.Name,
        StoredName = view.StoredName,
        Owner = view.Owner,
        Columns = view.Columns,
        Triggers = catalog.StoredRoutines.TriggersOf(view.Oid),
        View = view,
        SpaceId = 0,
        Space = null!,
        Indexes = [],
    };

    /// <summary>Those of the database that have triggers.</summary>
    public static IEnumerable<TableDef> Tables(CatalogSnapshot catalog) =>
        catalog.Relations.OfType<ViewDef>().Where(view => catalog.StoredRoutines.TriggersOf(view.Oid).Length > 0).OrderBy(view => view.Oid).Select(view => TableOf(catalog, view));

    /// <summary>Whether a relation has an INSTEAD OF trigger for one of these events.</summary>
    public static bool HasInstead(CatalogSnapshot catalog, Relation relation, TriggerKind events) =>
        Array.Exists(catalog.StoredRoutines.TriggersOf(relation.Oid), trigger => trigger.Kind.HasFlag(TriggerKind.Instead) && (trigger.Kind & events) != 0);
}
