using Picodata.Core;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>The results of a query's statements, and its notices.</summary>
internal sealed record QueryReply(IReadOnlyList<PgResult> Results, string[] Notices)
{
    public PgResult Last => Results[^1];
}

/// <summary>
/// Opens an SQL session of the visitor for each order, so that rights, limits and the audit log are those of SQL. The sessions stay out of
/// the statement statistics, which the web UI's polls would otherwise fill. Thread-safe.
/// </summary>
internal sealed class VisitorSql(InstanceContext here, Membership member, InstanceSql sql)
{
    /// <summary>A primary without a lease holds its answers back.</summary>
    private static readonly TimeSpan StatementLimit = TimeSpan.FromSeconds(5);

    private readonly PgConnectionService door = new(
        sql.Engine, new PgWireOptions { IsProved = true, IsCounted = false, Gate = here.Gate }, here.Time,
        here.Loggers.CreateLogger("Http"));

    public bool IsOpen => sql.Role.IsOpen;

    /// <summary>Its sessions end with the engine, as all others do.</summary>
    public void OpenDoor() => sql.Role.Doors.Add(door);

    public Task<PgClient> ConnectAsync(HomeOrder order, CancellationToken cancel)
    {
        // A NUL would end the name in the start-up packet, and the rest could name another user.
        string database = order.Database ?? PgClient.FirstDatabase;
        return database.Contains('\0', StringComparison.Ordinal)
            ? throw HttpRefusal.BadRequest("a database name must not contain a NUL character")
            : PgClient.BeginAsync(new LocalStream(door, order.Address), cancel, database, order.Visitor.User, "picodata page");
    }

    /// <summary>Throws <see cref="HttpRefusal"/> when the session or a statement fails.</summary>
    public async Task<QueryReply> QueryAsync(HomeOrder order, string query, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(StatementLimit);
        try
        {
            using PgClient session = await ConnectAsync(order, limit.Token);
            return new QueryReply(await session.QueryAsync(query, limit.Token), [.. session.Notices]);
        }
        catch (Exception failed) when (failed is PgServerException or IOException)
        {
            Exception reason = failed.InnerException as PgServerException ?? failed;
            throw (reason as PgServerException)?.SqlState switch
            {
                SqlStates.InsufficientPrivilege => HttpRefusal.Forbidden(reason.Message),
                SqlStates.InvalidCatalogName => HttpRefusal.NotFound(reason.Message),
                _ => HttpRefusal.Unavailable(reason.Message),
            };
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw HttpRefusal.Unavailable($"{member.Self.Name} has not answered within {StatementLimit.TotalSeconds:F0} s");
        }
    }
}
