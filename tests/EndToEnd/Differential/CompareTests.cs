using System.Text.RegularExpressions;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Differential;

/// <summary>Runs the judge of tests/Compare, as <c>dotnet dev.cs compare</c> does.</summary>
[Trait("peer", "postgres")]
public sealed class CompareTests
{
    private static readonly int Million = Soak.Count(1_000_000, brief: 20_000);

    private static readonly string Folder = Path.Combine(InstanceProcess.Root, "tests", "Compare");

    internal static IEnumerable<string> Corpus => Directory.GetFiles(Path.Combine(Folder, "corpus"), "*.sql").Order(StringComparer.Ordinal);

    [Fact]
    public Task The_corpus_is_answered_as_by_PostgreSQL() => AssertEqualAsync(6_000, [.. Corpus]);

    [Fact]
    public Task Functions_operators_and_casts_give_what_PostgreSQL_gives() => AssertEqualAsync(10_000, "--calls", "20");

    [Fact]
    public Task What_PostgreSQL_has_and_the_product_lacks_is_listed() => AssertEqualAsync(0, "--inventory", "check");

    [Fact]
    public Task Generated_statements_give_what_PostgreSQL_gives() => AssertEqualAsync(10_000, "--generate", "10000");

    [Fact]
    [Trait("speed", "long")]
    public Task So_do_a_million() => AssertEqualAsync(Million, "--generate", $"{Million}");

    [Fact]
    public async Task Each_kind_of_difference_is_told()
    {
        using var folder = new TempDirectory();
        await File.WriteAllTextAsync(folder.Sub("s.sql"), """
            select {{1|version()}};
            values (1), (null) order by 1;
            select * from (values (1), (null) order by 1) t;
            select 1::unsigned;
            -- differs: full-join
            select 1;
            -- differs: without-a-reason
            select version();
            """, TestContext.Current.CancellationToken);
        (int exitCode, string output) = await RunAsync(folder.Sub("s.sql"));
        Assert.Equal(["1", "2", "4", "6", "8"], Regex.Matches(output, @"^s\.sql:(\d+)", RegexOptions.Multiline).Select(line => line.Groups[1].Value));
        Assert.Equal(1, exitCode);
    }

    private static async Task AssertEqualAsync(int atLeast, params string[] arguments)
    {
        (int exitCode, string output) = await RunAsync(arguments);
        Assert.True(exitCode == 0, output);
        TestContext.Current.TestOutputHelper?.WriteLine(output);
        Assert.InRange(int.Parse(Regex.Match(output, @"^(\d+) statements:", RegexOptions.Multiline).Groups[1].Value), atLeast, int.MaxValue);
    }

    internal static async Task<(int ExitCode, string Output)> RunAsync(params string[] arguments)
    {
        Peer.Require("initdb");
        string built = Path.GetRelativePath(Path.Combine(InstanceProcess.Root, "tests", "EndToEnd"), AppContext.BaseDirectory);
        (int exitCode, string output, string errors) = await Peer.RunAsync(Path.Combine(Folder, built, "Picodata.Compare"), arguments);
        return (exitCode, output + errors);
    }
}
