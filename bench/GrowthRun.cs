using System.Diagnostics;
using Npgsql;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// Ten times the work for each of sixty operations: how many times the server's processor time. More than twelve is a cost that grows faster than the work, by which one client can take the server from the others.
/// </summary>
internal sealed class GrowthRun(string root)
{
    private const double Most = 12, LeastSeconds = 0.1;

    private readonly List<string> tooMuch = [];

    /// <summary>What is measured: @N is the work; @T the same, of which no plan knows beforehand.</summary>
    private static readonly (string Name, int Work, string Sql)[] Statements =
    [
        ("count", 200_000, "select count(*) from generate_series(1, @N)"),
        ("scan", 30_000, "select count(v) from (select * from wide limit @N) x"),
        ("filter", 30_000, "select count(*) from (select * from wide limit @N) x where n % 7 = 3 and v like '%9%'"),
        ("sort numbers", 20_000, "select count(*) from (select id from wide order by n desc, id limit @N offset 1) x"),
        ("sort texts", 10_000, "select max(r) from (select row_number() over (order by md5(g::text)) r from generate_series(1, @N) g) x"),
        ("group", 50_000, "select count(*) from (select g % 1000, count(*) from generate_series(1, @N) g group by 1) x"),
        ("group, all different", 20_000, "select count(*) from (select g, count(*) from generate_series(1, @N) g group by 1) x"),
        ("distinct", 20_000, "select count(distinct g) from generate_series(1, @N) g"),
        ("union", 20_000, "select count(*) from (select g from generate_series(1, @N) g union select g + 5 from generate_series(1, @N) g) x"),
        ("except", 20_000, "select count(*) from (select g from generate_series(1, @N) g except select g * 2 from generate_series(1, @N) g) x"),
        ("join by hash", 20_000, "select count(*) from generate_series(1, @N) a join generate_series(1, @N) b on a = b"),
        ("join by index", 10_000, "select count(*) from generate_series(1, @N) a join wide on wide.id = a"),
        ("left join", 20_000, "select count(b) from generate_series(1, @N) a left join generate_series(1, @N) b on a = b * 2"),
        ("exists", 10_000, "select count(*) from generate_series(1, @N) a where exists (select 1 from generate_series(1, @N) b where b = a)"),
        ("exists or", 2_000, "select count(*) from (select * from wide limit @N) t where n = -1 or exists (select 1 from (select * from wide limit @N) u where u.n = t.id + 5000000)"),
        ("not exists or", 2_000, "select count(*) from (select * from wide limit @N) t where n = -1 or not exists (select 1 from (select * from wide limit @N) u where u.n = t.id)"),
        ("in or", 5_000, "select count(*) from (select * from wide limit @N) t where n = -1 or id in (select n from wide limit @N)"),
        ("not in", 5_000, "select count(*) from (select * from wide limit @N) t where id not in (select id * 2 from wide limit @N)"),
        ("scalar subquery by index", 5_000, "select sum((select n from wide w where w.id = g)) from generate_series(1, @N) g"),
        ("lateral", 5_000, "select count(*) from generate_series(1, @N) g, lateral (select * from wide where id = g) x"),
        ("recursive", 5_000, "with recursive t(i) as (select 1 union all select i + 1 from t where i < @N) select count(*) from t"),
        ("recursive, distinct", 5_000, "with recursive t(i) as (select 1 union select i + 1 from t where i < @N) select count(*) from t"),
        ("window, running", 10_000, "select max(r) from (select sum(g) over (order by g) r from generate_series(1, @N) g) x"),
        ("window to the end", 10_000, "select max(r) from (select sum(g) over (order by g rows between current row and unbounded following) r from generate_series(1, @N) g) x"),
        ("window, numeric", 5_000, "select max(r) from (select avg(g::numeric) over (order by g rows between 500 preceding and 500 following) r from generate_series(1, @N) g) x"),
        ("window, max", 10_000, "select max(r) from (select max(g % 77) over (order by g rows between current row and unbounded following) r from generate_series(1, @N) g) x"),
        ("window, range", 10_000, "select max(r) from (select count(*) over (order by g range between 100 preceding and 100 following) r from generate_series(1, @N) g) x"),
        ("window, partitions", 10_000, "select max(r) from (select rank() over (partition by g % 100 order by g) r from generate_series(1, @N) g) x"),
        ("lag", 10_000, "select max(r) from (select g - lag(g) over (order by g) r from generate_series(1, @N) g) x"),
        ("string_agg", 20_000, "select length(string_agg(g::text, ',')) from generate_series(1, @N) g"),
        ("array_agg and unnest", 20_000, "select count(*) from unnest((select array_agg(g) from generate_series(1, @N) g))"),
        ("= any (array)", 20_000, "select count(*) from generate_series(1, @N) g where g = any ((select array_agg(i * 2) from generate_series(1, @N) i)::bigint[])"),
        ("jsonb_agg", 10_000, "select length(jsonb_agg(g)::text) from generate_series(1, @N) g"),
        ("json members", 5_000, "select count(*) from jsonb_each((select jsonb_object_agg(g, g) from generate_series(1, @N) g))"),
        ("repeat and length", 2_000_000, "select length(repeat('é', @T))"),
        ("replace", 300_000, "select length(replace(repeat('ab', @T), 'a', 'cc'))"),
        ("translate", 200_000, "select length(translate(repeat('ab', @T), 'a', 'c'))"),
        ("upper", 1_000_000, "select length(upper(repeat('ab', @T)))"),
        ("like", 100_000, "select repeat('ab', @T) like '%ba%ac%'"),
        ("regular expression", 100_000, "select repeat('ab', @T) ~ '(a|b)+c'"),
        ("regexp_replace", 20_000, "select length(regexp_replace(repeat('ab', @T), 'a', 'c', 'g'))"),
        ("regexp_matches", 20_000, "select count(*) from regexp_matches(repeat('ab', @T), 'a', 'g')"),
        ("string_to_array", 50_000, "select array_length(string_to_array(repeat('a,', @T), ','), 1)"),
        ("text to array", 50_000, "select array_length(('{' || repeat('1,', @T) || '1}')::int[], 1)"),
        ("text to jsonb", 30_000, "select jsonb_array_length(('[' || repeat('1,', @T) || '1]')::jsonb)"),
        ("md5", 2_000_000, "select md5(repeat('a', @T))"),
        ("insert", 10_000, "truncate target; insert into target select g, g % 7, 'x' from generate_series(1, @N) g"),
        ("insert, NULL keys", 5_000, "truncate nulls; insert into nulls (id) select g from generate_series(1, @N) g"),
        ("on conflict", 5_000, "truncate target; insert into target select g % 1000, 1, 'x' from generate_series(1, @N) g on conflict do nothing"),
        ("update", 5_000, "update wide set v = 'y' where id <= @N"),
        ("delete", 5_000, "truncate target; insert into target select g, 1, 'x' from generate_series(1, @N) g; delete from target where id % 2 = 0"),
        ("create index", 10_000, "truncate target; insert into target select g, g % 7, 'x' from generate_series(1, @N) g; create index grown on target (b); drop index grown"),
    ];

