using System.Text.RegularExpressions;
using static Picodata.Server.CopiedTable;

namespace Picodata.Server;

/// <summary>Where a table is.</summary>
/// <param name="Database">Null for the one that the cluster began with.</param>
internal sealed partial record TableName(string Name, string Schema = "public", string? Database = null)
{
    /// <summary>As SQL takes it in a session of its database.</summary>
    public string Sql => $"{Quoted(Schema)}.{Quoted(Name)}";

    /// <summary>A table of a backup's manifest or of <c>_pico_table</c>. A name of public may have dots of its own, so the catalog is asked.</summary>
    /// <param name="session">In the first database of a catalog that has the table.</param>
    public static async Task<TableName> OfStoredAsync(PgClient session, string stored, CancellationToken cancel) =>
        Parse(stored) is { } dotted && await session.ScalarAsync($"SELECT to_regclass({Text(new TableName(stored).Sql)})", cancel) is null ? dotted : new TableName(stored);

    /// <summary><c>schema.table</c> or <c>database.schema.table</c> as SQL reads them; null for other texts.</summary>
    /// <param name="within">The database where the text names none.</param>
    public static TableName? Parse(string text, string? within = null) => Dotted().Match(text).Groups["part"].Captures
        .Select(part => part.Value[0] == '"' ? part.Value[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal) : part.Value.ToLowerInvariant()).ToArray() switch
    {
        [var schema, var name] => new TableName(name, schema, within),
        [var database, var schema, var name] => new TableName(name, schema, database is "picodata" or "postgres" ? null : database),
        _ => null,
    };

    /// <summary>Its name in the files.</summary>
    public override string ToString() => (Database, Schema) is (null, "public") ? Name
        : string.Join('.', new[] { Database, Schema, Name }.OfType<string>().Select(part => Plain().IsMatch(part) ? part : Quoted(part)));

    [GeneratedRegex("""\A(?<part>"(?:[^"]|"")+"|[^".]+)(?:\.(?<part>"(?:[^"]|"")+"|[^".]+))+\z""")]
    private static partial Regex Dotted();

    [GeneratedRegex(@"\A[a-z_][a-z0-9_]*\z")]
    private static partial Regex Plain();
}
