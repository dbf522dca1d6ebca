using System.Text;
using System.Text.RegularExpressions;
using Picodata.Sql;
using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Structure;

/// <summary>The tables of keys, kinds and features are complete, and the sources do not repeat them.</summary>
public sealed partial class KindTableTests
{
    [Fact]
    public void Each_key_of_the_schema_space_is_spelled_once()
    {
        string[] expected =
        [
            .. CatalogKey.All.Select(key => $"CatalogKey.cs {key.Prefix}"),
            .. KeyFamily.All.Where(family => Key().IsMatch($"\"{family.Text}\"")).Select(family => $"KeyFamily.cs {family.Text}"),
        ];
        Assert.Equal(expected.Order(StringComparer.Ordinal), InSources(Key()).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Only_the_table_of_features_spells_versions() =>
        Assert.Equal(["ClusterFeature.cs"], InSources(VersionLiteral()).Select(found => found.Split(' ')[0]).Distinct());

    [Fact]
    public void Every_key_belongs_to_a_kind_and_hides_no_other()
    {
        Assert.Empty(CatalogKey.All.Except(CatalogKind.All.SelectMany(kind => kind.Keys)).Except(CatalogKey.OfNoKind));
        Assert.All(CatalogKey.All, key => Assert.Same(key, CatalogKey.Of(key.Prefix)));
        Assert.All(CatalogKey.All, key => Assert.Same(KeyFamily.Catalog, KeyFamily.Of(Encoding.UTF8.GetBytes(key.Prefix))));
        Assert.All(KeyFamily.All, family => Assert.Same(family, KeyFamily.Of(Encoding.UTF8.GetBytes(family.Text))));
        Assert.True(CatalogKey.IsUnknown("sql:of-a-later-version:1"));
    }

    [Fact]
    public void Every_kind_but_a_part_has_rights()
    {
        Assert.All(CatalogKind.All, kind => Assert.Equal(kind.Scope == KindScope.Part, kind.Access is null));
        Assert.All(
            CatalogKind.All.Where(kind => kind.Access is not null),
            kind => Assert.NotNull(AccessRules.Find(AccessCommand.Drop, kind.Access!.Value)));
    }

    /// <summary>The home and the other replicasets must agree on this while they run different versions.</summary>
    [Theory]
    [InlineData("sql:table:600", true)]
    [InlineData("max_id", true)]
    [InlineData("pico:news", true)]
    [InlineData("oncebootstrap", true)]
    [InlineData("pico:shards:600", false)]
    [InlineData("pico:xact_rows:41:0", false)]
    [InlineData("pico:of-a-later-version", false)]
    [InlineData("cluster", false)]
    [InlineData("replicaset_uuid", false)]
    [InlineData("version", false)]
    public void The_same_rows_are_global_as_in_released_versions(string key, bool isGlobal) =>
        Assert.Equal(isGlobal, KeyFamily.Of(Encoding.UTF8.GetBytes(key)).IsGlobal);

    /// <summary>For each match outside of comments: the name of the file and the first group.</summary>
    private static IEnumerable<string> InSources(Regex pattern) =>
        from file in Directory.EnumerateFiles(Path.Combine(TidyTests.Root, "src"), "*.cs", SearchOption.AllDirectories)
        where !file.Contains("/obj/", StringComparison.Ordinal)
        from line in File.ReadLines(file)
        where !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
        from match in pattern.Matches(line)
        select $"{Path.GetFileName(file)} {match.Groups[1].Value}";

    [GeneratedRegex("\"((?:sql|pico):[a-z_:-]*|max_id(?=\"))")]
    private static partial Regex Key();

    [GeneratedRegex(@"(new Version\(\d|\bVersion \w+ (?:\{ get; \} )?= new\(\d)")]
    private static partial Regex VersionLiteral();
}
