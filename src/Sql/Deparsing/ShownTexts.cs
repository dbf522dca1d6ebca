using System.Diagnostics.CodeAnalysis;

namespace Picodata.Sql.Deparsing;

/// <summary>Adapts the texts of the catalog to a search path.</summary>
internal static class ShownTexts
{
    /// <summary>A stored text, with its names qualified as the catalog's search path requires.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? Shown(this CatalogSnapshot catalog, string? text) =>
        text is null ? null : TextNames.Translate(text, catalog.OfTexts, catalog);
}
