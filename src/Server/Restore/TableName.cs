using System.Text.RegularExpressions;

namespace Picodata.Server;

/// <summary>Where a table is.</summary>
/// <param name="Database">Null for the one that the cluster began with.</param>
internal sealed partial record TableName(string Name, string Schema = "public", string? Database = null)
{
    /// <summary>A name as SQL takes it, whatever is in it.</summary>
    public static string Quoted(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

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
