using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>Collects the system rows that a statement writes, and finds the objects that they define.</summary>
internal sealed class WrittenObjects
{
    private readonly HashSet<(uint Space, uint Id)> numbered = [];
    private readonly HashSet<string> keys = [];

    /// <summary>
    /// The schemas of new objects, and the types of written columns. A catalog that is loaded after another transaction has dropped one of
    /// these no longer shows the link.
    /// </summary>
    public HashSet<CatalogPart> Links { get; } = [];

    public bool IsEmpty => numbered.Count + keys.Count == 0;

    /// <param name="rowOrKey">Its first field tells the object.</param>
    public void Note(uint space, ReadOnlyMemory<byte> rowOrKey)
    {
        var reader = new MsgPackReader(rowOrKey.Span);
        reader.ReadArrayHead();
        if (space == SystemSpaces.Schema)
        {
            keys.Add(reader.ReadString());
        }
        else if (!reader.TryReadString(out _))
        {
            numbered.Add((space, reader.ReadUInt32()));
        }
    }

    /// <summary>An index or a trigger counts as its relation.</summary>
    /// <param name="before">The catalog at the statement's beginning.</param>
    /// <param name="after">The catalog with its writes.</param>
    public HashSet<uint> Oids(CatalogState before, CatalogState after)
    {
        HashSet<uint> oids = [.. numbered.Select(row => OidOf(row.Space, row.Id, after))];
        foreach (string key in keys)
        {
            if (CatalogKey.Of(key) is { } known)
            {
                oids.UnionWith([known.SubjectOf(key, before.Catalog), known.SubjectOf(key, after.Catalog)]);
            }
        }

        oids.Remove(0);
        return oids;
    }

    private static uint OidOf(uint space, uint id, CatalogState state) => space switch
    {
        SystemSpaces.Space or SystemSpaces.Index or SystemSpaces.SpaceSequence => CatalogOids.Table(id),
        SystemSpaces.Sequence => CatalogOids.Sequence(id),
        _ when space == state.SystemSpace(PicoSystemTables.Table) || space == state.SystemSpace(PicoSystemTables.Index) =>
            CatalogOids.Table(id),
        _ when space == state.SystemSpace(PicoSystemTables.Routine) => CatalogOids.Routine(id),
        _ => 0,
    };
}
