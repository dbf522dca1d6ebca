using System.Text;
using Xunit;

namespace Picodata.Unit.Reference;

/// <summary>A page of docs/reference: a head that people write, a mark, and the rest from the product.</summary>
internal static class GeneratedPage
{
    /// <summary>How the line of the mark begins. Its rest names the source.</summary>
    private const string Mark = "<!-- What follows is written by ";

    /// <summary>Fails when the page has another text behind its mark. With GOLDEN_REWRITE=1 it gets that text.</summary>
    public static void Check(string name, string generated)
    {
        string path = SqlReference.Beside($"../../../docs/reference/{name}");
        string old = File.ReadAllText(path).ReplaceLineEndings("\n");
        string current = old[..(old.IndexOf('\n', old.IndexOf(Mark, StringComparison.Ordinal)) + 1)] + generated;
        if (Environment.GetEnvironmentVariable("GOLDEN_REWRITE") == "1")
        {
            File.WriteAllText(path, current);
            return;
        }

        Assert.Equal(old, current);
    }

    /// <summary>A Markdown table behind an empty line; nothing when there are no rows.</summary>
    /// <param name="head">Names of the columns, with <c>|</c> between them.</param>
    public static string Table(string head, IEnumerable<string[]> rows)
    {
        var body = new StringBuilder();
        foreach (string[] row in rows)
        {
            body.Append($"| {string.Join(" | ", row.Select(cell => cell.Replace("|", "\\|")))} |\n");
        }

        string[] columns = head.Split('|');
        return body.Length == 0 ? "" : $"\n| {string.Join(" | ", columns)} |\n|{string.Concat(columns.Select(_ => "---|"))}\n{body}";
    }

    /// <summary>The words as code, with commas between them. Empty ones are left out.</summary>
    public static string Code(params IEnumerable<string?> words) => string.Join(", ", words.Where(word => !string.IsNullOrEmpty(word)).Select(word => $"`{word}`"));

    /// <summary>A text of <c>--help</c> as Markdown, where angle brackets and stars would be markup.</summary>
    public static string Plain(string? text) => string.Join('`', (text ?? "").Split('`').Select((part, i) => i % 2 == 1 ? part : part.Replace("<", "&lt;").Replace("*", "\\*")));
}
