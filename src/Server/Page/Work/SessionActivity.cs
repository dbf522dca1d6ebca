using System.Globalization;

namespace Picodata.Server;

/// <param name="Instance">Where they run: the home's primary.</param>
/// <param name="Sessions">Those that work first, the slowest at the top.</param>
internal sealed record SessionsAnswer(string Instance, SessionAnswer[] Sessions);

/// <summary>A row of <c>pg_stat_activity</c>. For the session of another user, the state is empty and the times are 0.</summary>
/// <param name="Seconds">Since its statement began; in an idle transaction since that began; else since it is idle.</param>
/// <param name="SessionStart">Microseconds since 1970, as <paramref name="StatementStart"/>.</param>
/// <param name="Query">Its beginning, when it is long.</param>
/// <param name="BlockedBy">Sessions whose locks it waits for; 0 stands for a prepared transaction.</param>
internal sealed record SessionAnswer(int Pid, string User, string Database, string Application, string? Address, string State, bool WaitsForLock, double Seconds, long SessionStart, long? StatementStart, string Query, int[]? BlockedBy)
{
    /// <summary>Never null: a primary of 0.2.0 does not send this field.</summary>
    public int[] BlockedBy { get; } = BlockedBy ?? [];
}

/// <summary>The statements by which the page looks at sessions and stops them.</summary>
internal static class SessionActivity
{
    public static readonly string Query = $"""
        SELECT pid, usename, datname, application_name, client_addr, state, wait_event_type,
            extract(epoch FROM clock_timestamp() - coalesce(CASE WHEN state = 'active' THEN query_start WHEN state <> 'idle' THEN xact_start END, state_change, backend_start))::float8,
            {Microseconds("backend_start")}, {Microseconds("query_start")}, left(query, 2000),
            CASE WHEN state = 'active' THEN array_to_string(pg_blocking_pids(pid), ' ') END
        FROM pg_catalog.pg_stat_activity WHERE pid <> pg_backend_pid()
        """;

    /// <summary>Numbers of sessions begin anew at another primary, and a session goes on to its next statement: what was not seen is not hit.</summary>
    public static string Signal(HomeOrder order)
    {
        (string function, string column) = order.Work == HomeWork.Cancel ? ("pg_cancel_backend", "query_start") : ("pg_terminate_backend", "backend_start");
        string seen = order.Start is { } start ? $" AND {Microseconds(column)} = {start}" : "";
        return $"SELECT {function}(pid) FROM pg_catalog.pg_stat_activity WHERE pid = {order.Pid} AND pid <> pg_backend_pid(){seen}";
    }

    /// <param name="result">Of <see cref="Query"/>.</param>
    public static SessionsAnswer Read(string instance, PgResult result) =>
        new(instance, [.. result.Rows.Select(Read).OrderBy(session => session.State switch { "active" => 0, "idle" => 2, _ => 1 }).ThenByDescending(session => session.Seconds)]);

    private static string Microseconds(string column) => $"(extract(epoch FROM {column}) * 1000000)::int8";

    private static SessionAnswer Read(string?[] row) => new(
        int.Parse(row[0]!, CultureInfo.InvariantCulture), row[1] ?? "", row[2] ?? "", row[3] ?? "", row[4], row[5] ?? "", row[6] == "Lock",
        Math.Max(0, double.Parse(row[7] ?? "0", CultureInfo.InvariantCulture)), long.Parse(row[8] ?? "0", CultureInfo.InvariantCulture),
        row[9] is { } start ? long.Parse(start, CultureInfo.InvariantCulture) : null, row[10] ?? "",
        [.. (row[11] ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pid => int.Parse(pid, CultureInfo.InvariantCulture))]);
}
