using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>An index that CREATE INDEX CONCURRENTLY has committed, and whose keys the older rows still lack.</summary>
/// <param name="Creator">The user of that statement.</param>
internal sealed record InvalidIndex(uint SpaceId, uint Id, string Name, CodeOwner Creator)
{
    /// <summary>Finds it in a later catalog; 42704.</summary>
    public (TableDef Table, TableIndex Index) In(CatalogSnapshot catalog) =>
        catalog.FindTableBySpace(SpaceId) is { } table
        && table.Indexes.FirstOrDefault(one => (one.Storage.Id, one.Name) == (Id, Name)) is { } index
            ? (table, index)
            : throw new DbException(SqlStates.UndefinedObject, $"index \"{Name}\" was dropped or renamed during its build");
}
