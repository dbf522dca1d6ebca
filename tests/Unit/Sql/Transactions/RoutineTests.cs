using Picodata.Core;
using Xunit;
using static Picodata.Unit.Sql.Transactions.Sessions;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>Statements inside of statements: what each sees, who waits for whom, and what is taken back.</summary>
public sealed class RoutineTests
{
    private const string Bump = """
        create function bump(key int) returns int language plpgsql as $$
        begin update t set v = v + 1 where k = key; return (select v from t where k = key); end $$
        """;

    [Theory]
    [InlineData(1, "read committed")]
    [InlineData(3, "read committed")]
    [InlineData(3, "repeatable read")]
    [InlineData(3, "serializable")]
    public async Task A_scan_goes_on_as_it_began_while_its_calls_rewrite_the_table(int replicasets, string level)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("""
            create function churn(key int) returns int language plpgsql as $$
            begin
              delete from t where k = key + 7;
              insert into t values (key + 5000, 1);
              begin update t set v = -1 where k between key and key + 3; perform 1 / 0; exception when division_by_zero then null; end;
              return key;
            end $$
            """);
        await s.A.RunAsync($"begin isolation level {level}; insert into t select i, 10 from generate_series(10, 300) i");
        Assert.Equal("(300,3360)", await RowAsync(s, "select count(churn(k)), sum(v) from t where v > 0"));
        Assert.Equal("(307,580)", await RowAsync(s, "select count(*), sum(v) from t"));
        await s.A.RunAsync("commit");
        Assert.Equal("(307,580)", await RowAsync(s, "select count(*), sum(v) from t where v > 0"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_statement_inside_waits_for_a_lock_and_goes_on_with_the_newest_row(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync(Bump);
        await s.A.RunAsync("begin; update t set v = 100 where k in (5, 9)");
        Task<string> bumping = await s.BlockAsync(s.B, "select sum(bump(k) - v) from t");
        await s.A.RunAsync("commit");
        Assert.Equal("(69)", await bumping);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_statement_that_runs_again_takes_back_what_its_triggers_wrote(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("""
            create table log (k int primary key);
            create function note() returns trigger language plpgsql as $$ begin insert into log values (new.k); return new; end $$;
            create trigger note before update on t for each row execute function note()
            """);
        if (replicasets > 1)
        {
            await s.Places.SpreadAsync();
        }

        await s.A.RunAsync("begin; select from t where k = 9 for update");
        Task<string> updating = await s.BlockAsync(s.B, "do $$ begin for i in 1..1 loop merge into t using generate_series(1, 9) g on k = g when matched then update set v = 0; end loop; end $$");
        await s.A.RunAsync("commit");
        await updating;
        Assert.Equal("(9)", await s.A.RunAsync("select count(*) from log"));
    }

    [Fact]
    public async Task A_deadlock_and_a_cancel_end_a_wait_inside()
    {
        await using Sessions s = await OpenAsync(1);
        await s.A.RunAsync(Bump);
        await s.A.RunAsync("begin; select bump(1)");
        Task cancelled = await s.BlockAsync(s.B, "do $$ begin perform bump(2), bump(1); exception when others then null; end $$");
        s.B.Cancel();
        Assert.Equal(SqlStates.QueryCanceled, (await Assert.ThrowsAsync<DbException>(() => cancelled)).SqlState);
        Task<string> waiting = await s.BlockAsync(s.B, "select bump(2) + bump(1)");
        await FailsAsync(s.A, "select bump(2)", SqlStates.DeadlockDetected);
        Assert.Equal("(32)", await waiting);
    }

    [Fact]
    public async Task A_stable_function_reads_the_moment_of_its_statement()
    {
        await using Sessions s = await OpenAsync(1);
        await s.A.RunAsync($"{Bump}; create function total() returns bigint stable return (select sum(v) from t)");
        await s.A.RunAsync("begin; update t set v = 0");
        Task<string> reading = await s.BlockAsync(s.B, "select bump(k) + total() from t where k = 1");
        await s.A.RunAsync("commit");
        Assert.Equal("(451)", await reading);
    }

    [Theory]
    [InlineData("read committed", null)]
    [InlineData("repeatable read", SqlStates.SerializationFailure)]
    public async Task No_write_gets_past_a_trigger_that_was_made_meanwhile(string level, string? state)
    {
        await using Sessions s = await OpenAsync(1);
        await s.B.RunAsync($"begin isolation level {level}; select 1");
        await s.A.RunAsync("""
            begin;
            create function refuse() returns trigger language plpgsql as $$ begin raise 'no'; end $$;
            create trigger refuse before insert on t for each row execute function refuse()
            """);
        Task inserting = await s.BlockAsync(s.B, "insert into t values (10, 0)");
        await s.A.RunAsync("commit");
        Assert.Equal(state ?? SqlStates.RaiseException, (await Assert.ThrowsAsync<DbException>(() => inserting)).SqlState);
    }

    private static async Task<string> RowAsync(Sessions s, string query) => await s.A.LinesAsync($"select row(a, b)::text from ({query}) q(a, b)");

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_loop_over_a_cursor_outlasts_the_transactions_of_its_body(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("""
            create procedure copy_even(last int) language plpgsql as $$
            declare c cursor for select i from generate_series(101, 106) i;
            begin
              for r in c loop
                insert into t values (r.i + 1000 * last, 1 / (last - r.i));
                if r.i % 2 = 0 then commit; else rollback; end if;
              end loop;
            end $$
            """);

        await s.A.RunAsync("call copy_even(1)");
        await Assert.ThrowsAsync<DbException>(() => s.A.RunAsync("call copy_even(105)"));

        Assert.Equal("(5,0)", await RowAsync(s, "select count(*), (select count(*) from pg_cursors) from t where k > 1000"));
    }
}
