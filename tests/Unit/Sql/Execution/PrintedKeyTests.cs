using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>0.2.0 accepts keys that print a value whose text can change. A query must not trust such a stored text.</summary>
public sealed class PrintedKeyTests
{
    [Theory]
    [InlineData("; create index on t (({0}))")]
    [InlineData("; create index on t (n) where {0} = '{1}'")]
    [InlineData("; create extension if not exists pg_trgm; create index on t using gin (({0}) gin_trgm_ops)")]
    [InlineData(" partition by list (({0})); create table a partition of t for values in ('{1}'); create table b partition of t default")]
    public async Task A_query_finds_the_row_by_its_present_text(string shape)
    {
        (string Key, string Change, string Text)[] cases =
        [
            ("s || r", "set timezone = 'Asia/Tokyo'", "x[\"2026-01-02 05:00:00+09\",)"),
            ("s || e", "alter type mood rename value 'glad' to 'happy'", "xhappy"),
        ];

        // A partition key cannot use an enum.
        foreach ((string key, string change, string text) in shape.Contains("partition") ? cases[..1] : cases)
        {
            await using SqlServer server = await SqlServer.StartAsync();
            await using SqlClient client = server.Connect();
            await client.RunAsync("create type mood as enum ('sad', 'glad')");
            await client.RunAsync("create table t (n int, s text, r tstzrange, e mood)" + string.Format(shape, key, text));
            await client.RunAsync("insert into t select g, g, 'empty', 'sad' from generate_series(2, 500) g");
            await client.RunAsync("insert into t values (1, 'x', '[2026-01-01 20:00Z,)', 'glad')");
            await client.RunAsync(change);
            Assert.Equal("(1)", await client.RunAsync($"select n from t where {key} = '{text}' and {key} like '%{text}' and n = 1"));
        }
    }
}
