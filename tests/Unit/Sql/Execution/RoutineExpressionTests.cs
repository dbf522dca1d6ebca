using Picodata.Core;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>PL/pgSQL evaluates expressions without tables by a short path, which must keep every check of the long one.</summary>
public sealed class RoutineExpressionTests
{
    [Theory]
    [InlineData("x smallint := 32766; BEGIN x := x + 1; x := x + 1", SqlStates.NumericValueOutOfRange)]
    [InlineData("x int; y bigint := 2147483648; BEGIN x := y", SqlStates.NumericValueOutOfRange)]
    [InlineData("x int NOT NULL := 1; y int; BEGIN x := y + 1", SqlStates.NullValueNotAllowed)]
    [InlineData("x positive := 1; BEGIN x := x - 1", SqlStates.CheckViolation)]
    [InlineData("x int := 0; BEGIN x := 7 % x", SqlStates.DivisionByZero)]
    public async Task An_integer_is_checked_when_it_is_assigned(string body, string state)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("CREATE DOMAIN positive AS int CHECK (VALUE > 0)");
        Assert.Null(await client.TryAsync($"DO $$ DECLARE {body}; END $$", state));
    }

    [Fact]
    public async Task A_call_that_began_with_plain_arithmetic_can_still_run_statements()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("""
            CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 9);
            CREATE FUNCTION add_row(n int) RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (n) RETURNING id';
            CREATE FUNCTION f(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN
                IF n % 3 = 0 THEN INSERT INTO t VALUES (n + 100); ELSIF n % 4 = 0 THEN n := add_row(n + 200); END IF;
                RETURN n * 2;
            END $$
            """);
        Assert.Equal("(890)", await client.RunAsync("SELECT sum(f(id)) FROM t"));
        Assert.Equal("(103) (106) (109) (204) (208)", await client.RunAsync("SELECT id FROM t WHERE id > 9 ORDER BY id"));
    }

    [Fact]
    public async Task An_expression_follows_the_search_path_within_a_loop()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("""
            CREATE SCHEMA s1; CREATE FUNCTION s1.g() RETURNS int LANGUAGE sql IMMUTABLE RETURN 1;
            CREATE SCHEMA s2; CREATE FUNCTION s2.g() RETURNS int LANGUAGE sql IMMUTABLE RETURN 20;
            CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS $$ DECLARE total int := 0; path text; BEGIN
                FOR i IN 1..2 LOOP path := set_config('search_path', 's' || i, true); total := total + g(); END LOOP;
                RETURN total;
            END $$
            """);
        Assert.Equal("(21)", await client.RunAsync("SELECT f()"));
    }
}
