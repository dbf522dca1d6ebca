using Picodata.Core;
using Picodata.Server;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Sql.Deparsing;
using Xunit;
using static Picodata.Unit.Server.ObjectBench;

namespace Picodata.Unit.Server;

/// <summary><c>restore --schema</c> and <c>--database</c> bring back every kind of object that the catalog has.</summary>
public sealed class SchemaRestoreTests
{
    private const string Users = "CREATE ROLE keeper; CREATE USER reader PASSWORD 'T0psecret!'";

    private const string Shop =
        """
        CREATE SCHEMA app AUTHORIZATION keeper; COMMENT ON SCHEMA app IS 'the application'; GRANT USAGE ON SCHEMA app TO reader;
        ALTER DEFAULT PRIVILEGES IN SCHEMA app GRANT SELECT ON TABLES TO reader;
        CREATE TYPE app.state AS ENUM ('new', 'done'); ALTER TYPE app.state ADD VALUE 'open' BEFORE 'done';
        CREATE DOMAIN app.amount AS int DEFAULT 1 CHECK (VALUE > 0); CREATE TYPE app.line AS (state app.state, n app.amount);
        CREATE SEQUENCE app.numbers AS int START 10 MAXVALUE 1000; COMMENT ON SEQUENCE app.numbers IS 'numbers';
        CREATE FUNCTION app.norm(t text, s app.state DEFAULT 'new') RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(t)';
        CREATE TABLE app.log (id serial, what text) DISTRIBUTED GLOBALLY;
        CREATE TABLE app.orders (
            id int PRIMARY KEY DEFAULT nextval('app.numbers'), gone app.state, name text CHECK (app.norm(name) <> ''), n app.amount,
            state app.state DEFAULT 'new'::app.state, lines app.line[], twice bigint GENERATED ALWAYS AS (id * 2::bigint) STORED,
                small smallint);
        ALTER TABLE app.orders DROP gone; COMMENT ON COLUMN app.orders.name IS 'who';
        CREATE UNIQUE INDEX by_name ON app.orders (app.norm(name)) WHERE state <> 'done';
        CREATE INDEX by_lines ON app.orders USING gin (lines);
        INSERT INTO app.orders (id, name, state, lines, small) VALUES (1, 'A', 'open', '{"(done,2)"}', 100000);
        CREATE TABLE app.events (at int, state app.state, owner int REFERENCES app.orders ON DELETE CASCADE) PARTITION BY LIST (state);
        CREATE TABLE app.events_new PARTITION OF app.events FOR VALUES IN ('new');
        CREATE TABLE app.events_rest PARTITION OF app.events DEFAULT;
        INSERT INTO app.events VALUES (1, 'new', 1), (2, 'done', 1);
        CREATE TABLE app.by_state (state app.state PRIMARY KEY, n int UNIQUE DEFERRABLE); INSERT INTO app.by_state VALUES ('open', 1);
        CREATE TABLE app.shifts (state app.state, who text, a int, b int,
            EXCLUDE USING gist (int4range(a, b) WITH &&, app.norm(who) WITH =) WHERE (state <> 'done'));
        INSERT INTO app.shifts VALUES ('open', 'A', 1, 5);
        CREATE FUNCTION app.note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO app.log (what) VALUES (TG_OP); RETURN NEW; END';
        CREATE TRIGGER note BEFORE INSERT ON app.orders FOR EACH ROW WHEN (app.norm(NEW.name) <> 'x') EXECUTE FUNCTION app.note();
        CREATE VIEW app.open WITH (security_barrier) AS SELECT o.id, o.state FROM app.orders o WHERE state = 'open';
        CREATE TRIGGER instead INSTEAD OF UPDATE ON app.open FOR EACH ROW EXECUTE FUNCTION app.note();
        CREATE FUNCTION app.everything() RETURNS SETOF app.orders LANGUAGE sql SET search_path = app AS 'SELECT * FROM orders';
        CREATE FUNCTION app.later(a app.state, b app.state) RETURNS app.state LANGUAGE sql AS 'SELECT greatest(a, b)';
        CREATE AGGREGATE app.latest(app.state) (SFUNC = app.later, STYPE = app.state, INITCOND = 'new');
        CREATE OPERATOR app.>>> (LEFTARG = app.state, RIGHTARG = app.state, FUNCTION = app.later);
        CREATE FUNCTION app.rank(s app.state) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT length(s::text)';
        CREATE CAST (app.state AS int) WITH FUNCTION app.rank(app.state); CREATE TYPE app.span AS RANGE (SUBTYPE = float8);
        CREATE VIEW app.noted AS SELECT (state OPERATOR(app.>>>) 'done')::int AS rank, app.span_multirange(app.span(id, 2)) AS spans
            FROM app.orders WHERE id = 1;
        CREATE PROCEDURE app.forget(int) AS $$DELETE FROM app.log WHERE id = $1$$;
        ALTER TABLE app.orders OWNER TO keeper; ALTER TABLE app.orders ENABLE ROW LEVEL SECURITY;
        CREATE POLICY seen ON app.orders TO reader USING (state IN (SELECT state FROM app.by_state));
        GRANT USAGE ON SEQUENCE app.numbers TO reader; REVOKE EXECUTE ON FUNCTION app.everything() FROM PUBLIC
        """;

