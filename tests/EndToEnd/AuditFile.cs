using System.Text.Json;
using Picodata.Peers;

namespace Picodata.EndToEnd;

/// <summary>Reads the audit log of a running process.</summary>
internal sealed class AuditFile(string path)
{
    public string Path => path;

    /// <summary>One field of all complete events with this title.</summary>
    public IReadOnlyList<string> Of(string title, string field) =>
    [
        .. (File.Exists(path) ? File.ReadAllText(path) : "").Split('\n')[..^1]
            .Select(line => JsonSerializer.Deserialize<JsonElement>(line))
            .Where(line => line.GetProperty("title").GetString() == title)
            .Select(line => line.TryGetProperty(field, out JsonElement value) ? value.ToString() : ""),
    ];

    /// <summary>Waits for an event whose field contains the text.</summary>
    public Task UntilAsync(string title, string field, string text) => Poll.UntilAsync(
        () => Of(title, field).Any(value => value.Contains(text, StringComparison.Ordinal)), $"{title} with {text}", pauseMs: 20,
        detail: () => File.Exists(path) ? File.ReadAllText(path) : "");
}
