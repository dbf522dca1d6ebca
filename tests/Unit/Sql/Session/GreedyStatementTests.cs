using System.Diagnostics;
using Picodata.Core;
using Picodata.Peers;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>
/// Statements whose work a client chooses with a few bytes. Each ends soon by itself or when it is cancelled: what has a bound must not take longer than the cancel may.
/// </summary>
[Collection(nameof(OwnProcess))]
public sealed class GreedyStatementTests : IAsyncLifetime
{
    /// <summary>Until the cancel, and behind it: a second, and what a machine adds that runs other tests beside.</summary>
    private static readonly TimeSpan Before = TimeSpan.FromMilliseconds(50), Behind = TimeSpan.FromSeconds(5);

    private SqlServer server = null!;

    /// <summary>Each with what it is greedy of.</summary>
    private static readonly string[] Statements =
    [
        "select '1e-500000000'::numeric is null",
        "select '[1e-5000000, 1e-5000001]'::jsonb is null",
        "select count(*) from generate_series(1, 1000000000000)",
        "select count(*) from generate_series(1, 1000000000000, 1.5)",
        "select count(*) from generate_series('2000-01-01'::timestamp, '9000-01-01', '1 second')",
        "select count(*) from generate_series(1, 100000) a, generate_series(1, 100000) b",
        "select count(*) from generate_series(1, 100000) a join generate_series(1, 100000) b on a % 7 = b % 7 and a > b + 99999",
        "select count(*) from generate_series(1, 100000) a where exists (select 1 from generate_series(1, 100000) b where b > a + 100000)",
        "with recursive t(i) as (select 1 union all select i + 1 from t) select count(*) from t",
        "select repeat('a', 30) ~ '(a|aa)+$(\\1|b)c'",
        "select repeat('a', 40) ~ '^(a+)+\\1b$'",
        "select repeat('a', 3000000) ~ '(a{200}){200}b'",
        "select repeat('a', 100000) ~ '((a{255}){255}){255}'",
        "select regexp_replace(repeat('ab', 5000000), '(a|b)', '\\1\\1', 'g') is null",
        "select repeat('(', 20000) || 'a' || repeat(')', 20000) ~ 'a', 'a' ~ (repeat('(', 20000) || 'a' || repeat(')', 20000))",
        "select regexp_match(repeat('ab', 3000000), '^(a|b|a.*c)*$')",
        "select repeat('a', 200) || 'b' ~ '^(a*)(a*)(a*)(a*)(a*)\\1\\2\\3\\4\\5ab'",
        "select length(normalize(repeat(chr(769), 500000) || repeat(chr(803), 500000)))",
        "select repeat('a', 1000000) like repeat('%a', 200000) || 'b'",
        "select length(translate(repeat('abcd', 10000000), 'abc', 'bcd'))",
        "select length(reverse(repeat('abcd', 5000000)))",
        "select length(initcap(repeat('ab ', 20000000)))",
        "select length(lpad('', 200000000, 'abc'))",
        "select length(replace(repeat('ab', 20000000), 'a', 'aaaa'))",
        "select array_length(string_to_array(repeat('a,', 5000000), ','), 1)",
        "select array_length(('{' || repeat('1,', 3000000) || '1}')::int[], 1)",
        "select repeat('1 day ', 3000000)::interval",
        "select length(repeat('1', 130000)::numeric::text), repeat('7', 130000)::numeric * repeat('3', 130000)::numeric is null",
        "select gcd(repeat('7', 130000)::numeric, repeat('3', 129999)::numeric) is null",
        "select count(n * n / 7) from (select repeat('7', 60000)::numeric n from generate_series(1, 100000)) x",
        "select exp(5000::numeric) is null, ln(('1' || repeat('0', 100000))::numeric) is null, sqrt(repeat('7', 130000)::numeric) is null",
        "select power(1.0000001::numeric, 2000000000) is null, power(repeat('7', 1000)::numeric, 0.123456789) is null",
        "select log(1.0000000000000000000001::numeric, 9) is null, power(9::numeric, repeat('9', 4)::numeric + 0.5) is null",
        "select count(*) from (select string_agg(g::text, ',' order by -g) from generate_series(1, 3000000) g) x",
        "select count(distinct md5(g::text)) from generate_series(1, 100000000) g",
        "select max(r) from (select max(g::text || 'a') over (order by g rows between 5000 preceding and 5000 following) r from generate_series(1, 100000) g) x",
        "select count(*) from (select g from generate_series(1, 3000000) g order by md5(g::text)) x",
        "select jsonb_agg(g) -> 5 from generate_series(1, 5000000) g",
        "select (repeat('[', 5000) || repeat(']', 5000))::jsonb is null",
        "select count(j -> 'a') from (select jsonb_object_agg(g, repeat('x', 100)) j from generate_series(1, 5000) g) x, generate_series(1, 1000000)",
        "select array_position(array_fill(1, array[4000, 4000]), 2)",
        "select count(a || b) from (select array_fill(1, array[1000000]) a) x, generate_series(1, 100000) b",
        "select to_char(1, repeat('9', 100000)), to_char(now(), repeat('YYYY', 1000000)) is null",
        "select length(format(repeat('%s', 1000000), variadic array_fill(1, array[1000000])))",
        "select count(*) from regexp_matches(repeat('ab', 3000000), 'a', 'g')",
        "select count(*) from regexp_split_to_table(repeat('ab', 3000000), 'a')",
        "select encode(repeat('a', 50000000)::bytea, 'hex') is null, md5(repeat('a', 100000000)) is null",
        "select pg_sleep(1000000)",
        "insert into greedy select g, g, 'x' from generate_series(10000000, 1000000000) g",
        "update greedy set a = a + (select count(*) from generate_series(1, 1000))",
        "delete from greedy where (select count(*) from generate_series(1, 10000) g where g > a + 10000000) = 0",
        "create index greedy_index on greedy (b, a)",
        "alter table greedy add column c text default 'yes'",
        "select count(*) from greedy14",
        "create view greedy15 as select x.a from greedy14 x join greedy14 y on x.a = y.a",
        "explain select count(*) from greedy14",
        "select 1 from greedy" + string.Concat(Enumerable.Range(0, 3000).Select(i => $" left join greedy g{i} on true")),
        "copy (select g, repeat('x', 100) from generate_series(1, 1000000000) g) to stdout",
    ];