    public void Run()
    {
        using InstanceProcess instance = InstanceProcess.StartAsync(Path.Combine(root, "growth"), "--memtx-memory", "1G").GetAwaiter().GetResult();
        using Process server = Process.GetProcessById(instance.ProcessId);
        using NpgsqlConnection connection = instance.OpenAsync().GetAwaiter().GetResult();
        Execute(connection, "create table wide (id int primary key, n int, v text)");
        Execute(connection, "insert into wide select g, g % 1000, md5(g::text) from generate_series(1, 300000) g");
        Execute(connection, "create table target (id int primary key, b int, v text)");
        Execute(connection, $"create table nulls (id int primary key, {string.Join(", ", Enumerable.Range(0, 20).Select(i => $"c{i} int"))})");
        foreach (int i in Enumerable.Range(0, 20))
        {
            Execute(connection, $"create index nulls{i} on nulls (c{i})");
        }

        foreach ((string name, int work, string sql) in Statements)
        {
            Measure(server, name, work, n => Execute(connection, sql.Replace("@N", $"{n}").Replace("@T", $"({n} + 0 * random())::int")));
        }

        Measure(server, "IN list", 3_000, n => Execute(connection, $"select count(*) from wide where id in ({string.Join(',', Enumerable.Range(1, n))})"));
        Measure(server, "OR list", 150, n => Execute(connection, $"select count(*) from wide where {string.Join(" or ", Enumerable.Range(1, n).Select(i => $"id = {i}"))}"));
        Measure(server, "VALUES", 3_000, n => Execute(connection, $"truncate target; insert into target values {string.Join(',', Enumerable.Range(1, n).Select(i => $"({i}, {i}, 'x')"))}"));
        Measure(server, "columns of a result", 150, n => Execute(connection, $"select {string.Join(',', Enumerable.Range(1, n))}"));
        Measure(server, "parameters", 5_000, n => Execute(connection, $"select count(*) from wide where id in ({string.Join(',', Enumerable.Range(1, n).Select(i => $"${i}"))})", n));
        Measure(server, "parameters of VALUES", 5_000, n => Execute(connection, $"insert into target values {string.Join(',', Enumerable.Range(0, n / 2).Select(i => $"(${(2 * i) + 1}, ${(2 * i) + 2}, 'x')"))} on conflict do nothing", n / 2 * 2));
        Measure(server, "statements of a script", 500, n => Execute(connection, string.Concat(Enumerable.Repeat("select 1;", n))));
        int tables = 0;
        Measure(server, "tables", 100, n =>
        {
            for (int i = 0; i < n; i++)
            {
                Execute(connection, $"create table grown{tables++} (id int primary key, v text)");
            }
        });
        Console.WriteLine(tooMuch.Count == 0 ? $"   all at most {Most}" : $"   above {Most}: {string.Join(", ", tooMuch)}");
        connection.Close();
        instance.StopAsync().GetAwaiter().GetResult();
    }

