using Npgsql;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Puts the result of a statement into a text, so that two runs can be compared.</summary>
internal static class Outcome
{
    /// <summary>The first value, or the SQLSTATE.</summary>
    public static async Task<string> OfAsync(NpgsqlConnection client, string sql)
    {
        try
        {
            return $"{await DirectCluster.RunAsync(client, sql) ?? "no row"}";
        }
        catch (PostgresException error)
        {
            return $"error {error.SqlState}";
        }
    }
}
