using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>The places compute functions of timestamptz, in the time zone of the session.</summary>
public sealed class TimeZoneFragmentTests
{
    /// <summary>The rows span the changes of the clocks in spring.</summary>
    private const string Tables = """
        create table e (id int primary key, at timestamptz, local timestamp, day date);
        insert into e select i, '2024-03-01 00:00Z'::timestamptz + i * interval '97 min', '2024-03-01'::timestamp + i * interval '99 min',
            date '2024-03-01' + i / 15 from generate_series(1, 600) i
        """;

    private static readonly string[] Zones =
    [
        "'UTC'", "'America/New_York'", "'CET'", "'EST'", "'MSK'", "-7", "5.5", "'UTC+3'", "interval '-03:30' hour to minute",
        "'AAA3BBB,M3.2.0/2,M11.1.0'", "'Australia/Lord_Howe'", "'GMT'",
    ];

    [Theory]
    [InlineData("date_trunc('day', at)", "date_trunc")]
    [InlineData("extract(hour from at)", "extract")]
    [InlineData("date_part('timezone', at)", "date_part")]
    [InlineData("to_char(at, 'MM-DD TZ OF')", "to_char")]
    [InlineData("at::date", "CAST(")]
    [InlineData("local::timestamptz > at", "CAST(")]
    [InlineData("(at + interval '1 day') - at", " + $")]
    [InlineData("at < day", " < ")]
    public async Task Groups_are_those_of_one_replicaset_in_each_zone(string value, string written)
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync($"prepare q as select {value}, count(*), sum(id) from e group by 1 order by 1");
        var answers = new HashSet<string>();

        foreach (string zone in Zones)
        {
            Assert.Equal("", await twins.RunAsync($"set time zone {zone}"));
            answers.Add(await twins.RunAsync("execute q", zone));
        }

        Assert.True(answers.Count > 2 && answers.All(answer => answer.StartsWith('(')));
        string fragment = await FragmentOfAsync(twins, $"select {value}, count(*) from e group by 1");
        Assert.Contains(written, fragment, StringComparison.Ordinal);
        Assert.Contains("GROUP BY", fragment, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Places_that_exchange_rows_use_the_zone_too()
    {
        await using SpreadPlaces one = await SpreadPlaces.OpenAsync(1), places = await SpreadPlaces.OpenAsync(3, leastExchanged: 0);
        await using SqlClient here = new(one.Bench.Session()), spread = new(places.Bench.Session());
        await here.RunAsync($"{Tables}; set time zone 'Asia/Tokyo'");
        await spread.RunAsync($"{Tables}; set time zone 'Asia/Tokyo'");
        await places.SpreadAsync();
        const string Join = "select count(*), sum(a.id * b.id) from e a join e b on a.at::date = b.day";

        Assert.Equal(await here.RunAsync(Join), await spread.RunAsync(Join));
        Assert.Contains("->  Send ", await spread.LinesAsync($"explain (analyze, costs off) {Join}"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_place_that_lacks_the_zone_says_what_to_do()
    {
        var types = new TypeContext { TimeZone = SessionTimeZone.Find("Asia/Tokyo") };
        string sent = FragmentSettings.Attach("select 1", types, usesTimeZone: true).Replace("Tokyo", "Edo", StringComparison.Ordinal);

        DbException error = Assert.Throws<DbException>(() => FragmentSettings.Of(sent));

        Assert.Contains("\"Asia/Edo\" is not known to an instance", error.Message, StringComparison.Ordinal);
        Assert.Contains("tzdata", error.Hint, StringComparison.Ordinal);
    }

    /// <summary>These depend on more than the zone.</summary>
    [Theory]
    [InlineData("age(at) > interval '1 day'")]
    [InlineData("at::text like '%01%'")]
    [InlineData("at || 'x' like '%01%'")]
    public async Task Other_stable_functions_stay_at_the_coordinator(string condition)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.DoesNotContain("WHERE", await FragmentOfAsync(twins, $"select id from e where {condition}"), StringComparison.Ordinal);
    }

    /// <summary>Release 0.2.0 would take UTC, lacks sha224, and does not check the range of the sum.</summary>
    [Theory]
    [InlineData("at::date")]
    [InlineData("sha224(id::text::bytea)")]
    [InlineData("id::int4 + 1::int4")]
    public async Task A_member_of_an_older_version_gets_no_function(string value)
    {
        await using SpreadTwins mixed = await OpenAsync("0.2.0"), upgraded = await OpenAsync();
        string sql = $"select {value}, count(*) from e group by 1";

        Assert.DoesNotContain("GROUP BY", await FragmentOfAsync(mixed, sql), StringComparison.Ordinal);
        Assert.Contains("GROUP BY", await FragmentOfAsync(upgraded, sql), StringComparison.Ordinal);
    }

    private static async Task<string> FragmentOfAsync(SpreadTwins twins, string sql) =>
        (await twins.Spread.LinesAsync($"explain (costs off) {sql}")).Split('\n')
            .Single(line => line.Contains("At each place", StringComparison.Ordinal));

    private static async Task<SpreadTwins> OpenAsync(string? version = null)
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync(version);
        Assert.Equal("", await twins.RunAsync(Tables));
        await twins.SpreadAsync();
        return twins;
    }
}
