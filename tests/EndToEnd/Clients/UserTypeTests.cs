using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Enums, domains and composite types over the wire, where Npgsql sends and takes them in binary, and in the files.</summary>
public sealed class UserTypeTests : IDisposable
{
    private const string Definitions = """
        CREATE TYPE mood AS ENUM ('sad', 'happy');
        CREATE DOMAIN positive AS int CHECK (VALUE > 0);
        CREATE TYPE place AS (city text, mood mood, floor positive);
        CREATE TABLE people (id positive PRIMARY KEY, mood mood NOT NULL DEFAULT 'sad', moods mood[], home place);
        CREATE INDEX ON people (mood)
        """;

    private const string Rows = """
        ALTER TYPE mood ADD VALUE 'fine' BEFORE 'happy';
        INSERT INTO people VALUES (1, 'happy', '{fine}', '(Perm,sad,3)'), (2, 'fine', NULL, NULL), (3, DEFAULT, '{}', '(,,)')
        """;

    private const string InOrder = """(3,sad,{},"(,,)") (2,fine,,) (1,happy,{fine},"(Perm,sad,3)")""";

    private readonly TempDirectory directory = new();

    private enum Mood { Sad, Fine, Happy }

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Npgsql_maps_them_and_a_prepared_statement_takes_a_new_label()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync(Definitions);
        await using NpgsqlDataSource source = new NpgsqlDataSourceBuilder(instance.ConnectionString).MapEnum<Mood>("mood").MapComposite<Place>("place").Build();
        await using NpgsqlConnection connection = await source.OpenConnectionAsync();
        await using var insert = new NpgsqlCommand("INSERT INTO people VALUES ($1, $2, $3, $4)", connection);
        foreach (object value in (object[])[1, Mood.Happy, new[] { Mood.Sad, Mood.Happy }, new Place("Perm", Mood.Sad, 3)])
        {
            insert.Parameters.Add(new NpgsqlParameter { Value = value });
        }

        await insert.PrepareAsync();
        await insert.ExecuteNonQueryAsync();
        await instance.ScalarAsync("ALTER TYPE mood ADD VALUE 'fine' BEFORE 'happy'");
        (insert.Parameters[0].Value, insert.Parameters[1].Value) = (2, Mood.Fine);
        await insert.ExecuteNonQueryAsync();
        (insert.Parameters[0].Value, insert.Parameters[3].Value) = (3, new Place("Perm", Mood.Fine, 0));
        PostgresException refused = await Assert.ThrowsAsync<PostgresException>(insert.ExecuteNonQueryAsync);
        Assert.Equal(("23514", "positive", "positive_check"), (refused.SqlState, refused.DataTypeName, refused.ConstraintName));

        await using (NpgsqlBinaryImporter copy = await connection.BeginBinaryImportAsync("COPY people (id, mood, home) FROM STDIN (FORMAT BINARY)"))
        {
            await copy.WriteRowAsync(default, 4, Mood.Sad, new Place("Omsk", Mood.Fine, 1));
            await copy.CompleteAsync();
        }

        await using var select = new NpgsqlCommand("SELECT id, mood, coalesce(moods, '{}'), home FROM people ORDER BY mood", connection);
        await using NpgsqlDataReader reader = await select.ExecuteReaderAsync();
        var rows = new List<(int, Mood, int, Place)>();
        while (await reader.ReadAsync())
        {
            rows.Add((reader.GetInt32(0), reader.GetFieldValue<Mood>(1), reader.GetFieldValue<Mood[]>(2).Length, reader.GetFieldValue<Place>(3)));
        }

        Assert.Equal([(4, Mood.Sad, 0, new("Omsk", Mood.Fine, 1)), (2, Mood.Fine, 2, new("Perm", Mood.Sad, 3)), (1, Mood.Happy, 2, new("Perm", Mood.Sad, 3))], rows);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task They_outlast_kill_9_and_a_restored_table_brings_those_that_are_gone()
    {
        string shelf = directory.Sub("shelf");
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--backup-dir", shelf);
        await instance.ScalarAsync(Definitions);
        await instance.ScalarAsync(Rows);
        instance.Kill();
        await instance.StartAgainAsync();
        Assert.Equal(InOrder, await RowsAsync(instance, "people"));
        await instance.ScalarAsync("BACKUP");

        await instance.ScalarAsync("DROP TABLE people; DROP TYPE place, positive; ALTER TYPE mood RENAME VALUE 'fine' TO 'good'");
        string[] restore = ["restore", "--path", shelf, "--peer", instance.IprotoAddress, "--table", "people"];
        Assert.Contains("so it is called mood1", await Peer.PicodataAsync(3, restore), StringComparison.Ordinal);
        Assert.Equal(InOrder, await RowsAsync(instance, "people"));
        await instance.ScalarAsync("DROP TABLE people; DROP TYPE place, positive, mood, mood1");
        await Peer.PicodataAsync(0, restore);
        Assert.Equal(InOrder, await RowsAsync(instance, "people"));
        Assert.Equal("23514", (await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync("INSERT INTO people VALUES (0)"))).SqlState);
    }

    private static Task<object?> RowsAsync(InstanceProcess instance, string table) =>
        instance.ScalarAsync($"SELECT string_agg(p::text, ' ') FROM (SELECT * FROM {table} WHERE mood >= 'sad' ORDER BY mood) p");

    private sealed record Place(string City, Mood Mood, int Floor);
}
