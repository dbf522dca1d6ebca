using System.Globalization;
using Picodata.Cluster;
using Picodata.Sql;

namespace Picodata.Server;

/// <param name="Instances">The instances that were online, and so were asked for their sums.</param>
/// <param name="Warnings">The warnings of the query. They name the instances that have not answered.</param>
/// <param name="Statements">Ordered by total time, the largest first.</param>
internal sealed record StatementsAnswer(DateTimeOffset At, string[] Instances, string[] Warnings, StatementCost[] Statements);

/// <summary>A row of <c>pg_stat_statements</c>, or the sum of one user's rows in a database if their texts are hidden.</summary>
/// <param name="Id">The <c>queryid</c>. It is a string because JavaScript rounds 64-bit numbers. Null for hidden texts.</param>
/// <param name="User">Empty for a dropped user; likewise <paramref name="Database"/>.</param>
internal sealed record StatementCost(
    string? Id, string User, string Database, string? Query, long Calls, long Rows, double Seconds, double MaxSeconds);

/// <summary>Reads <c>pg_stat_statements</c> for the web UI.</summary>
internal static class StatementCosts
{
    public static readonly string Query = $"""
        SET search_path = pg_catalog;
        SELECT queryid, rolname, datname, query, sum(calls), sum(rows), sum(total_exec_time), max(max_exec_time)
        FROM pg_stat_statements LEFT JOIN pg_roles r ON r.oid = userid LEFT JOIN pg_database d ON d.oid = dbid
        GROUP BY 1, 2, 3, 4 ORDER BY 7 DESC LIMIT {StatementTotals.MostStatements}
        """;

    /// <param name="reply">The reply to <see cref="Query"/>.</param>
    public static StatementsAnswer Read(QueryReply reply, ClusterModel model, DateTimeOffset at) => new(
        at, [.. model.Instances.Values.Where(row => row.IsOnline).OrderBy(row => row.RaftId).Select(row => row.Name)], reply.Notices,
        [.. reply.Last.Rows.Select(Read)]);

    private static StatementCost Read(string?[] row) => new(
        row[0], row[1] ?? "", row[2] ?? "", row[0] is null ? null : row[3], long.Parse(row[4]!, CultureInfo.InvariantCulture),
        long.Parse(row[5]!, CultureInfo.InvariantCulture), Seconds(row[6]!), Seconds(row[7]!));

    private static double Seconds(string milliseconds) => Math.Round(double.Parse(milliseconds, CultureInfo.InvariantCulture) / 1000, 7);
}
