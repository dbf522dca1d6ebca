using Picodata.Core;

namespace Picodata.Sql;

/// <summary>A table with what <see cref="CatalogLoader"/> needs of it at each load, computed once.</summary>
internal sealed class LoadedTable(TableDef table)
{
    public TableDef Table => table;

    /// <summary>The sequences that the defaults of its columns draw from.</summary>
    public (string Schema, string Name)[] Sequences { get; } =
        [.. table.Columns.Select(SequenceDefaults.SourceOf).OfType<(string, string)>()];

    /// <summary>False when its definition holds objects of its own catalog, or an index has another name than in the files.</summary>
    public bool IsReusable { get; } =
        table.AllIndexes.All(index => index.IsBuilt && index.Computed is null && index.Name == index.Storage.Name)
        && table.Columns.All(column => !DomainType.IsIn(column.DeclaredType));
}
