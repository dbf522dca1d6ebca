using System.Security.Cryptography;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>
/// A migration in Picodata's format: a line <c>-- pico.UP</c>, statements, and optionally <c>-- pico.DOWN</c> with more statements.
/// <c>@_plugin_config.NAME</c> stands for a value of the migration context.
/// </summary>
internal sealed partial class MigrationFile
{
    private const string Up = "UP", Down = "DOWN";

    private readonly string name;

    /// <summary>Each line of the file with its part. The part of comments and annotations is null.</summary>
    private readonly List<(string? Part, string Text)> lines = [];

    /// <summary>Throws <see cref="DbException"/> when the file is missing, or its annotations are wrong.</summary>
    public MigrationFile(PluginPackage package, string name)
    {
        this.name = name;
        byte[] bytes = package.Find(name) ?? throw new DbException(
            SqlStates.UndefinedObject, $"file '{name}' not found", hint: "the manifest lists it, so put it into the plugin's folder");
        Hash = Convert.ToHexStringLower(MD5.HashData(bytes));
        string? part = null;
        foreach (string line in TextOf(bytes).ReplaceLineEndings("\n").Split('\n'))
        {
            part = Annotation().Match(line) is { Success: true } found ? NextPart(part, found, line) : part;
            bool isSql = line.TrimStart() is not ("" or ['-', '-', ..]);
            lines.Add((isSql ? part ?? throw NoStart() : null, line));
        }

        if (part is null)
        {
            throw NoStart();
        }
    }

    /// <summary>MD5, as Picodata records it. It detects an edited file; the package's digest protects against forgery.</summary>
    public string Hash { get; }

    /// <summary>The file looks like a migration. Picodata's examples name them <c>.db</c>.</summary>
    public static bool IsOne(PluginPackage package, string path) =>
        Path.GetExtension(path) is ".sql" or ".db" && package.Find(path).AsSpan().IndexOf("pico.UP"u8) >= 0;

    public MigrationScript Apply(JsonObject context) => ScriptOf(Up, context);

    public MigrationScript Revert(JsonObject context) => ScriptOf(Down, context);

    private string TextOf(byte[] bytes)
    {
        try
        {
            return PluginPackage.TextOf(bytes);
        }
        catch (InvalidDataException wrong)
        {
            throw new DbException(SqlStates.CharacterNotInRepertoire, $"{name}: {wrong.Message}");
        }
    }

    private string NextPart(string? part, Match annotation, string line) => (annotation.Groups[1].Value, part) switch
    {
        (not (Up or Down) and var other, _) => throw At(
            lines.Count, $"unsupported annotation `pico.{other}`, expected one of `pico.{Up}`, `pico.{Down}`"),
        (var word, _) when line.Trim() != annotation.Value =>
            throw At(lines.Count, $"unexpected `pico.{word}` annotation, it must be at the start of the line, and alone"),
        (Up, null) => Up,
        (Down, Up) => Down,
        (Down, null) => throw NoStart(),
        (var word, _) => throw At(lines.Count, $"duplicate `pico.{word}` annotation found"),
    };

    /// <summary>Blank lines and comments stay inside of a part, because they may belong to a string.</summary>
    private MigrationScript ScriptOf(string part, JsonObject context)
    {
        (int first, int last) = (lines.FindIndex(line => line.Part == part), lines.FindLastIndex(line => line.Part == part));
        return new MigrationScript(name, part, string.Join('\n', lines.Take(last + 1).Select((line, index) =>
            index < first ? ""
            : line.Part is null ? line.Text
            : Placeholder().Replace(line.Text, found => ValueOf(found.Groups[1].Value, context, index)))));
    }

    private string ValueOf(string key, JsonObject context, int index) =>
        !context.TryGetPropertyValue(key, out JsonNode? value) ? throw At(index, $"no key named {key} found in migration context")
        : value is JsonValue scalar && scalar.TryGetValue(out string? text) ? text
        : throw At(
            index, $"only strings are supported as placeholder targets, {key} is not a string but {value?.ToJsonString() ?? "null"}");

    private DbException NoStart() => new(SqlStates.SyntaxError, $"{name}: no pico.UP annotation found at start of file");

    private DbException At(int index, string message) => new(SqlStates.SyntaxError, $"{name}:{index + 1}: {message}");

    [GeneratedRegex(@"--\s*pico\.(\w+)")]
    private static partial Regex Annotation();

    [GeneratedRegex(@"@_plugin_config\.([A-Za-z0-9_]+)")]
    private static partial Regex Placeholder();
}
