using System.IO.Pipelines;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.PgWire;

/// <summary>What a session's notes tell of its prepared statements, and what a resumed session makes of them.</summary>
public sealed class SessionNoteTests : IAsyncLifetime
{
    private readonly Dictionary<string, StatementText> told = [];
    private SqlBench bench = null!;
    private ISqlSession session = null!;
    private SqlClient client = null!;
    private SessionNotes notes = null!;
    private SessionRest? rest;

    public async ValueTask InitializeAsync()
    {
        bench = await SqlBench.OpenAsync();
        client = new SqlClient(session = bench.Session());
        notes = new SessionNotes(session, [1, 2, 3, 4]);
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await bench.DisposeAsync();
    }

    [Theory]
    [InlineData("set timezone = 'Asia/Tokyo'", true)]
    [InlineData("set direct_statements = off", false)]
    public async Task A_statement_is_told_when_the_settings_allow_that_again(string setting, bool preparesFirst)
    {
        await (preparesFirst ? PrepareAsync("s", "select 1") : Task.CompletedTask);
        await client.RunAsync(setting);
        await (preparesFirst ? Task.CompletedTask : PrepareAsync("s", "select 1"));
        Note();
        Assert.False(rest!.MayResume);

        await client.RunAsync("reset all");
        Note();

        Assert.Equal(["s"], told.Keys);
        Assert.True(rest.MayResume);
    }

    [Fact]
    public async Task A_statement_over_the_limit_is_told_when_there_is_room()
    {
        for (int i = 0; i <= 4096; i++)
        {
            await PrepareAsync($"s{i}", "select 1");
        }

        Assert.False(rest!.MayResume);

        session.CloseStatement("s7");
        Note();

        Assert.Contains("s4096", told.Keys);
        Assert.True(rest.MayResume);
    }

    [Fact]
    public async Task A_new_setting_does_not_send_the_texts_again()
    {
        await PrepareAsync("s", $"select '{new string('x', 5000)}'");

        await client.RunAsync("set app.tenant = 'a'");

        Assert.InRange(Note(), 1, 1000);
        Assert.True(told["s"].IsDirect);
    }

    [Theory]
    [InlineData("set search_path = tenant", "(7)")]
    [InlineData("select 1", SqlStates.UndefinedTable)]
    [InlineData("create table t (id text primary key)", SqlStates.FeatureNotSupported)]
    public async Task A_statement_that_a_resumed_session_cannot_plan_waits_for_its_next_use(string before, string outcome)
    {
        await client.RunAsync("create schema tenant; create table tenant.t (id int primary key); insert into tenant.t values (7)");
        await client.RunAsync("begin; set local search_path = tenant");
        await session.ParseAsync("s", "select id from t", [], default);
        await client.RunAsync("commit");
        Note();
        ISqlSession next = bench.Session();
        await using var resumed = new SqlClient(next);

        next.Handover!.Resume(rest!.State, [], told.Select(one => (one.Key, one.Value.Text)));

        await resumed.RunAsync(before);
        Assert.StartsWith(outcome, await Sql.Spread.SpreadTwins.OutcomeAsync(resumed, "execute s"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_statement_with_other_columns_refuses_the_resumption()
    {
        await client.RunAsync("create table t (id int primary key, a int)");
        await PrepareAsync("s", "select a from t");
        await client.RunAsync("alter table t alter a type bigint");
        await using ISqlSession next = bench.Session();

        Assert.Throws<DbException>(() => next.Handover!.Resume(rest!.State, [], told.Select(one => (one.Key, one.Value.Text))));
    }

    private async Task PrepareAsync(string name, string sql)
    {
        await session.ParseAsync(name, sql, [], default);
        await client.RunAsync("select 1");
        Note();
    }

    /// <summary>Returns the length of the note.</summary>
    private int Note()
    {
        using var writer = new FrameWriter(PipeWriter.Create(Stream.Null));
        notes.Write(writer, read: 0);
        rest = SessionNotes.Read(writer.Written.ToArray().AsSpan(HomeMessages.HeadBytes), rest, told);
        return writer.Pending;
    }
}
