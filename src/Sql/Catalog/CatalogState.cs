using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// All that the engine reads of its own tables, at one moment: names, users, configuration, and what is kept beside the tables. Immutable.
/// </summary>
/// <param name="Catalog">Names for the binder.</param>
/// <param name="Users">Users, roles, privileges.</param>
/// <param name="Config">Values of ALTER SYSTEM.</param>
/// <param name="Extras">What SQL knows of tables, by space.</param>
/// <param name="SchemaVersion">Version of the storage's schema that it was read with.</param>
internal sealed record CatalogState(
    CatalogSnapshot Catalog,
    UserCatalog Users,
    SystemConfiguration Config,
    IReadOnlyDictionary<uint, TableExtras> Extras,
    long SchemaVersion)
{
    private const int MostPaths = 1024;

    /// <summary>By the keys of their paths: sessions with equal paths share one, and so their plans.</summary>
    private readonly ConcurrentDictionary<string, CatalogState> seen = new(StringComparer.Ordinal);

    /// <summary>It shows the commits up to this LSN.</summary>
    public long Lsn { get; init; }

    /// <summary>The rows that <see cref="Extras"/> were read from, to see whether they have changed.</summary>
    public IReadOnlyDictionary<uint, byte[]> ExtraRows { get; init; } = new Dictionary<uint, byte[]>();

    /// <summary>By space. The next load takes the unchanged ones.</summary>
    public IReadOnlyDictionary<uint, LoadedTable> Tables { get; init; } = new Dictionary<uint, LoadedTable>();

    /// <summary>Keys of the rows of <see cref="WidenedColumns"/>.</summary>
    public IReadOnlyList<string> WidenedKeys { get; init; } = [];

    /// <summary>Space of a Picodata system table; 42P01 when it is missing.</summary>
    public uint SystemSpace(SystemTable table) =>
        Catalog.RelationIn(CatalogOids.PgCatalog, table.Name) is TableDef found ? found.SpaceId
        : throw new DbException(SqlStates.UndefinedTable, $"system table {table.Name} is missing");

    /// <summary>The same with names looked up along another path.</summary>
    public CatalogState Along(SearchPath path)
    {
        if (path.Key == Catalog.Path.Key)
        {
            return this;
        }

        if (seen.TryGetValue(path.Key, out CatalogState? known))
        {
            return known;
        }

        CatalogState made = this with { Catalog = Catalog.Along(path) };
        return path.Temporary is null && seen.Count < MostPaths ? seen.GetOrAdd(path.Key, made) : made;
    }

    public TableExtras ExtrasOf(uint spaceId) => Extras.GetValueOrDefault(spaceId) ?? TableExtras.None;
}
