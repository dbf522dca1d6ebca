using System.Text.RegularExpressions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Writes and recognizes the column default that takes the next value of a sequence.</summary>
internal static partial class SequenceDefaults
{
    /// <summary>The default expression of a column that a sequence fills.</summary>
    public static string NextValueText(string sequence, string schema = "public") =>
        $"nextval('{((schema == "public" ? "" : CatalogLoader.Quote(schema) + ".") + CatalogLoader.Quote(sequence)).Replace("'", "''")}')";

    /// <summary>
    /// The sequence whose next value is the column's default, null for other defaults. PostgreSQL's catalogs and dumps write a cast
    /// into the call.
    /// </summary>
    public static (string Schema, string Name)? SourceOf(ColumnDef column) =>
        column.DefaultText is { } text && NextValueCall().Match(text) is { Success: true } call
        && Identifiers.Split(call.Groups[1].Value.Replace(
            "''", "'", StringComparison.Ordinal)) is var parts ? (parts.Count > 1 ? parts[^2] : "public", parts[^1]) : null;

    /// <summary>True when the column's default is the next value of the sequence.</summary>
    public static bool Fills(SequenceDef sequence, ColumnDef column) => SourceOf(column) == (sequence.Schema, sequence.Name);

    [GeneratedRegex("""^nextval\('((?:(?:"(?:[^"']|""|'')+"|[^"'.\s]+)(?:\.(?!')|(?=')))+)'(?:::regclass)?\)$""", RegexOptions.IgnoreCase)]
    private static partial Regex NextValueCall();
}
