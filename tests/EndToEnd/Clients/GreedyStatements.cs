namespace Picodata.EndToEnd;

/// <summary>
/// Random statements that take much stack, memory or time: nested values, PL/pgSQL, triggers, settings, large writes, plans and cursors.
/// </summary>
internal static class GreedyStatements
{
    /// <summary>What the statements use. It runs once for each client, in a schema of its own.</summary>
    public const string Setup = """
        create table plain (id bigint primary key, s text);
        create table looping (id bigint primary key);
        create function again() returns trigger language plpgsql as $$
        begin insert into looping values (new.id * 2), (new.id * 2 + 1); return new; end $$;
        create trigger again after insert on looping for each row when (new.id < 1e15) execute function again();
        create function hold(depth int, size int) returns bigint language plpgsql as $$
        declare x text := repeat('x', size) || depth;
        begin return case when depth = 0 then 0 else hold(depth - 1, size) + length(x) end; end $$;
        """;

    private static readonly string[] Wrappings =
        ["row(r)", "row(r, r)", "row(array[r])", "row(r, repeat('x', 100000))", "row(to_jsonb(r))", "row(r::text, r)"];

    private static readonly string[] Uses =
        ["r = r", "r::text", "to_json(r)", "to_jsonb(r)", "count(distinct x) from (values (r), (r)) v(x)"];

    private static readonly string[] Keepings = ["prepare %I as", "declare %I cursor for"];

    private static readonly string[] Copies = ["upper(x)", "x || 'y'", "substr(x, 2)", "repeat('y', 400000)"];

    private static readonly (string Open, string Close)[] Nestings =
    [
        ("select (", ")"), ("select * from (", ") s"), ("select 1 where exists (", ")"), ("with w as (", ") select * from w"),
        ("(", ") union all select 1"), ("(", ") order by 1 limit 5"), ("select coalesce((", "), 1)"),
    ];

    public static string Next(Random random)
    {
        // every order of magnitude is as likely as the others
        int UpTo(int most) => (int)Math.Pow(most, random.NextDouble());
        T Any<T>(T[] choices) => choices[random.Next(choices.Length)];
        static string Nest(int depth, string open, string middle, string close) =>
            string.Concat([.. Enumerable.Repeat(open, depth), middle, .. Enumerable.Repeat(close, depth)]);

        (string open, string close) = Any(Nestings);
        return random.Next(16) switch
        {
            0 or 1 => $"do $$ declare r record; begin r := row(1); for i in 1..{UpTo(100_000)} loop r := {Any(Wrappings)}; end loop; "
                + $"perform {Any(Uses)}; end $$",
            2 or 3 => Nest(UpTo(20_000), open, "select 1", close),
            4 => $"select hold({UpTo(5000)}, {UpTo(50_000_000)})",
            5 => $"insert into looping values ({UpTo(int.MaxValue)})",
            6 => $"select count(set_config('app.v' || g, repeat('x', {UpTo(10_000_000)}) || g, true)) from generate_series(1, "
                + $"{UpTo(1000)}) g",
            7 => $"select count(pg_try_advisory_xact_lock(g)) from generate_series(1, {UpTo(10_000_000)}) g",
            8 => $"insert into plain select g, repeat('x', {UpTo(100_000)}) from generate_series(1, {UpTo(10_000_000)}) g",
            9 => $"select '{Nest(UpTo(100_000), "[", "1", "]")}'::jsonb @? '{Nest(UpTo(100_000), "(", "$.**", ")")}'",
            10 => $"select 'a' ~ '{Nest(UpTo(100_000), "(", "a*", ")*")}', '{Nest(UpTo(100_000), "!(", "a", ")")}'::tsquery",
            11 => $"do $$ {Nest(UpTo(20_000), "begin ", "loop perform 1; end loop;", " exception when others then null; end;")} $$",
            12 => $"do $$ begin for i in 1..{UpTo(10_000)} loop execute format($k${Any(Keepings)} select repeat('x', {UpTo(10_000_000)})"
                + $"$k$, 'k{random.Next()}_' || i); end loop; end $$",
            13 => $"select num_nulls(array[{Nest(UpTo(1000), $"{Any(Copies)}, ", "x", "")}]) "
                + $"from (select repeat('x', {UpTo(10_000_000)}) || random() as x offset 0) s",
            14 => $"do $$ begin {Nest(UpTo(1000), $"perform repeat('x', {UpTo(10_000_000)}); ", "", "")} end $$",
            _ => $"do $$ declare a text[] := '{{}}'; begin loop a := a || repeat('x', {UpTo(1_000_000)}); end loop; end $$",
        };
    }
}
