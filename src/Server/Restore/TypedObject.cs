using Picodata.Backup;
using Picodata.Sql;
using Picodata.Sql.Commands;

namespace Picodata.Server;

/// <summary>A table, a schema or a database as the command line names it: as it is called, or quoted and qualified as in SQL.</summary>
/// <param name="As">The name that it gets; null for its own.</param>
internal sealed record TypedObject(CatalogKind Kind, string Text, string? As)
{
    private const int MostListed = 50;

    /// <summary>The names in the catalog that the text can stand for, the likeliest first.</summary>
    private IEnumerable<string> Meanings => Kind == CatalogKind.Table
        ? new TypedTable(Text, As).Meanings
        : new[] { Text, Text.ToLowerInvariant() }.Select(text => PathOf(text, DatabaseDef.First.Name).ToString());

    /// <summary>The object that is meant; null when it is not among these.</summary>
    public CatalogObject? Find(IEnumerable<CatalogObject> objects) =>
        Meanings.SelectMany(name => objects.Where(one => one.Kind.Word == Kind.Word && one.Name == name)).FirstOrDefault();

    /// <summary>True if a transaction has dropped a table under this name, and has not created it itself.</summary>
    public bool IsDroppedBy(ArchivedChange change) => Kind == CatalogKind.Table
        && Meanings.Any(name => change.Definitions.Contains($"DROP {name}") && !change.Definitions.Contains($"CREATE {name}"));

    /// <summary>Throws <see cref="ConfigException"/> when the catalog has no such object.</summary>
    /// <param name="moment">The point in time of the catalog, for the message.</param>
    public ObjectWish Wish(PastCatalog past, string moment)
    {
        if (Find(past.Objects) is not { } found)
        {
            string[] known = [.. past.Objects.Where(one => one.Kind == Kind).Select(one => one.Name).Order(StringComparer.Ordinal)];
            string others = known.Length == 0 ? "none" : string.Join(", ", known.Take(MostListed));
            throw new ConfigException(
                $"nothing was restored: there was no {Kind} {TableName.Quoted(Text)} at {moment}; available: {others}");
        }

        ObjectPath from = past.PathOf(found)!;
        if (As is null || Kind != CatalogKind.Table)
        {
            return new ObjectWish(from, As is null ? from : PathOf(As, from.Database));
        }

        var source = new TableName(from.Table!, from.Schema!, from.Database == DatabaseDef.First.Name ? null : from.Database);
        TableName to = new TypedTable(Text, As).NewName(source);
        return new ObjectWish(from, new ObjectPath(to.Database ?? DatabaseDef.First.Name, to.Schema, to.Name));
    }

    public override string ToString() => $"{Kind} {Text}";

    private static string DatabaseOf(string name) => name == PgClient.FirstDatabase ? DatabaseDef.First.Name : name;

    /// <summary>Of a schema or a database.</summary>
    /// <param name="within">The database of a schema whose text names none.</param>
    private ObjectPath PathOf(string text, string within) =>
        Kind == CatalogKind.Database ? new ObjectPath(DatabaseOf(TypedTable.Unquoted(text) ?? text))
        : TableName.Parse(text) is { Database: null } dotted ? new ObjectPath(DatabaseOf(dotted.Schema), dotted.Name)
        : new ObjectPath(within, TypedTable.Unquoted(text) ?? text);
}
