namespace Picodata.Sql;

/// <summary>What higher layers add to a catalog while it is loaded.</summary>
/// <param name="SystemViews">The relations of pg_catalog and information_schema.</param>
/// <param name="RetypeView">Returns a view with the column types that its query has in the catalog.</param>
internal sealed record CatalogAdditions(IReadOnlyList<VirtualTableDef> SystemViews, Func<ViewDef, CatalogSnapshot, ViewDef> RetypeView);
