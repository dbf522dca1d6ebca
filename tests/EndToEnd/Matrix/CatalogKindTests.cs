using System.Reflection;
using System.Text.RegularExpressions;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Matrix;

/// <summary>The samples of the matrix cover every kind of object that the catalog knows, and the judge of the matrix can fail.</summary>
[Trait("peer", "postgres")]
[Trait("speed", "slow")]
public sealed partial class CatalogKindTests
{
    /// <summary>Enums of the SQL engine that tell the variants of a kind apart.</summary>
    private static readonly string[] KindEnums = ["DistributionKind", "IdentityKind", "PolicyCommand"];

    /// <summary>Only system tables are local. Two prefixes name locks, and only 0.2.0 writes the counter <c>sql:namespaces</c>.</summary>
    private static readonly string[] NotStored = ["DistributionKind.Local", "sql:key:", "sql:ddl:", "sql:namespaces"];

    /// <summary>
    /// A seal forbids the DDL of the samples, so <see cref="IntegrityTests"/> restores a sealed cluster instead. A plugin must run after
    /// a restore, which a dump cannot show: see <see cref="Plugins.PluginClusterTests"/> and <see cref="Plugins.PluginPageTests"/>.
    /// </summary>
    private static readonly string[] RestoredElsewhere = ["sql:seal:", "sql:plugins", "sql:plugin:"];

    [Fact]
    public async Task Every_kind_has_a_sample()
    {
        using var directory = new TempDirectory();
        using var cluster = new MatrixCluster(Shape.Single, directory.Path);
        await cluster.StartAsync();
        await SampleDatabase.CreateAsync(cluster);
        await SampleDatabase.ChangeAsync(cluster);
        await using NpgsqlConnection connection = await cluster.OpenAsync();

        HashSet<string> covered = [.. NotStored, .. RestoredElsewhere];
        foreach ((string kind, string query) in Sample.All.SelectMany(sample => sample.Kinds))
        {
            Assert.Equal((kind, ("t", null)), (kind, await SampleDatabase.AnswerAsync(connection, $"SELECT EXISTS ({query})")));
            covered.Add(kind);
        }

        string[] keys = (await SampleDatabase.AnswerAsync(connection, "SELECT string_agg(key, ' ') FROM _schema")).Answer.Split(' ');
        covered.UnionWith(RowFamilies().Where(family => keys.Any(key => key.StartsWith(family, StringComparison.Ordinal))));
        string[] kinds = [.. ListedKinds(), .. RowFamilies()];
        Assert.True(covered.IsSupersetOf(kinds), $"these kinds have no sample: {string.Join(", ", kinds.Except(covered))}");
        Assert.Empty(covered.Except(kinds));
    }

    [Fact]
    public async Task The_dump_shows_a_lost_row_right_distribution_and_sequence_value()
    {
        using var directory = new TempDirectory();
        using var cluster = new MatrixCluster(Shape.Single, directory.Path);
        await cluster.StartAsync();
        const string Table = "CREATE TABLE t (id int PRIMARY KEY)";
        await cluster.Home.ScalarAsync($"{Table} DISTRIBUTED GLOBALLY; INSERT INTO t VALUES (7); GRANT SELECT ON t TO PUBLIC");
        await cluster.Home.ScalarAsync("CREATE SEQUENCE s; SELECT setval('s', 50)");
        ClusterDump before = await ClusterDump.TakeAsync(cluster.Home);
        await cluster.Home.ScalarAsync($"DROP TABLE t; {Table}; SELECT setval('s', 49)");

        string found = string.Join('\n', before.DifferencesTo(await ClusterDump.TakeAsync(cluster.Home)));
        string[] expected =
            ["missing: row of public.t: 7", "missing: GRANT SELECT", "missing: table|t|", "sequence public.s stands at (49"];
        Assert.All(expected, finding => Assert.Contains(finding, found, StringComparison.Ordinal));
    }

    /// <summary>The catalog's list, by the names of its members, and the members of the enums.</summary>
    private static IEnumerable<string> ListedKinds()
    {
        Type[] types = Assembly.LoadFrom(Path.Combine(Path.GetDirectoryName(InstanceProcess.Program)!, "Picodata.Sql.dll")).GetTypes();
        Type list = types.Single(type => type.Name == "CatalogKind");
        return list.GetProperties(BindingFlags.Public | BindingFlags.Static)
            .Where(property => property.PropertyType == list)
            .Select(property => property.Name)
            .Concat(KindEnums.SelectMany(name => Enum.GetNames(types.Single(type => type.Name == name))
                .Select(member => $"{name}.{member}")));
    }

    /// <summary>The beginnings of the keys under which the SQL engine stores definitions in <c>_schema</c>.</summary>
    private static IEnumerable<string> RowFamilies() =>
        Directory.EnumerateFiles(Path.Combine(InstanceProcess.Root, "src", "Sql"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => RowKey().Matches(File.ReadAllText(file)).Select(match => match.Groups[1].Value))
            .Distinct();

    [GeneratedRegex("\"(sql:[a-z_-]+:?)")]
    private static partial Regex RowKey();
}
