namespace Picodata.Storage;

/// <summary>All spaces at one moment. Immutable.</summary>
/// <param name="pages">Spaces with neighbouring ids. A start makes a change for each index, so a change copies only one page.</param>
internal sealed class Catalog(long version, Dictionary<uint, Space?[]> pages)
{
    private const int PageSpaces = 256;

    private DatabaseSchema? schema;

    public long Version { get; } = version;

    public IEnumerable<Space> Spaces => pages.Values.SelectMany(page => page).OfType<Space>();

    public DatabaseSchema Schema => schema ??= new DatabaseSchema(Version, Spaces.Select(space => space.Def));

    /// <summary>What the rows and indexes of the system spaces take now.</summary>
    public long SystemBytes => pages.Where(page => page.Key <= SystemSpaces.FirstUserSpace / PageSpaces).SelectMany(page => page.Value)
        .Sum(space => space is { Id: < SystemSpaces.FirstUserSpace } ? space.State.RowBytes + space.IndexBytes : 0);

    public Space? Find(uint id) => pages.TryGetValue(id / PageSpaces, out Space?[]? page) ? page[id % PageSpaces] : null;

    /// <summary>The catalog with one space added, replaced or (null) left out.</summary>
    public Catalog With(uint id, Space? space)
    {
        Space?[] page = pages.TryGetValue(id / PageSpaces, out Space?[]? before) ? [.. before] : new Space?[PageSpaces];
        page[id % PageSpaces] = space;
        var next = new Dictionary<uint, Space?[]>(pages) { [id / PageSpaces] = page };
        if (space is null && Array.TrueForAll(page, other => other is null))
        {
            next.Remove(id / PageSpaces);
        }

        return new Catalog(Version + 1, next);
    }
}
