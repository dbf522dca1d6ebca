using System.Text;
using Xunit;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A session in another encoding than UTF-8 has direct statements, and gets the same bytes as without them.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectEncodingTests(DirectCluster cluster)
{
    private static readonly Encoding Cyrillic = CodePagesEncodingProvider.Instance.GetEncoding(1251)!;

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task The_bytes_are_the_same(string instance)
    {
        string t = await cluster.TableAsync(", имя text CHECK (имя <> 'нет'), \"漢\" text DEFAULT '漢'");
        string row = $"{t} WHERE id = {cluster.Keys[0]}", write = $"UPDATE {t} SET имя = $1 WHERE id = {cluster.Keys[0]} RETURNING имя";
        await cluster.AtHomeAsync(
            $"CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5; ALTER TABLE {t} OWNER TO raw_{t}; UPDATE {t} SET \"漢\" = NULL "
            + $"WHERE id = {cluster.Keys[0]}");
        byte[] atHome = Query("SELECT FROM pg_am WHERE false");
        (bool IsDirect, byte[] Round)[] rounds =
        [
            (false, Query("SET client_encoding = 'WIN1251'")),
            (true, Ask($"UPDATE {t} SET имя = 'Ёж' WHERE id = {cluster.Keys[0]} RETURNING имя, length(имя)")),

            // These bytes are also UTF-8, for one letter.
            (true, Ask($"SELECT length('Рђ') FROM {row}")),
            (true, [.. Prepare("", write), .. Run("", "Щука")]),
            (false, [.. Prepare("", write), .. Run("", "нет")]),
            (false, Ask($"SELECT * FROM {t} WHERE id = {cluster.Keys[1]}")),
            (false, Message('Q', [.. "SELECT '"u8, 0x98, .. "'\0"u8])),

            // The session hears of one statement from the client's instance, and tells that instance of the other.
            (false, [.. Prepare("всё", $"SELECT *, $1 || 'я' FROM {row}"), .. Message('D', Encoded("Sвсё")), .. Sync]),
            (true, Run("всё", "а")),
            (false, [.. atHome, .. Message('D', Encoded("Sвсё")), .. Run("всё", "б")]),
            (false, [.. Prepare("два", write), .. Step("SELECT FROM pg_am WHERE false"), .. Sync]),
            (true, Run("два", "Юг")),
            (false, Query("SELECT name FROM pg_prepared_statements ORDER BY 1")),
            (false, [.. Message('C', Encoded("Sдва")), .. Sync]),
            (false, Run("два", "Юг")),

            // A block is handed over with its savepoint and its setting.
            (false, Ask("BEGIN; SAVEPOINT точка; SET LOCAL search_path = схема, public")),
            (true, Ask($"UPDATE {t} SET имя = 'блок' WHERE id = {cluster.Keys[0]}")),
            (false, [.. atHome, .. Ask($"SHOW search_path; ROLLBACK TO точка; SELECT имя FROM {row}; COMMIT")]),
            (false, Query("RESET client_encoding")),
            (true, Query($"SELECT имя FROM {row}")),
            (false, [.. Bind("всё", "в"), .. Execute, .. Sync]),
        ];
        List<string> expected = await TalkAsync(cluster.Processes[instance], $"raw_{t}", "off", rounds.Select(round => round.Round));
        Assert.Contains(expected, answer => answer.Contains("Ùóêà", StringComparison.Ordinal));

        await cluster.Processes.UntilAsync("all that can be direct was", async () =>
        {
            double before = await cluster.CountAsync();
            Assert.Equal(expected, await TalkAsync(cluster.Processes[instance], $"raw_{t}", "on", rounds.Select(round => round.Round)));
            return await cluster.CountAsync() - before >= rounds.Count(round => round.IsDirect);
        });
    }

    private static byte[] Encoded(string text) => [.. Cyrillic.GetBytes(text), 0];

    private static byte[] Ask(string sql) => Message('Q', Encoded(sql));

    private static byte[] Prepare(string name, string sql) => Message('P', Encoded(name), Encoded(sql), [0, 0]);

    private static byte[] Run(string name, string value) =>
        [.. Message('B', [0], Encoded(name), [0, 0, 0, 1], Int32(value.Length), Cyrillic.GetBytes(value), [0, 0]), .. Execute, .. Sync];
}
