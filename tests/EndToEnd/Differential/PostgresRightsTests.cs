using Npgsql;
using Picodata.Peers;
using Picodata.Unit.Sql.Users;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The answers that the scripts of rights expect are really PostgreSQL's, and each marked difference is one.</summary>
[Trait("peer", "postgres")]
public sealed class PostgresRightsTests
{
    [Theory]
    [InlineData("code-owners")]
    [InlineData("privileges")]
    [InlineData("row-security")]
    public async Task PostgreSQL_gives_the_recorded_answers(string script)
    {
        await using PostgresPeer peer = await PostgresPeer.StartAsync(Peer.Require("initdb"));
        string differences = await UserScript.DifferencesAsync(script, (user, sql) => AnswerAsync(peer, user, sql), isPostgres: true);
        Assert.True(differences.Length == 0, differences);
    }

    private static async Task<string> AnswerAsync(PostgresPeer peer, string user, string sql)
    {
        try
        {
            await using var connection = new NpgsqlConnection($"{peer.ConnectionString};Username={user}");
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
            await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
            List<string> rows = [];
            do
            {
                while (await reader.ReadAsync())
                {
                    rows.Add($"({string.Join(',', Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue))})");
                }
            }
            while (await reader.NextResultAsync());
            return string.Join(' ', rows);
        }
        catch (PostgresException error)
        {
            return $"! {error.SqlState}";
        }
    }
}
