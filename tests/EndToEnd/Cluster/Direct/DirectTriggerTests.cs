using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Triggers and stored functions run at the owner as long as they need nothing else, and have each effect once.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class DirectTriggerTests(DirectCluster cluster)
{
    /// <summary>More than an instance leaves out behind a statement that its owner has given back.</summary>
    private const int Runs = 40;

    private long Key => cluster.Keys[0];

    [Fact]
    public async Task A_trigger_changes_its_row_and_writes_others_of_its_key()
    {
        string t = await cluster.TableAsync(", at timestamptz, who text");
        await cluster.AtHomeAsync(
            $"""
            CREATE TABLE {t}_log (id bigint, n int, PRIMARY KEY (id, n)) DISTRIBUTED BY (id);
            CREATE FUNCTION next_{t}(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN n + 1; END';
            CREATE FUNCTION f_{t}() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = public AS $$
            BEGIN
                IF NEW.n < 0 THEN RAISE 'not below nothing' USING ERRCODE = '22003'; END IF;
                NEW.at := now(); NEW.who := session_user;
                INSERT INTO {t}_log VALUES (NEW.id, NEW.n);
                RAISE NOTICE '% of %', NEW.n, (SELECT count(*) FROM {t}_log WHERE id = NEW.id);
                RETURN NEW;
            END $$;
            CREATE TRIGGER stamp BEFORE UPDATE ON {t} FOR EACH ROW WHEN (OLD.n <> NEW.n) EXECUTE FUNCTION f_{t}()
            """);
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        List<string> notices = [];
        client.Notice += (_, told) => notices.Add(told.Notice.MessageText);

        await cluster.UntilDirectAsync(client, $"UPDATE {t} SET n = next_{t}(n) WHERE id = {Key}");

        Assert.Equal("22003", await StateOfAsync(client, $"UPDATE {t} SET n = -1 WHERE id = {Key}"));
        Assert.Equal(Enumerable.Range(1, notices.Count).Select(n => $"{n} of {n}"), notices);
        Assert.Equal(
            $"{notices.Count} admin true {notices.Count}",
            await cluster.AtHomeAsync($"SELECT concat_ws(' ', n, who, (at IS NOT NULL)::text, (SELECT count(*) FROM {t}_log)) FROM {t} WHERE id + 0 = {Key}"));
    }

    [Theory]
    [InlineData("UPDATE {t} SET seen = seen + 1 WHERE id = {other};")]
    [InlineData("UPDATE {t} SET seen = seen + 1 WHERE id + 0 = {other};")]
    [InlineData("BEGIN UPDATE {t} SET seen = seen + 1 WHERE id = {other}; EXCEPTION WHEN OTHERS THEN NULL; END;")]
    [InlineData("EXECUTE 'UPDATE {t} SET seen = seen + 1 WHERE id = {other}';")]
    [InlineData("NEW.seen := NEW.seen + (SELECT count(*) FROM {t} WHERE id > 0) - 10;")]
    [InlineData("NEW.seen := nextval('s_{t}'); PERFORM pg_backend_pid();")]
    [InlineData("BEGIN PERFORM txid_current(); NEW.seen := NEW.seen + 1; EXCEPTION WHEN OTHERS THEN NULL; END;")]
    [InlineData("FOR NEW.seen IN SELECT sum(n) + 1 FROM {t} LOOP END LOOP;")]
    public async Task One_that_needs_more_has_its_effect_once(string body)
    {
        string t = await cluster.TableAsync(", seen int DEFAULT 0");
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({cluster.OtherKeys[0]});
            CREATE SEQUENCE s_{t};
            CREATE FUNCTION f_{t}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {body.Replace("{t}", t).Replace("{other}", $"{cluster.OtherKeys[0]}")} RETURN NEW; END $$;
            CREATE TRIGGER more BEFORE UPDATE OF n ON {t} FOR EACH ROW EXECUTE FUNCTION f_{t}()
            """);
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {Key}");

        for (int i = 0; i < Runs; i++)
        {
            await RunAsync(client, $"UPDATE {t} SET n = n + 1 WHERE id = {Key}");
        }

        Assert.Equal($"{Runs} {Runs}", await cluster.AtHomeAsync($"SELECT sum(n) || ' ' || sum(seen) FROM {t}"));
    }

    [Fact]
    public async Task A_function_that_writes_is_direct_unless_it_needs_the_home()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({cluster.OtherKeys[0]}), ({cluster.HomeKey});
            CREATE FUNCTION add_{t}(key bigint) RETURNS int LANGUAGE plpgsql AS $$
            DECLARE total int;
            BEGIN
                UPDATE {t} SET n = n + 1 WHERE id = key RETURNING n INTO STRICT total;
                RETURN total;
            EXCEPTION WHEN no_data_found THEN RETURN -1;
            END $$
            """);
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();

        await cluster.UntilDirectAsync(client, $"SELECT add_{t}({Key})");
        await cluster.UntilDirectAsync(client, $"SELECT add_{t}({cluster.OtherKeys[0]})");

        Assert.Equal((1, true), await cluster.TellAsync(client, $"SELECT add_{t}({cluster.HomeKey})"));
        await cluster.UntilDirectAsync(client, $"SELECT add_{t}({cluster.Keys[20]})");
        Assert.Equal(-1, await RunAsync(client, $"SELECT add_{t}({cluster.Keys[20]})"));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    public async Task A_view_is_written_through_its_triggers(string instance)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE VIEW v_{t} AS SELECT * FROM {t};
            CREATE FUNCTION f_{t}() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                INSERT INTO {t} VALUES (NEW.id, NEW.n) ON CONFLICT (id) DO UPDATE SET n = {t}.n + NEW.n;
                RETURN NEW;
            END $$;
            CREATE TRIGGER own INSTEAD OF INSERT OR UPDATE ON v_{t} FOR EACH ROW EXECUTE FUNCTION f_{t}()
            """);
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT n FROM v_{t} WHERE id = {Key}");

        foreach (long key in (long[])[Key, cluster.OtherKeys[0]])
        {
            await RunAsync(client, $"INSERT INTO v_{t} VALUES ({key}, 1)");
            await RunAsync(client, $"UPDATE v_{t} SET n = 10 WHERE id = {key}");
        }

        Assert.Equal(22L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_row_whose_key_a_trigger_changes_comes_to_its_place_and_needs_its_parent()
    {
        string parents = await cluster.TableAsync(), t = await cluster.TableAsync($", parent bigint REFERENCES {parents}");
        await cluster.AtHomeAsync(
            $"""
            CREATE FUNCTION f_{t}() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                IF NEW.n = 1 THEN NEW.id := {cluster.OtherKeys[0]}; ELSIF NEW.n = 2 THEN NEW.parent := -1; END IF;
                RETURN NEW;
            END $$;
            CREATE TRIGGER move BEFORE UPDATE ON {t} FOR EACH ROW EXECUTE FUNCTION f_{t}()
            """);
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await cluster.UntilDirectAsync(client, $"UPDATE {t} SET n = 0 WHERE id = {Key}");

        Assert.Equal("23503", await StateOfAsync(client, $"UPDATE {t} SET n = 2 WHERE id = {Key}"));
        await RunAsync(client, $"UPDATE {t} SET n = 1 WHERE id = {Key}");

        Assert.Equal(1, await RunAsync(client, $"SELECT n FROM {t} WHERE id = {cluster.OtherKeys[0]}"));
        Assert.Equal(10L, await RunAsync(client, $"SELECT count(*) FROM {t}"));
    }

    [Fact]
    public async Task A_deferred_trigger_runs_at_the_owner_when_its_round_commits()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE FUNCTION f_{t}() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN UPDATE {t} SET n = NEW.n WHERE id = {cluster.Keys[1]}; RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER late AFTER UPDATE ON {t} INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.id = {Key})
            EXECUTE FUNCTION f_{t}()
            """);
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();

        await cluster.UntilDirectAsync(client, $"UPDATE {t} SET n = n + 1 WHERE id = {Key}");

        Assert.Equal(2L, await cluster.AtHomeAsync($"SELECT count(*) FROM {t} WHERE n = (SELECT max(n) FROM {t})"));
    }

    [Fact]
    public async Task A_deferred_trigger_waits_for_the_commit()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE FUNCTION f_{t}() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no''; END';
            CREATE CONSTRAINT TRIGGER late AFTER UPDATE ON {t} INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION f_{t}()
            """);
        await using NpgsqlConnection client = await cluster.BeginAsync(t, statement: $"SELECT n FROM {t} WHERE id = {Key}");

        await RunAsync(client, $"UPDATE {t} SET n = 1 WHERE id = {Key}");

        Assert.Equal("P0001", await StateOfAsync(client, "COMMIT"));
        Assert.Equal("P0001", await StateOfAsync(client, $"UPDATE {t} SET n = 1 WHERE id = {Key}"));
    }

    [Theory]
    [InlineData("BEGIN UPDATE {t} SET n = 1 WHERE id = {second}; RAISE 'back'; EXCEPTION WHEN OTHERS THEN NULL; END;", false)]
    [InlineData("BEGIN UPDATE {t} SET n = 1 WHERE id = {second}; RAISE 'back'; EXCEPTION WHEN OTHERS THEN NULL; END;", true)]
    [InlineData("UPDATE {t} SET n = 0 WHERE id = {second}; PERFORM count(*) FROM {t};", false)]
    [InlineData("UPDATE {t} SET n = 0 WHERE id = {second}; PERFORM count(*) FROM {t};", true)]
    public async Task No_direct_update_passes_a_function_at_the_home_that_has_the_row(string body, bool isTrigger)
    {
        string t = await cluster.TableAsync(", slow int");
        await cluster.AtHomeAsync(
            $"""
            CREATE FUNCTION f_{t}(before int) RETURNS int LANGUAGE plpgsql AS $$
            BEGIN
                {body.Replace("{t}", t).Replace("{second}", $"{cluster.Keys[1]}")}
                PERFORM pg_advisory_xact_lock({Key});
                RETURN before + 1;
            END $$;
            CREATE FUNCTION g_{t}() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := f_{t}(OLD.n); RETURN NEW; END';
            CREATE TRIGGER slow BEFORE UPDATE OF slow ON {t} FOR EACH ROW EXECUTE FUNCTION g_{t}()
            """);
        await using NpgsqlConnection direct = await cluster.Processes["i2"].OpenAsync(), atHome = await cluster.Processes["i1"].OpenAsync(), stopper = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(atHome, "SET direct_statements = off");
        await RunAsync(stopper, $"SELECT pg_advisory_lock({Key})");
        await RunAsync(direct, "SET lock_timeout = 100");
        await cluster.UntilDirectAsync(direct, $"UPDATE {t} SET n = 0 WHERE id = {Key}");

        Task calling = RunAsync(atHome, $"UPDATE {t} SET {(isTrigger ? "slow = 1" : $"n = f_{t}(n)")} WHERE id = {Key}");
        await cluster.Processes.UntilAsync("the function waits", async () => await cluster.AtHomeAsync("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted") is 1L);
        Assert.Equal("55P03", await StateOfAsync(direct, $"UPDATE {t} SET n = n + 1 WHERE id = {Key}"));

        await RunAsync(stopper, "SELECT pg_advisory_unlock_all()");
        await calling;
        Assert.Equal(1L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }
}
