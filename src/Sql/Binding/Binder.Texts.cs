using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Texts that are kept in the catalog mean the same under every search path.
public sealed partial class Binder
{
    /// <summary>Until the result is disposed, names are those of <see cref="CatalogSnapshot.OfTexts"/>.</summary>
    private KeptText InKeptText()
    {
        var outer = new KeptText(this, catalog);
        catalog = catalog.OfTexts;
        return outer;
    }

    /// <summary>For reading a literal: names in it (regclass) are looked up as those around it.</summary>
    private TypeContext LiteralContext(Core.SqlType type) =>
        catalog.Path.IsOfTexts && (type.Element ?? type).IsObjectReference && context.Types.Names is not null ? new TypeContext { Names = new CatalogNames(catalog) } : context.Types;

    private readonly struct KeptText(Binder binder, CatalogSnapshot outer) : IDisposable
    {
        public void Dispose() => binder.catalog = outer;
    }
}
