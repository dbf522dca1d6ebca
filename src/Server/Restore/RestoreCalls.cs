using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Commands;

namespace Picodata.Server;

/// <summary>What the commands that restore into a running cluster say to it.</summary>
internal static class RestoreCalls
{
    /// <summary>Runs a RESTORE statement. Throws <see cref="ConfigException"/> when the cluster's version does not know it.</summary>
    /// <param name="request">The COPY data that follow the statement, if it takes any.</param>
    public static async Task<RestoreLine[]> RestoreAsync(
        this PgClient cluster, string step, CancellationToken cancel, ReadOnlyMemory<byte> request = default)
    {
        try
        {
            IReadOnlyList<PgResult> results = request.IsEmpty
                ? await cluster.QueryAsync($"RESTORE {step}", cancel)
                : await cluster.SendAsync($"RESTORE {step}", request, cancel);
            return [.. results[0].Rows.Select(RestoreLine.Parse)];
        }
        catch (PgServerException unknown) when (unknown.SqlState == SqlStates.SyntaxError && unknown.Message.Contains("\"RESTORE\""))
        {
            throw new ConfigException("the cluster runs a version before 0.3.0: upgrade it, or restore with the program of its version");
        }
    }

    /// <summary>Writes a line into the log of the home's primary.</summary>
    public static Task LogAsync(this PgClient cluster, string text, CancellationToken cancel) =>
        cluster.QueryAsync($"SELECT pico_log({PgClient.Literal(string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c)))})", cancel);
}
