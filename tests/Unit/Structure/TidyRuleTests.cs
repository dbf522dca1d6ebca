using Xunit;

namespace Picodata.Unit.Structure;

/// <summary>The rules of <see cref="TidyTests"/> find what they are meant to find.</summary>
public sealed class TidyRuleTests : IDisposable
{
    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("tidy-");

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public void A_class_is_measured_over_all_its_files()
    {
        string folder = Directory.CreateDirectory(Path.Combine(root.FullName, "src", "Sample")).FullName;
        File.WriteAllText(Path.Combine(folder, "One.cs"), """
            partial class Split(int captured, int copied)
            {
                int first = copied, second;
                static int shared;
                int Computed => captured;
            }
            record Row(int A, int B, int C, int D);
            record Working(int A, int B, int C) { int Sum() => A + B + C; }
            """);
        File.WriteAllText(Path.Combine(folder, "Two.cs"), """
            partial class Split
            {
                int Automatic { get; set; }
            }
            """);

        var sizes = new ClassSizes(new SourceProject(root.FullName, "Sample"));
        Assert.Equal([("Split", 10)], sizes.WithMoreLinesThan(9));
        Assert.Equal([("Split", 4), ("Working", 3)], sizes.WithMoreFieldsThan(2));
        Assert.Empty(sizes.WithMoreFieldsThan(4));
    }

    [Fact]
    public void A_list_of_exceptions_may_only_shrink() => Assert.Equal(
        ["Grown 31: has grown from 30", "New 21: over the limit", "Split: is within the limit or gone; remove its entry"],
        new Allowances(["# a comment", "Same 30", "Shrunk 30", "Grown 30", "Split 30"])
            .Violations([("Same", 30), ("Shrunk", 25), ("Grown", 31), ("New", 21)]));

    [Theory]
    [InlineData(true, "while (!done()) await Task.Delay(1);")]
    [InlineData(true, "while (await CountAsync() == 0) { Assert.False(gone); await Task.Yield(); }")]
    [InlineData(true, "for (var watch = Start(); !done(); await Task.Delay(1)) { Assert.True(watch.Elapsed < limit); }")]
    [InlineData(true, "while (true) { if (done()) { return; } Thread.Sleep(1); }")]
    [InlineData(true, "for (var watch = Start(); await FailsAsync();) { Assert.True(watch.Elapsed < limit); }")]
    [InlineData(true, "SpinWait.SpinUntil(done);")]
    [InlineData(false, "while (!over) { await InsertAsync(); await Task.Delay(1); }")]
    [InlineData(false, "for (; turns > 0; turns--) await Task.Yield();")]
    public void A_polling_loop_is_told_from_a_workload(bool isPolling, string code) => Assert.Equal(isPolling, PollingLoops.In(code).Any());
}
