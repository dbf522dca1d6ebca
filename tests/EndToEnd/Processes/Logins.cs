using Npgsql;

namespace Picodata.EndToEnd;

internal static class Logins
{
    /// <summary>Returns the SQLSTATE of the refusal, or an empty text.</summary>
    public static async Task<string> TryAsync(InstanceProcess at, string user, string password, string options = "")
    {
        var settings = new NpgsqlConnectionStringBuilder(at.ConnectionString)
        {
            Username = user,
            Password = password,
            Options = options,
            Timeout = 120,
            SslMode = SslMode.Disable,
        };
        await using var connection = new NpgsqlConnection(settings.ToString());
        try
        {
            await connection.OpenAsync();
            return "";
        }
        catch (PostgresException refused)
        {
            return refused.SqlState;
        }
    }
}
