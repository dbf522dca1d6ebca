using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>An instance without ICU serves everything that needs no collation, and says what is missing.</summary>
public sealed class MissingIcuTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Collated_rows_stay_readable_and_their_order_is_refused()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync("""
            CREATE TABLE words (id int PRIMARY KEY, w text COLLATE "ru-x-icu" UNIQUE); INSERT INTO words VALUES (1, 'ёж'), (2, 'жук')
            """);
        await RestartAsync(instance, directory.Sub("no-such-library"));

        Assert.Equal(1, await instance.ScalarAsync("SELECT id FROM words WHERE w = 'ёж'"));
        await instance.ScalarAsync("INSERT INTO words VALUES (3, 'еда')");
        foreach (string sql in new[] { "SELECT w FROM words ORDER BY w", "CREATE TABLE other (w text COLLATE \"en-x-icu\")" })
        {
            PostgresException error = await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync(sql));
            Assert.Contains("ICU", error.MessageText, StringComparison.Ordinal);
        }

        await RestartAsync(instance, "");
        Assert.Equal("еда ёж", await instance.ScalarAsync("SELECT string_agg(w, ' ' ORDER BY w) FROM words WHERE w < 'ж'"));
    }

    private static async Task RestartAsync(InstanceProcess instance, string library)
    {
        await instance.StopAsync();
        instance.Environment["PICODATA_ICU_LIBRARY"] = library;
        await instance.StartAgainAsync();
    }
}