    /// <summary>Definitions as clients read them, without oids.</summary>
    private const string Definitions =
        """
        SELECT string_agg(line, E'\n' ORDER BY line) FROM (
            SELECT concat_ws(' ', relname, relkind, relowner::regrole, relacl, relrowsecurity, reloptions, obj_description(oid, 'pg_class'),
                pg_get_expr(relpartbound, oid), pg_get_indexdef(oid),
                    pg_get_viewdef(oid)) FROM pg_class WHERE relnamespace = 'app'::regnamespace
            UNION ALL SELECT concat_ws(' ', table_name, column_name, udt_name, domain_name, column_default, generation_expression)
                FROM information_schema.columns WHERE table_schema = 'app'
            UNION ALL SELECT concat_ws(' ', conname, pg_get_constraintdef(oid)) FROM pg_constraint WHERE connamespace = 'app'::regnamespace
            UNION ALL SELECT concat_ws(' ', pg_get_functiondef(oid), proacl) FROM pg_proc WHERE pronamespace = 'app'::regnamespace
                AND prokind <> 'a'
            UNION ALL SELECT concat_ws(' ', aggfnoid, aggtransfn, aggtranstype::regtype, agginitval) FROM pg_aggregate
            UNION ALL SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE NOT tgisinternal
            UNION ALL SELECT concat_ws(' ', policyname, roles, qual) FROM pg_policies
            UNION ALL SELECT concat_ws(' ', nspowner::regrole, nspacl, obj_description(oid,
                'pg_namespace')) FROM pg_namespace WHERE nspname = 'app'
        ) AS lines (line)
        """;

    [Fact]
    public async Task The_owner_of_a_database_restores_every_kind()
    {
        await using ObjectBench cluster = await OpenAsync($"{Users}; ALTER ROLE keeper CREATEDB");
        await cluster.RunAsync("CREATE DATABASE shop OWNER keeper");
        await cluster.RunAsync($"SET ROLE keeper; {Shop}; SELECT lo_from_bytea(77, 'text'); RESET ROLE", "shop");
        cluster.Backup();
        cluster.Requester = uint.Parse(await cluster.RunAsync("SELECT id FROM _pico_user WHERE name = 'keeper'"), null);
        Assert.Empty((await cluster.RestoreAsync(Database("shop", "twin"))).LeftOut);
        Assert.Equal(await cluster.RunAsync(Definitions, "shop"), await cluster.RunAsync(Definitions, "twin"));
        Assert.Equal("text", await cluster.RunAsync("SET ROLE keeper; SELECT encode(lo_get(77), 'escape')", "twin"));
    }

    [Fact]
    public async Task Every_kind_is_restored_when_the_ids_of_tables_have_outgrown_their_oids()
    {
        await using ObjectBench cluster = await OpenAsync($"{Users}; {Shop}");
        string expected = await cluster.RunAsync(Definitions);
        await cluster.RunAsync("DROP SCHEMA app CASCADE");
        Sql.SchemaChanges.TableIdTests.SkipTo(cluster.Bench, (1 << 22) + 5000);

        await cluster.RestoreAsync(Schema("app"));

        Assert.Equal(expected, await cluster.RunAsync(Definitions));
    }

    [Fact]
    public async Task The_sample_has_an_object_of_every_kind()
    {
        await using ObjectBench cluster = await OpenAsync($"{Users}; {Shop}");
        Assert.Empty(CatalogKind.All.Except(cluster.Bench.Engine.CatalogObjects.Select(one => one.Kind)));
    }

