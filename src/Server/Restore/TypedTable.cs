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

    /// <summary>The new name is in the table's schema and database, unless it says others.</summary>
    public TableName NewName(TableName source) => As is null ? source
        : TableName.Parse(As) is null ? source with { Name = Unquoted(As) ?? As }
        : WithoutSchema(As) is var rest && rest != As ? source with { Schema = "public", Name = Unquoted(rest) ?? rest }
        : TableName.Parse(As, source.Database)!;

    private static string WithoutSchema(string text) =>
        text.StartsWith(Schema, StringComparison.OrdinalIgnoreCase) ? text[Schema.Length..]
        : text.StartsWith(QuotedSchema, StringComparison.Ordinal) ? text[QuotedSchema.Length..]
        : text;

    public static string? Unquoted(string text) => text.Length > 2 && text[0] == '"' && text[^1] == '"' ? text[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal) : null;
}
