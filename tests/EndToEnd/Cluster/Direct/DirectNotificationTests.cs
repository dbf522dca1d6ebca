using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Direct transactions send their notifications as those of the home do (docs/internals/direct.md#notifications).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectNotificationTests(DirectCluster cluster)
{
    /// <param name="messages">W writes a row whose trigger sends "w", X does so at another owner, and E fails after that.</param>
    [Theory]
    [InlineData("i3", "W", "w", true)]
    [InlineData("i2", "NOTIFY c, 'a'; W; W", "a w", true)]
    [InlineData("i3", "E", "", true)]
    [InlineData("i1", "BEGIN|W|NOTIFY c, 'a'|X|COMMIT", "w a", true)]
    [InlineData("i3", "BEGIN|W|ROLLBACK", "", true)]
    [InlineData("i3", "BEGIN|NOTIFY c, 'a'|SAVEPOINT s|NOTIFY c, 'b'|ROLLBACK TO s; NOTIFY c, 'd'|W; COMMIT", "a d w", true)]
    [InlineData("i2", "BEGIN|X|SAVEPOINT s|NOTIFY c, 'a'|E|ROLLBACK TO s|COMMIT", "w", true)]
    [InlineData("i3", "BEGIN|W|SAVEPOINT s|NOTIFY c, 'a'|SELECT pg_backend_pid()|ROLLBACK TO s|NOTIFY c, 'w'|COMMIT", "w", false)]
    [InlineData("i1", "BEGIN|W|NOTIFY c, 'a'|SELECT pg_backend_pid()|COMMIT", "w a", false)]
    [InlineData("i2", "BEGIN|NOTIFY c, 'a'|COMMIT", "a", false)]
    [InlineData("i2", "W; COMMIT; NOTIFY c, 'a'", "w a", false)]
    [InlineData("i3", "BEGIN|W|ROLLBACK; NOTIFY c, 'a'", "a", false)]
    public async Task Listeners_get_what_was_committed(string instance, string messages, string expected, bool isDirect)
    {
        string t = await TableAsync("'w'");
        await using NpgsqlConnection listener = await cluster.Processes["i2"].OpenAsync();
        List<(int Sender, string Payload)> heard = await ListenAsync(listener);
        messages = System.Text.RegularExpressions.Regex.Replace(messages, @"\b[WXE]\b", step => step.Value == "X"
            ? Add(t, cluster.OtherKeys[0])
            : Add(t, cluster.Keys[0]) + (step.Value == "E" ? "; SELECT 1 / 0" : ""));

        await cluster.Processes.UntilAsync("the transaction ends where it should", async () =>
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {cluster.Keys[0]}");
            heard.Clear();
            foreach (string sql in messages.Split('|'))
            {
                await Outcome.OfAsync(client, sql);
            }

            await DrainAsync(listener, heard);
            Assert.Equal(expected.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(payload => (client.ProcessID, payload)), heard);
            return isDirect.Equals(await cluster.AtHomeAsync(WasDirect(client)));
        });
    }

    [Fact]
    public async Task They_come_in_the_order_of_the_commits()
    {
        string t = await TableAsync("NEW.n::text"), add = Add(t, cluster.Keys[0]);
        await using NpgsqlConnection listener = await cluster.Processes["i3"].OpenAsync();
        List<(int Sender, string Payload)> heard = await ListenAsync(listener);
        (string At, string Sql)[] writers =
            [("i1", add), ("i2", $"BEGIN; {add}; COMMIT"), ("i3", add), ("i1", $"{add}; SELECT pg_backend_pid()")];

        await Task.WhenAll(writers.Select(async writer =>
        {
            await using NpgsqlConnection client = await cluster.Processes[writer.At].OpenAsync();
            for (int round = 0; round < 50; round++)
            {
                await RunAsync(client, writer.Sql);
            }
        }));

        await DrainAsync(listener, heard);
        Assert.Equal(Enumerable.Range(1, 200).Select(n => $"{n}"), heard.Select(sent => sent.Payload));
    }

    [Fact]
    public async Task A_listener_has_its_own_notification_with_its_answer()
    {
        string t = await TableAsync("'w'");
        await using NpgsqlConnection listener = await cluster.Processes["i2"].OpenAsync();
        List<(int Sender, string Payload)> heard = await ListenAsync(listener);

        await RunAsync(listener, Add(t, cluster.Keys[0]));

        Assert.Equal([(listener.ProcessID, "w")], heard);
    }

    private static string Add(string table, long key) => $"UPDATE {table} SET n = n + 1 WHERE id = {key}";

    private static async Task<List<(int Sender, string Payload)>> ListenAsync(NpgsqlConnection listener)
    {
        List<(int, string)> heard = [];
        listener.Notification += (_, sent) => heard.Add((sent.PID, sent.Payload));
        await RunAsync(listener, "LISTEN c");
        return heard;
    }

    /// <summary>A notification of the home comes after all earlier ones.</summary>
    private async Task DrainAsync(NpgsqlConnection listener, List<(int Sender, string Payload)> heard)
    {
        await cluster.AtHomeAsync("NOTIFY c, 'end'");
        while (heard is not [.., (_, "end")])
        {
            Assert.True(await listener.WaitAsync(TimeSpan.FromMinutes(1)));
        }

        heard.RemoveAt(heard.Count - 1);
    }

    private async Task<string> TableAsync(string payload)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({cluster.OtherKeys[0]});
            CREATE FUNCTION tell_{t}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_notify('c', {payload}); RETURN NEW; END $$;
            CREATE TRIGGER tell AFTER UPDATE ON {t} FOR EACH ROW EXECUTE FUNCTION tell_{t}()
            """);
        return t;
    }
}
