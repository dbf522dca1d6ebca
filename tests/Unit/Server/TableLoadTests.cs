using Picodata.Server;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Invariants T1-T3 of <see cref="TableLoad"/>, between two engines in this process.</summary>
public sealed class TableLoadTests : IAsyncLifetime
{
    private const string Shape =
        """
        CREATE TABLE "Odd name" (id BIGSERIAL PRIMARY KEY, owner TEXT NOT NULL DEFAULT 'x', v NUMERIC CHECK (v >= 0), at TIMESTAMPTZ, tags TEXT[], j JSONB, b BYTEA, d DOUBLE, u UNSIGNED, UNIQUE (owner, id)) DISTRIBUTED BY (id);
        CREATE INDEX by_v ON "Odd name" (v DESC, owner);
        CREATE USER joe WITH PASSWORD 'T0psecret1';
        GRANT READ ON TABLE "Odd name" TO joe;
        COMMENT ON TABLE "Odd name" IS 'it''s money';
        INSERT INTO "Odd name" (owner, v, at, tags, j, b, d, u)
        SELECT 'o' || i, i * 1.10, '2026-12-17T02:59+03'::timestamptz, ARRAY['a' || i, NULL, '"q"'], '{"a": [1, null]}', decode('00ff0a5c', 'hex'), i / 3.0, i FROM generate_series(1, 500) AS g(i);
        INSERT INTO "Odd name" VALUES (1000, E'tab\t\\N', NULL, 'infinity', '{}', 'null', '', 'NaN', 9223372036854775807)
        """;

    private static readonly TableWish Wish = new("Odd name", "back");

    private SqlBench past = null!, present = null!;

    public async ValueTask InitializeAsync()
    {
        (past, present) = (await SqlBench.OpenAsync(), await SqlBench.OpenAsync());
        using PgClient client = await past.ConnectAsync();
        await client.QueryAsync(Shape, default);
    }

    public async ValueTask DisposeAsync()
    {
        await past.DisposeAsync();
        await present.DisposeAsync();
    }

    [Fact]
    public async Task A_table_comes_back_with_all_that_belongs_to_it()
    {
        using PgClient cluster = await present.ConnectAsync();
        await cluster.QueryAsync("CREATE USER joe WITH PASSWORD 'T0psecret1'", default);
        LoadedTable loaded = Assert.Single(await LoadAsync(Wish));
        Assert.Equal(501, loaded.Rows);
        Assert.Equal(await ScriptAsync(past, "Odd name", "same"), await ScriptAsync(present, "back", "same"));
        Assert.Equal("it's money", await cluster.ScalarAsync("SELECT obj_description('back'::regclass::oid, 'pg_class')", default));
        Assert.Equal("t", await cluster.ScalarAsync("SELECT has_table_privilege('joe', 'back', 'SELECT')", default));
        Assert.True(long.Parse((await cluster.ScalarAsync("INSERT INTO back (v) VALUES (1) RETURNING id", default))!) > 500);
    }