    /// <summary>K3 of <see cref="CatalogKind"/>.</summary>
    [Fact]
    public async Task Every_kind_can_be_restored_and_is_dropped_with_its_schema()
    {
        await using ObjectBench cluster = await OpenAsync($"{Users}; {Shop}");
        CatalogSnapshot catalog = cluster.Bench.Engine.State.Catalog;
        CatalogObject[] wholes = [.. cluster.Bench.Engine.CatalogObjects.Where(one => one.Kind.Scope == KindScope.Whole)];
        Assert.All(wholes, one => KindRules.Of(one));

        uint schema = catalog.FindSchema("app")!.Oid;
        HashSet<uint> members = [.. KindRules.SchemaMembers.SelectMany(kind => kind.In(catalog, schema)).Select(member => member.Oid)];
        IEnumerable<CatalogKind> dropped = wholes.Where(one => members.Contains(one.Oid)).Select(one => one.Kind);
        Assert.Empty(wholes.Where(one => one.Schema is not null).Select(one => one.Kind).Except(dropped));
    }

    [Fact]
    public async Task The_owner_of_an_object_of_any_kind_cannot_be_dropped()
    {
        await using ObjectBench cluster = await OpenAsync($"{Users}; {Shop}; CREATE ROLE heir");
        await cluster.RunAsync("CREATE DATABASE other");
        IEnumerable<CatalogObject> wholes = cluster.Bench.Engine.CatalogObjects.Where(one => one.Kind.Scope == KindScope.Whole);
        wholes = wholes.Where(one => one.Kind != CatalogKind.Cast); // a cast has no owner
        foreach (CatalogObject one in wholes.Where(one => one.Name.StartsWith("app") || one.Name == "other").DistinctBy(one => one.Kind))
        {
            await cluster.RunAsync($"ALTER {one.Kind.Word} {one.Name} OWNER TO heir");
            Assert.Equal((one.Kind, SqlStates.DependentObjectsStillExist), (one.Kind, await cluster.StateAsync("DROP ROLE heir")));
            await cluster.RunAsync($"ALTER {one.Kind.Word} {one.Name} OWNER TO admin");
        }

        await cluster.RunAsync("DROP ROLE heir");
    }

    [Fact]
    public async Task A_dropped_schema_comes_back_as_it_was()
    {
        await using ObjectBench cluster = await OpenAsync($"{Users}; {Shop}");
        (string[] objects, string definitions) = (cluster.Objects, await cluster.RunAsync(Definitions));
        await cluster.RunAsync(
            "DROP SCHEMA app CASCADE; CREATE SCHEMA app; GRANT CREATE ON SCHEMA app TO reader; CREATE TYPE other AS ENUM ('x')");
        Assert.Empty((await cluster.RestoreAsync(Schema("app"))).LeftOut);
        Assert.Equal(objects, cluster.Objects.Except(["enum other"]));
        Assert.Equal(definitions, await cluster.RunAsync(Definitions));
        await UseAsync(cluster, "app", PgClient.FirstDatabase);
    }

    [Fact]
    public async Task A_partition_of_a_table_in_another_schema_is_left_out_with_its_sequences()
    {
        await using ObjectBench cluster = await OpenAsync("""
            CREATE TABLE events (id int, kind int, PRIMARY KEY (id, kind)) PARTITION BY LIST (kind);
            CREATE SCHEMA old; CREATE TABLE old.first (id serial, kind int NOT NULL);
            ALTER TABLE events ATTACH PARTITION old.first FOR VALUES IN (1)
            """);
        await cluster.RunAsync("DROP SCHEMA old CASCADE");

        string line = Assert.Single((await cluster.RestoreAsync(Schema("old"))).LeftOut);

        Assert.Contains("old.first: it is restored only with events; restore that table with --table", line, StringComparison.Ordinal);
        Assert.Null(await cluster.StateAsync("DROP SCHEMA old"));
    }

    [Fact]
    public async Task A_copy_of_a_schema_does_not_touch_the_original()
    {
        await using ObjectBench cluster = await OpenAsync($"{Users}; {Shop}");
        string definitions = await cluster.RunAsync(Definitions);
        Assert.Empty((await cluster.RestoreAsync(Schema("app", "copy"))).LeftOut);
        await cluster.RunAsync("DROP SCHEMA app CASCADE");
        await UseAsync(cluster, "copy", PgClient.FirstDatabase);
        cluster.Backup();
        Assert.Empty((await cluster.RestoreAsync(Schema("copy", "app"))).LeftOut);
        await cluster.RunAsync("DROP SCHEMA copy CASCADE");
        Assert.Equal(definitions, await cluster.RunAsync(Definitions));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("picodata")]
    public async Task A_database_comes_back_in_another_cluster_whose_users_have_other_ids(string name)
    {
        await using ObjectBench source = await OpenAsync($"{Users}; {Shop}; ALTER DATABASE picodata SET app.mode = 'on'");
        await using ObjectBench cluster = await OpenAsync($"CREATE ROLE first; {Users}");
        cluster.Backup(source.Bench);
        Assert.Empty((await cluster.RestoreAsync(Database("picodata", name))).LeftOut);
        Assert.Equal(await source.RunAsync(Definitions), await cluster.RunAsync(Definitions, name));
        Assert.Equal("on", await cluster.RunAsync("SHOW app.mode", name));
        await UseAsync(cluster, "app", name);
    }

