using System.Runtime.CompilerServices;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// The parsed and bound forms of the catalog's texts. They are stored with their objects, so they last as long as the catalog does.
/// The catalog is a lower layer, and holds them as untyped objects.
/// </summary>
internal static class BoundForms
{
    private static readonly ConditionalWeakTable<StoredFunction, RoutineBody> Bodies = [];

    extension(TableIndex index)
    {
        /// <summary>Null unless the index has an expression or a predicate.</summary>
        public Lazy<IndexExpressions>? Expressions =>
            index.Computed is { } computed ? (Lazy<IndexExpressions>)(computed.BoundForm ??= Defer(computed)) : null;
    }

    extension(TableDef table)
    {
        /// <summary>The columns' defaults as they were bound in a catalog; null until then. A table may outlive its catalog.</summary>
        public BoundExpression[]? DefaultsIn(CatalogSnapshot catalog) =>
            table.BoundForm is BoundDefaults kept && kept.CatalogVersion == catalog.Version ? kept.Values : null;

        public void KeepDefaults(CatalogSnapshot catalog, BoundExpression[] values) =>
            table.BoundForm = new BoundDefaults(catalog.Version, values);
    }

    extension(StoredFunction function)
    {
        /// <summary>The body, parsed when it is first needed; 42601.</summary>
        public RoutineBody Parsed => Bodies.GetValue(function, RoutineBody.Of);
    }

    extension(FunctionDef definition)
    {
        /// <summary>Null for a built-in function.</summary>
        public CalledFunction? Stored => (CalledFunction?)definition.StoredCall;
    }

    private static Lazy<IndexExpressions> Defer(ComputedIndex index) =>
        new(
            () => ExclusionKeys.InTree(index.Definition, IndexExpressions.Bind(index.Catalog, index.Table, index.Definition)),
            LazyThreadSafetyMode.PublicationOnly);

    private sealed record BoundDefaults(long CatalogVersion, BoundExpression[] Values);
}
