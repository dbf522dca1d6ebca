using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// Does at the home's primary what a page asks for. Statements run in an SQL session of the visitor, one for each order, so that rights, limits and the audit log
/// are those of SQL. Thread-safe.
/// </summary>
internal sealed class HomeDesk(InstanceContext here, Membership member, InstanceSql sql, PageUsers users, ShelfLook shelf, BackupJobs jobs)
{
    public const string Procedure = ".proc_page_order";

    /// <summary>A primary without a lease holds its answers back.</summary>
    private static readonly TimeSpan StatementLimit = TimeSpan.FromSeconds(5);

    private readonly PgConnectionService door = new(sql.Engine, new PgWireOptions { IsProved = true, Gate = here.Gate }, here.Time, here.Loggers.CreateLogger("Http"));

    private bool IsPrimary => sql.Role.IsOpen && member.IsHome;

    /// <summary>Its sessions end with the engine, as all others do.</summary>
    public void OpenDoor() => sql.Role.Doors.Add(door);

    /// <summary>Why a visitor's session is over; null while it is not. Only the home's primary knows who is locked out.</summary>
    public HttpRefusal? WhyEnded(UserStanding? standing, Visitor visitor) =>
        standing is null ? HttpRefusal.SessionEnded($"user \"{visitor.User}\" may not log in any more")
        : standing.Stamp != visitor.Stamp ? HttpRefusal.SessionEnded($"the password of user \"{visitor.User}\" was changed")
        : standing.IsLockedOut && IsPrimary ? HttpRefusal.SessionEnded($"user \"{visitor.User}\" is locked out")
        : null;

    public async Task<HomeAnswer> AnswerAsync(HomeOrder order, CancellationToken cancel)
    {
        if (!IsPrimary || users.Current is not { } known)
        {
            throw HttpRefusal.Unavailable("no instance can run SQL sessions right now");
        }

        if (WhyEnded(known.StandingOf(order.Visitor.User), order.Visitor) is { } refusal)
        {
            throw refusal;
        }

        return order.Work switch
        {
            HomeWork.Confirm => new HomeAnswer(),
            HomeWork.ListSessions => new HomeAnswer(Sessions: SessionActivity.Read(member.Self.Name, await QueryAsync(order, SessionActivity.Query, cancel))),
            HomeWork.Cancel or HomeWork.Terminate => new HomeAnswer(Signal: new SignalAnswer((await QueryAsync(order, SessionActivity.Signal(order), cancel)).Rows is [["t"]])),
            HomeWork.ListBackups => new HomeAnswer(Backups: await shelf.TellAsync(order.Visitor, isPrimary: true, jobs.Last, cancel)),
            HomeWork.BackUp or HomeWork.BackUpChanges => new HomeAnswer(Job: jobs.BackUp(order, limit => ConnectAsync(order, limit))),
            HomeWork.Verify or HomeWork.RestoreOnTrial => new HomeAnswer(Job: jobs.Verify(order)),
            _ => throw HttpRefusal.Unavailable($"{member.Self.Name} runs version {ProgramVersion.Text}, which does not support this request"),
        };
    }

    private Task<PgClient> ConnectAsync(HomeOrder order, CancellationToken cancel) =>
        PgClient.BeginAsync(new LocalStream(door, order.Address), cancel, PgClient.FirstDatabase, order.Visitor.User, "picodata page");

    private async Task<PgResult> QueryAsync(HomeOrder order, string query, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(StatementLimit);
        try
        {
            using PgClient session = await ConnectAsync(order, limit.Token);
            return (await session.QueryAsync(query, limit.Token))[0];
        }
        catch (Exception failed) when (failed is PgServerException or IOException)
        {
            Exception reason = failed.InnerException as PgServerException ?? failed;
            throw reason is PgServerException { SqlState: SqlStates.InsufficientPrivilege } ? HttpRefusal.Forbidden(reason.Message) : HttpRefusal.Unavailable(reason.Message);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw HttpRefusal.Unavailable($"{member.Self.Name} has not answered within {StatementLimit.TotalSeconds:F0} s");
        }
    }
}
