using Xunit;

namespace Picodata.EndToEnd.Matrix;

/// <summary>Every kind of catalog object, in every shape of cluster, by every way back (docs/internals/restore-matrix.md).</summary>
[Trait("peer", "postgres")]
public sealed class RestoreMatrixTests
{
    /// <summary>Every way once, and every shape at least twice.</summary>
    private static readonly (Shape Shape, Way Way)[] Slice =
    [
        (Shape.Single, Way.HotCopy), (Shape.Single, Way.Table), (Shape.Single, Way.Schema), (Shape.Single, Way.Full),
        (Shape.Spread, Way.PointInTime), (Shape.Spread, Way.RowsLater), (Shape.Spread, Way.LostReplicaset),
        (Shape.Tiers, Way.Incremental), (Shape.Tiers, Way.Database),
    ];

    /// <summary>The cells of the slice or the others. The variable MATRIX narrows them: <c>Spread/Table</c>, <c>/Full</c>.</summary>
    public static IEnumerable<TheoryDataRow<Shape, Way>> Cells(bool ofSlice)
    {
        string[] wanted = (Environment.GetEnvironmentVariable("MATRIX") ?? "").Split(',');
        IEnumerable<TheoryDataRow<Shape, Way>> cells =
            from shape in Enum.GetValues<Shape>()
            from way in Enum.GetValues<Way>()
            where Slice.Contains((shape, way)) == ofSlice
            where wanted.Any(cell => $"{shape}/{way}".Contains(cell, StringComparison.OrdinalIgnoreCase))
            select new TheoryDataRow<Shape, Way>(shape, way);
        return cells.DefaultIfEmpty(new TheoryDataRow<Shape, Way>(default, default) { Skip = "MATRIX names no cell of this test" });
    }

    [Theory]
    [MemberData(nameof(Cells), true)]
    [Trait("speed", "slow")]
    public Task Everything_comes_back_in_the_slice(Shape shape, Way way) => RunAsync(shape, way);

    [Theory]
    [MemberData(nameof(Cells), false)]
    [Trait("speed", "long")]
    public Task Everything_comes_back_in_the_other_cells(Shape shape, Way way) => RunAsync(shape, way);

    private static async Task RunAsync(Shape shape, Way way)
    {
        using var ways = new WaysBack(shape);
        await ways.Source.StartAsync();
        await SampleDatabase.CreateAsync(ways.Source);
        await ways.Source.Home.ScalarAsync("BACKUP");
        await SampleDatabase.ChangeAsync(ways.Source);
        AssertNone("the samples are wrong before the restore", await SampleDatabase.UseAsync(ways.Source, commits: false));
        ClusterDump before = await ClusterDump.TakeAsync(ways.Source.Home);

        MatrixCluster restored = await ways.TakeAsync(way);

        ClusterDump after = await ClusterDump.TakeAsync(restored.Home);
        List<string> failures = await SampleDatabase.UseAsync(restored, commits: true);
        AssertNone("the restored cluster differs", [.. before.DifferencesTo(after), .. failures]);
    }

    private static void AssertNone(string what, List<string> findings) =>
        Assert.True(findings.Count == 0, $"{what}:\n{string.Join('\n', findings)}");
}
