using static Picodata.Server.CopiedTable;

namespace Picodata.Server;

/// <summary>A table as somebody names it on a command line: as it is called, in quotes as in SQL, with or without its schema.</summary>
/// <param name="As">The same for the name that it gets; null: its own.</param>
internal sealed record TypedTable(string Text, string? As)
{
    private const string Schema = "public.", QuotedSchema = "\"public\".";

    /// <summary>What the text can mean, the likeliest first.</summary>
    public IReadOnlyList<string> Meanings { get; } = [.. Unquoted(WithoutSchema(Text)) is { } exact ? (string[])[exact, Text] : (string[])[Text, WithoutSchema(Text), WithoutSchema(Text).ToLowerInvariant()]];

    /// <summary>The table that is meant, of those that are there; null when it is not.</summary>
    public TableWish? Find(IReadOnlyCollection<string> tables) => Meanings.FirstOrDefault(tables.Contains) is not { } name ? null
        : new TableWish(name, As is null ? name : Unquoted(WithoutSchema(As)) ?? WithoutSchema(As));

    /// <summary>Throws <see cref="ConfigException"/> for a table that was not there at the moment.</summary>
    /// <param name="past">Session where the tables of that moment are.</param>
    public static async Task<IReadOnlyList<TableWish>> FindAsync(PgClient past, IEnumerable<TypedTable> typed, string moment, CancellationToken cancel)
    {
        string[] tables = [.. (await past.QueryAsync("SELECT name FROM _pico_table WHERE id > 1024 ORDER BY name", cancel))[0].Rows.Select(row => row[0]!)];
        return [.. typed.Select(table => table.Find(tables) ?? throw new ConfigException($"nothing was restored: there was no table {Quoted(table.Meanings[0])} at {moment}, but {(tables.Length == 0 ? "none at all" : string.Join(", ", tables.Take(50).Select(Quoted)))}"))];
    }

    private static string WithoutSchema(string text) =>
        text.StartsWith(Schema, StringComparison.OrdinalIgnoreCase) ? text[Schema.Length..]
        : text.StartsWith(QuotedSchema, StringComparison.Ordinal) ? text[QuotedSchema.Length..]
        : text;

    private static string? Unquoted(string text) => text.Length > 2 && text[0] == '"' && text[^1] == '"' ? text[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal) : null;
}
