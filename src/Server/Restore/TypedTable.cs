using static Picodata.Server.CopiedTable;

namespace Picodata.Server;

/// <summary>A table as somebody names it on a command line: as it is called, in quotes as in SQL, with or without its schema and database.</summary>
/// <param name="As">The same for the name that it gets; null: its own.</param>
internal sealed record TypedTable(string Text, string? As)
{
    private const string Schema = "public.", QuotedSchema = "\"public\".";

    /// <summary>What the text can mean, the likeliest first.</summary>
    public IReadOnlyList<string> Meanings { get; } = TableName.Parse(Text) is { } dotted && (dotted.Database, dotted.Schema) is not (null, "public") ? [dotted.ToString(), Text]
        : Unquoted(WithoutSchema(Text)) is { } exact ? [exact, Text]
        : [Text, WithoutSchema(Text), WithoutSchema(Text).ToLowerInvariant(), .. TableName.Parse(Text) is { } plain ? (string[])[plain.Name] : []];

    /// <summary>The table that is meant, of those that are there; null when it is not.</summary>
    public TableWish? Find(IReadOnlyCollection<string> tables) => Meanings.FirstOrDefault(tables.Contains) is not { } name ? null
        : Wish(TableName.Parse(name) is { } dotted && dotted.ToString() == name ? dotted : new TableName(name));

    /// <summary>The new name is in the table's schema and database, unless it says others.</summary>
    private TableWish Wish(TableName source)
    {
        TableName to = As is null ? source
            : TableName.Parse(As) is null ? source with { Name = Unquoted(As) ?? As }
            : WithoutSchema(As) is var rest && rest != As ? source with { Schema = "public", Name = Unquoted(rest) ?? rest }
            : TableName.Parse(As, source.Database)!;
        return new TableWish(source.ToString(), to.ToString()) { From = source, To = to };
    }

    /// <summary>Throws <see cref="ConfigException"/> for a table that was not there at the moment.</summary>
    /// <param name="past">Session where the tables of that moment are.</param>
    public static async Task<IReadOnlyList<TableWish>> FindAsync(PgClient past, IEnumerable<TypedTable> typed, string moment, CancellationToken cancel)
    {
        string[] tables = [.. (await past.QueryAsync("SELECT name FROM _pico_table WHERE id > 1024 ORDER BY name", cancel))[0].Rows.Select(row => row[0]!)];
        var wishes = new List<TableWish>();
        foreach (TypedTable table in typed)
        {
            string name = table.Meanings.FirstOrDefault(tables.Contains) ?? throw new ConfigException(
                $"nothing was restored: there was no table {Quoted(table.Meanings[0])} at {moment}, but {(tables.Length == 0 ? "none at all" : string.Join(", ", tables.Take(50).Select(Quoted)))}");
            wishes.Add(table.Wish(await TableName.OfStoredAsync(past, name, cancel)));
        }

        return wishes.DistinctBy(wish => (wish.From.Database, wish.To.Database)).Count() <= 1 ? wishes
            : throw new ConfigException("nothing was restored: one run takes tables from one database, and puts them into one");
    }

    private static string WithoutSchema(string text) =>
        text.StartsWith(Schema, StringComparison.OrdinalIgnoreCase) ? text[Schema.Length..]
        : text.StartsWith(QuotedSchema, StringComparison.Ordinal) ? text[QuotedSchema.Length..]
        : text;

    private static string? Unquoted(string text) => text.Length > 2 && text[0] == '"' && text[^1] == '"' ? text[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal) : null;
}
