using System.Text.RegularExpressions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// Makes the bodies of functions follow a schema that is restored under another name. Without this, a trigger of the copy would
/// write the tables of the original. A body is text whose names are looked up when it runs, so this goes by its tokens.
/// </summary>
internal sealed partial class BodyNames(Relocation places, RestoreReport report)
{
    private const string Identifier = """(?:"(?:[^"]|"")+"|[\p{L}_][\w$]*)""";

    private readonly Dictionary<string, RestoredObject> renamed = places.Restored
        .Where(one => one.Past.Kind == CatalogKind.Schema && one.Name != one.Past.OwnName).ToDictionary(one => one.Past.OwnName);

    /// <summary>The body with <c>schema.member</c> changed in its code, and in the strings that stand for a relation.</summary>
    public string Body(CatalogObject routine, string body) => renamed.Count == 0 ? body : Token().Replace(body, token =>
    {
        if (!token.Groups["string"].Success)
        {
            return Follow(token);
        }

        string followed = QualifiedName().Replace(token.Value, Follow);
        if (followed != token.Value && !token.Groups["relation"].Success)
        {
            report.Note($"{routine} has the string {token.Value}, which may name an object of the original schema: it is unchanged");
            return token.Value;
        }

        return followed;
    });

    /// <summary>A value of <c>search_path</c>.</summary>
    public string Path(string path) =>
        SessionPath.Split(path) is { } schemas && schemas.Any(renamed.ContainsKey)
            ? string.Join(", ", schemas.Select(schema => CatalogLoader.Quote(renamed.GetValueOrDefault(schema)?.Name ?? schema)))
            : path;

    private static string Plain(string written) =>
        written[0] == '"' ? written[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal) : written.ToLowerInvariant();

    private string Follow(Match token)
    {
        if (token.Groups["schema"] is not { Success: true } written || renamed.GetValueOrDefault(Plain(written.Value)) is not { } schema)
        {
            return token.Value;
        }

        string member = Plain(token.Groups["member"].Value);
        return places.Restored.Any(one => one.Past.Schema?.Oid == schema.Past.Oid && one.Past.OwnName == member)
            ? Identifiers.Quote(schema.Name) + token.Value[written.Length..]
            : token.Value;
    }

    [GeneratedRegex($@"(?<schema>{Identifier})\s*\.\s*(?<member>{Identifier})|{Identifier}")]
    private static partial Regex QualifiedName();

    [GeneratedRegex(
        @"--[^\n]*|/\*.*?\*/|(?<relation>(?:nextval|currval|setval)\s*\(\s*)?(?<string>'(?:[^']|'')*')(?<relation>\s*::\s*regclass)?|"
        + $@"(?<schema>{Identifier})\s*\.\s*(?<member>{Identifier})|{Identifier}",
        RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex Token();
}
