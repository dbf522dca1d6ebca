using Picodata.Core;
using Picodata.Peers;
using Picodata.Server;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Xunit;
using static Picodata.Unit.Server.ObjectBench;

namespace Picodata.Unit.Server;

/// <summary><c>restore --table</c> copies stored rows and the catalog's own rows, and runs no SQL on them.</summary>
public sealed class TableRestoreTests
{
    [Fact]
    public async Task No_default_check_trigger_or_generated_expression_runs()
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE TABLE calls (n int);
            CREATE FUNCTION spy(n int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN INSERT INTO calls VALUES (n); RETURN true; END';
            CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM spy(0); RETURN NEW; END';
            CREATE FUNCTION vat(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT n * 20 / 100';
            CREATE DOMAIN amount AS int;
            CREATE TABLE bill (id int PRIMARY KEY CHECK (spy(bill.id)), net amount, tax int GENERATED ALWAYS AS (vat(bill.net)) STORED);
            INSERT INTO bill (id, net) VALUES (1, 100), (2, -5);
            CREATE TRIGGER fire BEFORE INSERT ON bill FOR EACH ROW EXECUTE FUNCTION fire();
            ALTER TABLE bill ENABLE ALWAYS TRIGGER fire, ADD CHECK (net > 0) NOT VALID;
            ALTER DOMAIN amount ADD CHECK (VALUE > 0) NOT VALID;
            DELETE FROM calls
            """);
        await cluster.RunAsync("CREATE OR REPLACE FUNCTION vat(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT n * 22 / 100'");
        LoadedObjects loaded = await cluster.RestoreAsync(Table("bill", "before"));
        Assert.Empty(loaded.LeftOut);
        Assert.Contains(loaded.Lines, line => line.What == RestoreLine.Note && line.Text.Contains("vat(integer) has changed"));
        Assert.Equal("1|100|20;2|-5|-1", await cluster.RunAsync("SELECT * FROM before ORDER BY id"));
        Assert.Equal("", await cluster.RunAsync("SELECT * FROM calls"));
        Assert.Equal("22", await cluster.RunAsync("INSERT INTO before VALUES (3, 100) RETURNING tax"));
        Assert.Equal("0;3", await cluster.RunAsync("SELECT * FROM calls ORDER BY n"));
    }

    [Fact]
    public async Task Nobody_gets_more_rights_than_he_had()
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE ROLE app; CREATE ROLE bob; CREATE ROLE lead;
            ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO bob;
            CREATE TABLE doc (id int PRIMARY KEY, tenant int);
            INSERT INTO doc VALUES (1, 1), (2, 2);
            REVOKE SELECT ON doc FROM bob;
            GRANT SELECT ON doc TO lead WITH GRANT OPTION;
            ALTER TABLE doc OWNER TO app;
            ALTER TABLE doc ENABLE ROW LEVEL SECURITY; ALTER TABLE doc FORCE ROW LEVEL SECURITY;
            CREATE POLICY tenancy ON doc USING (doc.tenant = 1)
            """);
        Assert.Empty((await cluster.RestoreAsync(Table("doc", "before"))).LeftOut);
        const string rights =
            "has_table_privilege('bob', 'before', 'SELECT'), has_table_privilege('lead', 'before', 'SELECT WITH GRANT OPTION')";
        Assert.Equal("f|t", await cluster.RunAsync($"SELECT {rights}"));
        Assert.Equal("1", await cluster.RunAsync("SET ROLE app; SELECT id FROM before"));
    }