    [Fact]
    public async Task Foreign_keys_come_back_between_the_restored_tables_only()
    {
        using PgClient source = await past.ConnectAsync(), cluster = await present.ConnectAsync();
        await source.QueryAsync(
            """
            CREATE TABLE other (id INT PRIMARY KEY);
            CREATE TABLE child (id INT PRIMARY KEY, up INT REFERENCES child, odd BIGINT REFERENCES "Odd name" ON DELETE CASCADE, other INT REFERENCES other);
            INSERT INTO child VALUES (1, 2, 1, NULL), (2, NULL, 2, NULL);
            SET session_replication_role = replica;
            INSERT INTO child VALUES (3, 9, 3, NULL)
            """, default);
        IReadOnlyList<LoadedTable> loaded = await LoadAsync(new TableWish("child", "kid"), Wish);
        Assert.Equal(
            "FOREIGN KEY (up) REFERENCES kid(id) NOT VALID; FOREIGN KEY (odd) REFERENCES back(id) ON DELETE CASCADE",
            await cluster.ScalarAsync("SELECT string_agg(pg_get_constraintdef(oid), '; ' ORDER BY oid) FROM pg_constraint WHERE contype = 'f'", default));
        Assert.Collection(
            loaded[0].Remarks,
            remark => Assert.Contains("child_up_fkey, which is NOT VALID", remark, StringComparison.Ordinal),
            remark => Assert.Contains("FOREIGN KEY (other) REFERENCES other(id)", remark, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_table_of_a_schema_is_not_taken_for_another_of_its_name()
    {
        using PgClient source = await past.ConnectAsync(), cluster = await present.ConnectAsync();
        await source.QueryAsync("CREATE SCHEMA app; CREATE TABLE app.t (id SERIAL PRIMARY KEY, up INT REFERENCES app.t); INSERT INTO app.t (up) VALUES (1); CREATE TABLE t (a INT)", default);
        await cluster.QueryAsync("CREATE TABLE t (a INT)", default);
        TableWish[] wishes = [.. await TypedTable.FindAsync(source, [new TypedTable("app.t", null)], "then", default)];
        Assert.Contains("no schema app", (await Assert.ThrowsAsync<ConfigException>(() => LoadAsync(wishes))).Message, StringComparison.Ordinal);
        await cluster.QueryAsync("CREATE SCHEMA app", default);
        await LoadAsync(wishes);
        Assert.Equal("2", await cluster.ScalarAsync("INSERT INTO app.t (up) VALUES (1) RETURNING id", default));
        await LoadAsync([.. await TypedTable.FindAsync(source, [new TypedTable("app.t", "public.u")], "then", default)]);
        Assert.Equal("1", await cluster.ScalarAsync("SELECT up FROM u", default));
    }

    [Fact]
    public async Task What_is_there_is_not_touched()
    {
        using PgClient cluster = await present.ConnectAsync();
        await cluster.QueryAsync("CREATE TABLE back (id INT PRIMARY KEY); INSERT INTO back VALUES (7)", default);
        ConfigException refused = await Assert.ThrowsAsync<ConfigException>(() => LoadAsync(new TableWish("Odd name", "free"), Wish));
        Assert.Contains("back exists", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["back"], await TablesAsync(cluster));
        Assert.Equal("7", await cluster.ScalarAsync("SELECT id FROM back", default));
    }

    /// <summary>Somebody deletes a loaded row before it is compared: whatever else loses one on its way is found by the same comparison.</summary>
    [Fact]
    public async Task A_row_that_is_lost_on_the_way_is_found_and_nothing_is_left()
    {
        using PgClient cluster = await present.ConnectAsync(), thief = await present.ConnectAsync();
        ConfigException refused = await Assert.ThrowsAsync<ConfigException>(() => LoadAsync(
            work =>
            {
                if (work == "loading back")
                {
                    thief.QueryAsync("DELETE FROM restoring_back WHERE id = 17", default).GetAwaiter().GetResult();
                }
            },
            Wish));
        Assert.Contains("500 rows with fingerprint", refused.Message, StringComparison.Ordinal);
        Assert.Empty(await TablesAsync(cluster));
    }

    /// <summary>The process is killed: its session ends, its table stays, and the next run removes it, but not one that is being loaded.</summary>
    [Fact]
    public async Task The_next_run_removes_what_a_killed_one_left()
    {
        using PgClient cluster = await present.ConnectAsync();
        using var killed = new CancellationTokenSource();
        int connections = 0;
        await Assert.ThrowsAsync<ConfigException>(() => new TableLoad(
            past: past.ConnectAsync().GetAwaiter().GetResult(),
            connect: _ => connections++ == 0 ? present.ConnectAsync() : throw new IOException("killed"),
            progress: (_, _, _) => killed.Cancel()).RunAsync([Wish], killed.Token));
        Assert.Equal(["restoring_back"], await TablesAsync(cluster));
        // the server notices a moment later that the client has gone: until then the table counts as being loaded
        await cluster.QueryAsync($"SELECT pg_advisory_lock({HiddenTable.LockOf(Wish.Working)}); SELECT pg_advisory_unlock({HiddenTable.LockOf(Wish.Working)})", default);
        await LoadAsync(new TableWish("Odd name", "other"));
        Assert.Equal(["other"], await TablesAsync(cluster));
    }

    private static async Task<string[]> TablesAsync(PgClient client) =>
        [.. (await client.QueryAsync("SELECT relname FROM pg_class WHERE relkind = 'r' AND relnamespace = 2200 ORDER BY relname", default))[0].Rows.Select(row => row[0]!)];

    private static async Task<string[]> ScriptAsync(SqlBench bench, string name, string other)
    {
        using PgClient client = await bench.ConnectAsync();
        return [.. (await client.QueryAsync($"SELECT pico_table_script('{name}', '{other}')", default))[0].Rows.Select(row => row[0]!)];
    }

    private Task<IReadOnlyList<LoadedTable>> LoadAsync(params TableWish[] wishes) => LoadAsync(_ => { }, wishes);

    private async Task<IReadOnlyList<LoadedTable>> LoadAsync(Action<string> watch, params TableWish[] wishes)
    {
        using PgClient source = await past.ConnectAsync();
        return await new TableLoad(source, _ => present.ConnectAsync(), (work, _, _) => watch(work)).RunAsync(wishes, default);
    }
}
