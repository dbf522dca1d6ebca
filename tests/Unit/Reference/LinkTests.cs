using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.Unit.Reference;

/// <summary>The links of the manual lead somewhere, and every page is at most two links away from its index.</summary>
public sealed partial class LinkTests
{
    private static readonly string Root = SqlReference.Beside("../../..");

    private static IEnumerable<string> Manual => Directory.EnumerateFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories);

    [Fact]
    public void Every_link_leads_to_a_file_and_to_a_heading_in_it()
    {
        IEnumerable<string> broken =
            from page in Manual.Concat(Directory.EnumerateFiles(Root, "*.md"))
            from link in LinksOf(page)
            where !Path.Exists(link.File) || (link.Anchor.Length > 0 && !AnchorsOf(link.File).Contains(link.Anchor))
            select $"{Path.GetRelativePath(Root, page)}: {Path.GetRelativePath(Root, link.File)}#{link.Anchor}";
        Assert.Equal("", string.Join('\n', broken));
    }

    [Fact]
    public void Every_page_is_found_from_the_index()
    {
        string index = Path.Combine(Root, "docs", "README.md");
        string[] near = [index, .. LinksOf(index).Select(link => link.File).Where(File.Exists)];
        Assert.Empty(Manual.Except(near).Except(near.SelectMany(LinksOf).Select(link => link.File)));
    }

    private static IEnumerable<(string File, string Anchor)> LinksOf(string page) =>
        from Match link in Link().Matches(Code().Replace(File.ReadAllText(page), ""))
        let target = link.Groups[1].Value
        where !target.Contains("://", StringComparison.Ordinal)
        select (target.Length == 0 ? page : Path.GetFullPath(target, Path.GetDirectoryName(page)!), link.Groups[2].Value);

    /// <summary>As GitHub makes them. A heading that is repeated gets a number, which is left out here.</summary>
    private static IEnumerable<string> AnchorsOf(string page) => File.ReadLines(page).Where(line => line.StartsWith('#'))
        .Select(line => Punctuation().Replace(line.TrimStart('#', ' ').ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"\]\(([^)#\s]*)#?([^)\s]*)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"```.*?```|`[^`\n]*`", RegexOptions.Singleline)]
    private static partial Regex Code();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Punctuation();
}
