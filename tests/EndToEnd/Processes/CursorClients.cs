using Npgsql;
using Picodata.EndToEnd.Cluster;
using Xunit;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd;

/// <summary>
/// Clients whose blocks have a SET, Flush messages and a suspended portal. Each block raises the counters of a pair of keys,
/// which no other client uses. Whatever fails meanwhile:
/// 1. a portal returns each row once;
/// 2. all counters of a pair are equal, and have every acknowledged block;
/// 3. the SET lasts exactly if its block has committed.
/// </summary>
internal sealed class CursorClients : IAsyncDisposable
{
    private const int Clients = 2, PairsOfClient = 16, RowsOfKey = 5;
    private const string User = "fetcher", Password = "F3tcher-secret";

    private readonly RetryingClients clients;

    /// <summary>The bounds of each pair's counters. They differ after a commit whose outcome is unknown.</summary>
    private readonly (long Least, long Most)[] counters = new (long, long)[Clients * PairsOfClient];
    private int acknowledged;

    private CursorClients(Func<InstanceProcess[]> instances) => clients = new(instances);

    private int Acknowledged => Volatile.Read(ref acknowledged);

    /// <param name="instances">Those that clients may connect to now.</param>
    public static async Task<CursorClients> StartAsync(Func<InstanceProcess[]> instances)
    {
        var cursors = new CursorClients(instances);
        await instances()[0].ScalarAsync($"""
            CREATE TABLE counter (id int, k int, n bigint NOT NULL, PRIMARY KEY (id, k)) DISTRIBUTED BY (id);
            INSERT INTO counter SELECT id, k, 0
            FROM generate_series(0, {2 * cursors.counters.Length - 1}) id, generate_series(1, {RowsOfKey}) k;
            CREATE USER {User} PASSWORD '{Password}' USING md5;
            GRANT SELECT, UPDATE ON counter TO {User}
            """);
        foreach (int first in Enumerable.Range(0, Clients).Select(client => client * PairsOfClient))
        {
            cursors.clients.AddRaw(
                User, Password, (client, chance) => cursors.RaiseAsync(client, first + chance.Next(PairsOfClient), chance));
        }

        return cursors;
    }

    /// <summary>Throws if an instance has a part of some block.</summary>
    public static async Task CheckAsync(InstanceProcess copy) =>
        Assert.Equal(0L, await copy.ScalarAsync("SELECT count(*) FROM (SELECT FROM counter GROUP BY id / 2 HAVING min(n) < max(n)) torn"));

    /// <summary>Waits until so many more blocks are acknowledged.</summary>
    public Task GoOnAsync(int blocks)
    {
        int enough = Acknowledged + blocks;
        return clients.UntilAsync(() => Acknowledged >= enough, $"{enough} blocks with cursors are acknowledged");
    }

    /// <summary>Ends the clients, and returns a line for the test's output. Throws if anything was wrong at any time.</summary>
    public async Task<string> CloseAsync(InstanceProcess through)
    {
        await clients.StopAsync();
        await CheckAsync(through);
        foreach ((int pair, (long least, long most)) in counters.Index())
        {
            Assert.InRange((long)(await through.ScalarAsync($"SELECT max(n) FROM counter WHERE id = {2 * pair}"))!, least, most);
        }

        return $"{Acknowledged} blocks with cursors, none lost; clients saw {clients.Failures}";
    }

    public ValueTask DisposeAsync() => clients.DisposeAsync();

    /// <summary>Sends messages, and returns the first column of the rows up to the first answer of type <paramref name="last"/>.</summary>
    private static async Task<string?[]> AskAsync(RawClient client, byte[] messages, char last = 'Z')
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        await client.SendAsync(messages, limit.Token);
        var answers = new List<(char Type, byte[] Body)>();
        do
        {
            answers.Add(await client.ReadAsync(limit.Token));
        }
        while (answers[^1].Type != last && answers[^1].Type != 'E');

        var answer = new WireAnswer(answers);
        return answer.SqlState is { } state
            ? throw new PostgresException(answer.ErrorMessage!, "ERROR", "ERROR", state)
            : [.. answer.Rows.Select(row => row[0])];
    }

    private static async Task<long> RaiseKeyAsync(RawClient client, int key)
    {
        string?[] rows = await AskAsync(client, [.. Step($"UPDATE counter SET n = n + 1 WHERE id = {key} RETURNING n"), .. Flush], 'C');
        Assert.Equal(RowsOfKey, rows.Length);
        return long.Parse(Assert.Single(rows.Distinct())!);
    }

    private async Task RaiseAsync(RawClient client, int pair, Random chance)
    {
        string mark = $"{chance.NextInt64()}", query = $"SELECT k || ':' || n FROM counter WHERE id = {2 * pair} ORDER BY k";
        await AskAsync(client, Query("BEGIN"));
        await AskAsync(client, Query($"SET app.mark = '{mark}'"));
        long raised = await RaiseKeyAsync(client, 2 * pair);
        Assert.InRange(raised - 1, counters[pair].Least, counters[pair].Most);
        string?[] head = await AskAsync(client, [.. Open("c", query), .. Fetch("c", 2), .. Sync]);
        Assert.Equal(raised, await RaiseKeyAsync(client, 2 * pair + 1));

        // Some blocks become idle, so that a failure meets their open portals.
        await Task.Delay(chance.Next(4) == 0 ? 150 : 0);
        string?[] rest = await AskAsync(client, [.. Fetch("c", 0), .. Flush], 'C');
        Assert.Equal(Enumerable.Range(1, RowsOfKey).Select(k => $"{k}:{raised}"), [.. head, .. rest]);
        await AskAsync(client, [.. ClosePortal("c"), .. Sync]);

        bool commits = chance.Next(8) > 0;
        counters[pair] = (raised - 1, commits ? raised : raised - 1);
        await AskAsync(client, Query(commits ? "COMMIT" : "ROLLBACK"));
        counters[pair].Least = counters[pair].Most;
        Interlocked.Add(ref acknowledged, commits ? 1 : 0);
        Assert.Equal(commits, await AskAsync(client, Query("SELECT current_setting('app.mark', true)")) is [var kept] && kept == mark);
    }
}
