using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

/// <summary>Finds what COMMENT ON has stored.</summary>
internal static class ObjectComments
{
    /// <inheritdoc cref="ISessionCatalog.Comment"/>
    public static string? Of(CatalogState state, uint classOid, uint objectOid, int column)
    {
        const uint relations = 1259;
        if (classOid is NamespaceRows.SchemaCatalog or NamespaceRows.DatabaseCatalog or ExtensionRows.OfExtensions)
        {
            return NamespaceRows.Comment(state.Catalog, classOid, objectOid);
        }

        Relation? relation = classOid == relations ? state.Catalog.FindRelation(objectOid) : null;
        if (relation is null && UserTypeRows.Comment(state.Catalog, classOid, objectOid, column) is { } ofType)
        {
            return ofType;
        }

        if (relation is not TableDef table)
        {
            return column != 0 ? null
                : relation is SequenceDef sequence ? sequence.Notes.Comment
                : relation is not null ? (relation as ViewDef)?.Options.Comment
                : IndexRows.Comments(state.Catalog)
                    .FirstOrDefault(comment => comment.Class == classOid && comment.Oid == objectOid).Text;
        }

        TableExtras extras = state.ExtrasOf(table.SpaceId);
        return column == 0 ? extras.Comment
            : column <= table.Columns.Count ? extras.ColumnComments.GetValueOrDefault(table.Columns[column - 1].Name)
            : null;
    }
}
