using System.Runtime.CompilerServices;

namespace Picodata.Sql;

/// <summary>An index with an expression or a predicate, and the catalog that gives them their meaning.</summary>
/// <param name="catalog">It is set when the catalog has been loaded.</param>
internal sealed class ComputedIndex(StrongBox<CatalogSnapshot> catalog, uint space, IndexDefinition definition)
{
    public CatalogSnapshot Catalog => catalog.Value!;

    public TableDef Table => Catalog.FindTableBySpace(space)!;

    public IndexDefinition Definition => definition;

    /// <summary>Belongs to <c>BoundForms</c>.</summary>
    public object? BoundForm { get; set; }
}
