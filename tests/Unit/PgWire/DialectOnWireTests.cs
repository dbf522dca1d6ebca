using Microsoft.Extensions.Logging.Abstractions;
using Picodata.PgWire;
using Picodata.Sql.Types;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.PgWire;

/// <summary>Client encodings, connection options and prepared DO blocks, between a client's bytes and the real engine.</summary>
public sealed class DialectOnWireTests
{
    /// <summary>"Да" in Windows-1251.</summary>
    private static readonly byte[] Yes = [0xC4, 0xE0];

    [Theory]
    [InlineData("'Да'::text")]
    [InlineData("'Да'::name")]
    [InlineData("'Да'::char(2)")]
    [InlineData("array['Да']")]
    [InlineData("'[\"Да\"]'::json")]
    [InlineData("'[\"Да\"]'::jsonb")]
    [InlineData("'Да:1A,7 b'::tsvector")]
    [InlineData("'Да:*B <2> !b'::tsquery")]
    [InlineData("'$.\"Да\"'::jsonpath")]
    public async Task Values_are_converted_both_ways_in_both_formats(string value)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using WireClient client = await ConnectAsync(bench, ("client_encoding", "windows-1251"));
        foreach (byte format in (byte[])[0, 1])
        {
            byte[] row = One('D', await client.AskAsync(Parse($"select {value}").Bind("", "", [], format).Execute("").Sync())).Body;
            Assert.True(row.AsSpan().IndexOf(Yes) > 0, Convert.ToHexString(row));

            // a row and the parameters of Bind have the same form
            Frames back = Parse($"select strpos(coalesce($1, {value})::text, chr(1044) || chr(1072)) > 0").Message('B', [0, 0, 0, 1, 0, format, .. row, 0, 0]);
            Assert.Equal(["t"], One('D', await client.AskAsync(back.Execute("").Sync())).Values);
        }
    }

    [Fact]
    public async Task Names_errors_and_copy_follow_the_setting()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using WireClient client = await ConnectAsync(bench);
        Assert.Equal("client_encoding\0WIN1251", One('S', await client.AskAsync(Query("set names 'win1251'"))).Text);
        Assert.Equal(Yes, One('T', await client.AskAsync(Query("select 1 as \"Да\""))).Body[2..4]);
        Assert.True(One('E', await client.AskAsync(Query("select 'Да'::int"))).Body.AsSpan().IndexOf(Yes) > 0);
        Assert.Equal([.. Yes, 10], One('d', await client.AskAsync(Query("copy (select 'Да') to stdout"))).Body);
        Assert.Equal("Да\n", One('d', await client.AskAsync(Query("copy (select 'Да') to stdout (encoding 'utf8')"))).Text);
        Assert.Equal("22P05", One('E', await client.AskAsync(Query("select chr(233)"))).SqlState);
        await client.AskAsync(Query("reset client_encoding"));
        Assert.Equal(["é"], One('D', await client.AskAsync(Query("select chr(233)"))).Values);
    }

    [Fact]
    public async Task Options_of_the_address_are_settings()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using WireClient client = await ConnectAsync(bench, ("options", "sql_motion_row_max=1,sql_vdbe_opcode_max=50,sql_motion_row_max=7"));
        Assert.Equal(["7"], One('D', await client.AskAsync(Query("show sql_motion_row_max"))).Values);
        Assert.Equal("54000", One('E', await client.AskAsync(Query("select count(*) from generate_series(1, 100)"))).SqlState);
        Frames more = Parse("select count(*) from generate_series(1, 100) option (sql_vdbe_opcode_max = $1)").Bind("", "", ["1000"]);
        Assert.Equal(["100"], One('D', await client.AskAsync(more.Execute("").Sync())).Values);
    }

    [Fact]
    public async Task A_prepared_block_has_typed_parameters_and_columns()
    {
        const string block = """
            do $$ begin
              let had = (select total from purse where id = $2);
              if had >= $1 then return query select had; update purse set total = had - $1 where id = $2; end if;
            end $$
            """;
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using WireClient client = await ConnectAsync(bench);
        await client.AskAsync(Query("create table purse (id text primary key, total bigint); insert into purse values ('a', 100)"));
        Assert.Equal([0, 2, 0, 0, 0, 20, 0, 0, 0, 25], One('t', await client.AskAsync(new Frames().Parse("pay", block).Describe('S', "pay").Sync())).Body);
        Assert.Equal([0, 0, 0, 0, 0, 0, 0, 100], One('D', await PayAsync("30", format: 1)).Body[6..]);
        Assert.Equal("SELECT 0", One('C', await PayAsync("71")).Text);
        await client.AskAsync(Query("alter table purse add column note text"));
        Assert.Equal(["70"], One('D', await PayAsync("70")).Values);
        await client.AskAsync(Query("drop table purse; create table purse (id text primary key, total numeric)"));
        Assert.Equal("0A000", One('E', await PayAsync("1")).SqlState);

        Task<List<ServerMessage>> PayAsync(string sum, short format = 0) => client.AskAsync(new Frames().Bind("", "pay", [sum, "a"], format).Execute("").Sync());
    }

    private static Frames Query(string sql) => new Frames().Message('Q', [.. ClientEncoding.Get("WIN1251").Encode(sql), 0]);

    private static Frames Parse(string sql) => new Frames().Message('P', [0, .. ClientEncoding.Get("WIN1251").Encode(sql), 0, 0, 0]);

    private static ServerMessage One(char type, List<ServerMessage> answer) => Assert.Single(answer, message => message.Type == type);

    private static async Task<WireClient> ConnectAsync(SqlBench bench, params (string, string)[] settings)
    {
        var client = WireClient.Connect(new PgConnectionService(bench.Engine, new PgWireOptions { TrustedUser = "admin" }, TimeProvider.System, NullLogger.Instance));
        await client.AskAsync(new Frames().Startup("admin", settings));
        return client;
    }
}
