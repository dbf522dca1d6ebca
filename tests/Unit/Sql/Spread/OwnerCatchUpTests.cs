using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>An owner that gets an image of the home's definitions, instead of each change, keeps the rows of its tables.</summary>
public sealed class OwnerCatchUpTests
{
    [Theory]
    [InlineData("alter table t rename to x; alter table p rename to t; alter table x rename to p", "(100,1200)")]
    [InlineData("alter table t rename to x; alter table p rename to t; alter view v rename to p", "(100,7)")]
    [InlineData("alter index i rename to x; alter index j rename to i; alter index x rename to j", "(1200,100)")]
    public async Task Names_may_have_changed_places(string change, string counts)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create index i on t (a); create index j on t (v); create view v as select generate_series(1, 7)");
        await twins.CompareAsync();
        twins.Places.CopiesByLog = false;

        await twins.RunAsync(change);

        Assert.Equal(counts, await twins.RunAsync("select (select count(*) from t), (select count(*) from p)"));
    }

    /// <summary>The home has gone back to a state before its first TRUNCATE, so it will log the next one as the first again.</summary>
    [Fact]
    public async Task A_truncate_that_the_home_has_lost_does_not_hide_the_next_one()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        twins.Places.CopiesByLog = false;
        using DatabaseImage before = twins.Places.Bench.Database.OpenGlobalImage();
        Database owner = twins.Places.Owners["owner1"];
        await twins.RunAsync("truncate t; commit; select count(*) from p");
        Assert.Equal(1, owner.Statistics(SystemSpaces.Truncate).Rows);

        SpreadPlaces.ApplyImage(before, owner.ContinueGlobalCopy());

        Assert.Equal(0, owner.Statistics(SystemSpaces.Truncate).Rows);
    }
}