    /// <summary>Repeats what is too short to be measured: the processor time of a process is counted in steps of 10 ms. What looks like too much is measured again: the runtime translates what runs often while it runs.</summary>
    private void Measure(Process server, string name, int work, Action<int> run)
    {
        run(work);
        run(work * 10);
        double once = 0, ten = 0, factor = double.MaxValue;
        for (int attempt = 0; attempt < 3 && factor > Most; attempt++)
        {
            int times = 1;
            once = Seconds(server, () => run(work));
            while (once < LeastSeconds && times < 1024)
            {
                times *= 2;
                once = Seconds(server, () => Repeat(times, () => run(work)));
            }

            once /= times;
            ten = Seconds(server, () => Repeat(times, () => run(work * 10))) / times;
            factor = ten / Math.Max(once, 0.0001);
        }

        if (factor > Most)
        {
            tooMuch.Add(name);
        }

        Console.WriteLine($"   {name,-26} {work,9} {once * 1000,9:F1} ms   x10 {ten * 1000,9:F1} ms   factor {Ratios.Note(name, factor),5:F1}{(factor > Most ? "  <--" : "")}");
    }

    private static void Repeat(int times, Action run)
    {
        for (int i = 0; i < times; i++)
        {
            run();
        }
    }

    private static double Seconds(Process server, Action run)
    {
        server.Refresh();
        TimeSpan before = server.TotalProcessorTime;
        run();
        server.Refresh();
        return (server.TotalProcessorTime - before).TotalSeconds;
    }

    private static void Execute(NpgsqlConnection connection, string sql, int parameters = 0)
    {
        using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 600 };
        for (int i = 0; i < parameters; i++)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = (long)i });
        }

        command.ExecuteNonQuery();
    }
}