    public async ValueTask InitializeAsync()
    {
        server = await SqlServer.StartAsync();
        await server.RunAsync("create table greedy (a int primary key, b int, v text)");
        await server.RunAsync("insert into greedy select g, g % 10, 'x' from generate_series(1, 300000) g");
        await server.RunAsync("create view greedy1 as select a from greedy where a < 10");
        for (int i = 2; i <= 8; i++)
        {
            await server.RunAsync($"create view greedy{i} as select x.a from greedy{i - 1} x join greedy{i - 1} y on x.a = y.a");
        }

        await server.RunAsync("create view greedy14 as select x.a from " + string.Join(" join ", Enumerable.Range(0, 8).Select(i => $"greedy8 x{i} " + (i == 0 ? "" : $"on x{i}.a = x0.a"))).Replace("x0 ", "x ").Replace("x0.", "x."));
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Each_ends_within_a_second()
    {
        var late = new List<string>();
        foreach (string statement in Statements)
        {
            await using SqlClient client = server.Connect();
            Task<string?> running = Task.Run(() => client.TryAsync(statement, SqlStates.QueryCanceled, SqlStates.OutOfMemory, SqlStates.ProgramLimitExceeded, SqlStates.NumericValueOutOfRange, SqlStates.InvalidRegularExpression, SqlStates.StatementTooComplex));

            // A cancel that arrives before the statement has begun is ignored, as in PostgreSQL.
            string state = $"select state from pg_stat_activity where pid = {client.ProcessId}";
            await Poll.UntilAsync(async () => running.IsCompleted || await server.RunAsync(state) == "(active)", pauseMs: 1);
            if (await Task.WhenAny(running, Task.Delay(Before)) != running)
            {
                client.Cancel();
            }

            var watch = Stopwatch.StartNew();
            string outcome;
            try
            {
                outcome = await running.WaitAsync(TimeSpan.FromSeconds(60)) is { } rows ? rows[..Math.Min(rows.Length, 30)] : "refused";
            }
            catch (Exception other) when (other is DbException or TimeoutException)
            {
                outcome = other.Message;
            }

            TestContext.Current.TestOutputHelper?.WriteLine($"{watch.ElapsedMilliseconds,6} ms  {statement}  -> {outcome}");
            if (watch.Elapsed > Behind)
            {
                late.Add($"{watch.ElapsedMilliseconds} ms: {statement} -> {outcome}");
            }
        }

        Assert.True(late.Count == 0, string.Join("; ", late));
    }

    [Fact]
    public async Task One_that_begins_after_its_client_has_gone_ends_too()
    {
        await using SqlClient client = server.Connect();
        client.Abandon();
        Assert.Null(await client.TryAsync("select count(*) from generate_series(1, 10000000)", SqlStates.QueryCanceled));
    }
}