    [Fact]
    public async Task Large_objects_keep_their_owners_and_readers_in_a_cluster_whose_users_have_other_ids()
    {
        await using ObjectBench source = await OpenAsync($"{Users}; SELECT lo_from_bytea(77, 'text')");
        await source.RunAsync("ALTER LARGE OBJECT 77 OWNER TO keeper; GRANT SELECT ON LARGE OBJECT 77 TO reader");
        await using ObjectBench cluster = await OpenAsync($"CREATE ROLE first; {Users}");
        cluster.Backup(source.Bench);
        Assert.Empty((await cluster.RestoreAsync(Database("picodata", "shop"))).LeftOut);

        Assert.Equal("keeper", await cluster.RunAsync("SELECT lomowner::regrole FROM pg_largeobject_metadata", "shop"));
        Assert.Equal("text", await cluster.RunAsync("SET ROLE reader; SELECT encode(lo_get(77), 'escape')", "shop"));
        Assert.Equal(SqlStates.InsufficientPrivilege, await cluster.StateAsync("SET ROLE first; SELECT lo_get(77)", "shop"));
    }

    [Fact]
    public async Task An_undrop_of_a_schema_names_the_columns_that_other_tables_lost()
    {
        await using ObjectBench cluster = await OpenAsync(
            $"""
            {Users}; {Shop};
            CREATE TABLE outside (id int PRIMARY KEY, state app.state);
            CREATE TRIGGER note BEFORE INSERT ON outside FOR EACH ROW EXECUTE FUNCTION app.note()
            """);
        await cluster.RunAsync("DROP SCHEMA app CASCADE");
        Assert.StartsWith("column state ON outside", Assert.Single((await cluster.RestoreAsync(isUndrop: true, Schema("app"))).LeftOut));
        Assert.Equal("INSERT", await cluster.RunAsync("INSERT INTO outside VALUES (1); SELECT what FROM app.log"));
    }

    [Fact]
    public async Task Views_and_policies_that_read_a_missing_table_are_named()
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE SCHEMA app; CREATE TABLE member (id int); CREATE VIEW app.v AS SELECT id FROM member;
            CREATE TABLE app.t (id int); CREATE POLICY p ON app.t AS RESTRICTIVE USING (id IN (SELECT id FROM member))
            """);
        await cluster.RunAsync("DROP SCHEMA app CASCADE; DROP TABLE member");
        Assert.Collection(
            (await cluster.RestoreAsync(Schema("app"))).LeftOut,
            finding => Assert.Equal("view app.v: it needs table member, which does not exist", finding),
            finding => Assert.StartsWith("policy p on table t is restored, but fails", finding));
    }

    private static async Task UseAsync(ObjectBench cluster, string app, string database)
    {
        Assert.Equal("1|A|1|open|{\"(done,2)\"}|2|100000", await cluster.RunAsync($"SELECT * FROM {app}.everything()", database));
        Assert.Equal(
            "10|1|new|20", await cluster.RunAsync($"INSERT INTO {app}.orders (name) VALUES ('b') RETURNING id, n, state, twice", database));
        Assert.Equal("INSERT", await cluster.RunAsync($"SELECT what FROM {app}.log", database));
        Assert.Equal("", await cluster.RunAsync($"CALL {app}.forget(1); SELECT what FROM {app}.log", database));
        Assert.Equal(SqlStates.UniqueViolation, await cluster.StateAsync($"INSERT INTO {app}.orders (name) VALUES ('a')", database));
        Assert.Equal(SqlStates.CheckViolation, await cluster.StateAsync($"INSERT INTO {app}.orders (name, n) VALUES ('c', 0)", database));
        Assert.Equal("4|{[1,2)}", await cluster.RunAsync($"SELECT * FROM {app}.noted", database));
        Assert.Equal("1|open", await cluster.RunAsync($"SELECT * FROM {app}.open", database));
        Assert.Equal("1", await cluster.RunAsync($"SET ROLE reader; SELECT id FROM {app}.orders", database));
        Assert.Equal("2", await cluster.RunAsync($"RESET ROLE; SELECT at FROM {app}.events_rest", database));
        Assert.Equal("", await cluster.RunAsync($"DELETE FROM {app}.orders; SELECT at FROM {app}.events", database));
    }
}