    [Fact]
    public async Task Missing_users_are_named_and_their_policies_do_not_become_public()
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE USER app PASSWORD 'T0psecret!'; CREATE ROLE boss;
            CREATE TABLE doc (id int PRIMARY KEY); INSERT INTO doc VALUES (1);
            ALTER TABLE doc OWNER TO app; ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
            GRANT SELECT ON doc TO boss, PUBLIC; CREATE POLICY everything ON doc TO boss USING (true)
            """);
        await cluster.RunAsync("DROP TABLE doc; DROP USER app; DROP ROLE boss; CREATE ROLE other");
        Assert.Collection(
            (await cluster.RestoreAsync(Table("doc"))).LeftOut,
            finding => Assert.StartsWith("user app", finding),
            finding => Assert.StartsWith("policy everything", finding),
            finding => Assert.StartsWith("privilege read ON table doc FOR boss", finding));
        Assert.Equal("app|f",
            await cluster.RunAsync("SELECT rolname, rolcanlogin FROM pg_roles r, pg_class c WHERE r.oid = relowner AND relname = 'doc'"));
        Assert.Equal("", await cluster.RunAsync("SET ROLE other; SELECT id FROM doc"));
    }

    [Fact]
    public async Task A_type_that_has_changed_comes_back_under_another_name()
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE TYPE address AS (street text, city text); CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE size AS ENUM ('s');
            CREATE TABLE person (id int PRIMARY KEY, home address, moods mood[] DEFAULT '{sad}'::mood[], size size);
            INSERT INTO person VALUES (1, ('Main St', 'Perm'), '{glad}', 's')
            """);
        await cluster.RunAsync(
            """
            DROP TABLE person; ALTER TYPE address DROP ATTRIBUTE street; ALTER TYPE address ADD ATTRIBUTE zip text;
            DROP TYPE mood; CREATE TYPE mood AS ENUM ('glad', 'sad'); ALTER TYPE size ADD VALUE 'm'
            """);
        Assert.Equal(2, (await cluster.RestoreAsync(Table("person"))).LeftOut.Count);
        await cluster.RunAsync("INSERT INTO person (id, size) VALUES (2, 'm')");
        Assert.Equal(
            "Main St|Perm|{glad}|s|address1;||{sad}|m|address1",
            await cluster.RunAsync("SELECT (home).street, (home).city, moods, size, pg_typeof(home) FROM person ORDER BY id"));
    }

    [Fact]
    public async Task Sequences_go_on_where_they_were_and_taken_names_are_avoided()
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE TABLE ticket (no text PRIMARY KEY, email text CONSTRAINT one_email UNIQUE);
            CREATE SEQUENCE ticket_no OWNED BY ticket.no; ALTER TABLE ticket ALTER no SET DEFAULT 'T-' || nextval('ticket_no');
            SELECT setval('ticket_no', 7);
            CREATE TABLE spent (id int GENERATED ALWAYS AS IDENTITY (MAXVALUE 2) PRIMARY KEY);
            INSERT INTO spent DEFAULT VALUES; INSERT INTO spent DEFAULT VALUES;
            CREATE TABLE aside (id serial PRIMARY KEY)
            """);
        await cluster.RunAsync("DROP TABLE ticket, spent; ALTER TABLE aside RENAME TO damaged; SELECT setval('aside_id_seq', 500)");
        Assert.Empty((await cluster.RestoreAsync(Table("ticket"), Table("spent"))).LeftOut);
        Assert.Equal("T-8",
            await cluster.RunAsync("INSERT INTO ticket (email) VALUES ('a') ON CONFLICT ON CONSTRAINT one_email DO NOTHING RETURNING no"));
        Assert.Equal(SqlStates.SequenceGeneratorLimitExceeded, await cluster.StateAsync("INSERT INTO spent DEFAULT VALUES"));
        Assert.Equal(2, (await cluster.RestoreAsync(Table("aside"))).LeftOut.Count(finding => finding.Contains("that name is in use")));
        Assert.Equal("1", await cluster.RunAsync("INSERT INTO aside DEFAULT VALUES RETURNING id"));
    }

    [Fact]
    public async Task A_table_of_a_dropped_database_brings_what_it_needs_and_nothing_else()
    {
        await using ObjectBench cluster = await OpenAsync("CREATE DATABASE shop");
        using (PgClient shop = await cluster.Bench.ConnectAsync("shop"))
        {
            await shop.QueryAsync(
                """
                CREATE SCHEMA app; CREATE SEQUENCE app.numbers; CREATE TABLE app.other (id int);
                CREATE FUNCTION app.norm(t text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(t)';
                CREATE TABLE app.item (id bigint PRIMARY KEY DEFAULT nextval('app.numbers'), name text);
                CREATE UNIQUE INDEX ON app.item (app.norm(name)); INSERT INTO app.item VALUES (100, 'A')
                """,
                default);
        }

        cluster.Backup();
        await cluster.RunAsync("DROP DATABASE shop WITH (FORCE)");
        Assert.Empty((await cluster.RestoreAsync(Table("shop.app.item"))).LeftOut);
        Assert.Equal("1", await cluster.RunAsync("INSERT INTO app.item (name) VALUES ('b') RETURNING id", "shop"));
        Assert.Equal(SqlStates.UniqueViolation, await cluster.StateAsync("INSERT INTO app.item (name) VALUES ('a')", "shop"));
        Assert.Equal(SqlStates.UndefinedTable, await cluster.StateAsync("SELECT FROM app.other", "shop"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task What_CASCADE_took_comes_back_or_is_named(bool isUndrop)
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t VALUES (1);
            CREATE VIEW over_t AS SELECT id FROM t; CREATE VIEW over_view AS SELECT id FROM over_t;
            CREATE FUNCTION of_row(r t) RETURNS int LANGUAGE sql AS 'SELECT r.id';
            CREATE TABLE child (id int PRIMARY KEY CONSTRAINT child_of_t REFERENCES t, n int DEFAULT nextval('t_id_seq'));
            CREATE POLICY known ON child USING (id IN (SELECT id FROM t)); INSERT INTO child VALUES (1)
            """);
        string[] before = cluster.Objects;
        await cluster.RunAsync("DROP TABLE t CASCADE");
        LoadedObjects loaded = await cluster.RestoreAsync(isUndrop, Table("t"));
        string[] lost = isUndrop ? [] : ["default n ON child", "foreign key child_of_t ON child", "policy known ON child"];
        Assert.Equal(lost, loaded.LeftOut.Select(finding => finding.Split(':')[0]));
        Assert.Equal(before.Except(lost), cluster.Objects);
        Assert.Equal("1|1", await cluster.RunAsync("SELECT v.id, of_row(t) FROM over_view v, t"));
        Assert.Equal(isUndrop ? "t" : "", await cluster.RunAsync("SELECT convalidated FROM pg_constraint WHERE contype = 'f'"));
        Assert.Equal(isUndrop ? SqlStates.ForeignKeyViolation : null, await cluster.StateAsync("DELETE FROM t"));
    }

    [Fact]
    public async Task A_foreign_key_to_an_existing_table_is_validated_and_a_copy_has_none()
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1);
            CREATE TABLE child (id int PRIMARY KEY, up int REFERENCES child, parent int REFERENCES parent);
            INSERT INTO child VALUES (1, 1, 1)
            """);
        const string keys = "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f' ORDER BY oid";
        await cluster.RunAsync("DROP TABLE child; DELETE FROM parent");
        Assert.EndsWith(
            "FOREIGN KEY (parent) REFERENCES parent(id)", Assert.Single((await cluster.RestoreAsync(Table("child", "kid"))).LeftOut));
        Assert.Equal("FOREIGN KEY (up) REFERENCES kid(id)", await cluster.RunAsync(keys));
        Assert.Contains("which is NOT VALID", Assert.Single((await cluster.RestoreAsync(Table("child"))).LeftOut));
        Assert.EndsWith("REFERENCES child(id);FOREIGN KEY (parent) REFERENCES parent(id) NOT VALID", await cluster.RunAsync(keys));
    }

    [Fact]
    public async Task A_refused_request_changes_nothing()
    {
        await using ObjectBench cluster = await OpenAsync(
            "CREATE TABLE t (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF t DEFAULT;"
            + "CREATE TABLE u (id int)");
        string[] before = cluster.Objects;
        (TypedObject[] Typed, string Words)[] refusals =
        [
            ([Table("u", "free"), Table("t")], "a restore never overwrites objects"), ([Table("low", "free")], "is a partition"),
            ([Table("u", "nowhere.u")], "no schema nowhere"), ([Table("u", "nowhere.public.u")], "no database nowhere"),
            ([Table("v")], "no table \"v\""), ([Schema("public")], "exists and holds"), ([Database("postgres")], "exists and holds"),
            ([Schema("public", "pg_catalog")], "cannot be called"),
            ([Table("u", "a"), Table("t", "a")], "a restore never overwrites objects"),
        ];
        foreach ((TypedObject[] typed, string words) in refusals)
        {
            Assert.Contains(words, (await Assert.ThrowsAsync<ConfigException>(() => cluster.RestoreAsync(typed))).Message);
        }

        Assert.Equal(before, cluster.Objects);
    }

    [Fact]
    public async Task A_row_that_differs_is_found_and_the_staged_table_ends_with_the_session()
    {
        await using ObjectBench cluster = await OpenAsync("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
        using PgClient other = await cluster.Bench.ConnectAsync();
        cluster.Watch = work =>
        {
            if (work == "loading back")
            {
                var loader = new StoredRowLoader(other);
                loader.Add(other.RestoreAsync("LIST", default).GetAwaiter().GetResult().Single().Space, [0x91, 2]);
                loader.FlushAsync(default).GetAwaiter().GetResult();
            }
        };
        Assert.Contains("would have 2 rows", (await Assert.ThrowsAsync<ConfigException>(() => cluster.RestoreAsync(Table("t", "back"))))
            .Message);
        await Poll.UntilAsync(async () => await cluster.RunAsync("SELECT name FROM _pico_table WHERE id > 1024") == "t");
    }

    [Fact]
    public async Task The_rows_of_an_unlogged_table_are_named_as_left_out()
    {
        await using ObjectBench cluster = await OpenAsync("CREATE UNLOGGED TABLE t (id int); INSERT INTO t VALUES (1)");
        Assert.Contains("UNLOGGED", Assert.Single((await cluster.RestoreAsync(Table("t", "back"))).LeftOut));
        Assert.Equal(
            "u", await cluster.RunAsync("INSERT INTO back VALUES (1); SELECT relpersistence FROM pg_class WHERE relname = 'back'"));
    }

    [Fact]
    public async Task A_default_may_be_cast_to_a_type_of_the_same_transaction()
    {
        await using ObjectBench cluster = await OpenAsync(
            """
            CREATE TYPE state AS ENUM ('new', 'done');
            CREATE TABLE task (id int PRIMARY KEY, state state DEFAULT 'new'::state, past state[] DEFAULT '{}'::state[]);
            ALTER TABLE task ADD next state DEFAULT 'done'::state
            """);
        Assert.Equal("1|new|{}|done", await cluster.RunAsync("INSERT INTO task VALUES (1) RETURNING *"));
    }
}
