using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Does at the home's primary what the web UI asks for, after checking the visitor. Thread-safe.</summary>
internal sealed class HomeDesk(
    InstanceContext here, Membership member, VisitorSql sql, PageUsers users, ShelfLook shelf, BackupJobs jobs, SpaceSizes sizes)
{
    public const string Procedure = ".proc_page_order";

    private bool IsPrimary => sql.IsOpen && member.IsHome;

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
            HomeWork.ListSessions => new HomeAnswer(Sessions: await ListSessionsAsync(order, cancel)),
            HomeWork.ListStatements => new HomeAnswer(Statements: await ListStatementsAsync(order, cancel)),
            HomeWork.ListTables => new HomeAnswer(Tables: await ListTablesAsync(order, cancel)),
            HomeWork.Cancel or HomeWork.Terminate => new HomeAnswer(Signal: await SignalAsync(order, cancel)),
            HomeWork.ListBackups => new HomeAnswer(Backups: await shelf.TellAsync(order.Visitor, isPrimary: true, jobs.Last, cancel)),
            HomeWork.BackUp or HomeWork.BackUpChanges => new HomeAnswer(Job: jobs.BackUp(order, limit => sql.ConnectAsync(order, limit))),
            HomeWork.Verify or HomeWork.RestoreOnTrial => new HomeAnswer(Job: jobs.Verify(order)),
            _ => throw HttpRefusal.Unavailable($"{member.Self.Name} runs version {ProgramVersion.Text}, which does not support this request"),
        };
    }

    private async Task<SessionsAnswer> ListSessionsAsync(HomeOrder order, CancellationToken cancel) =>
        SessionActivity.Read(member.Self.Name, (await sql.QueryAsync(order, SessionActivity.Query, cancel)).Last);

    private async Task<SignalAnswer> SignalAsync(HomeOrder order, CancellationToken cancel) =>
        new((await sql.QueryAsync(order, SessionActivity.Signal(order), cancel)).Last.Rows is [["t"]]);

    private async Task<StatementsAnswer> ListStatementsAsync(HomeOrder order, CancellationToken cancel) =>
        StatementCosts.Read(await sql.QueryAsync(order, StatementCosts.Query, cancel), member.Model, here.Time.GetUtcNow());

    private async Task<TablesAnswer> ListTablesAsync(HomeOrder order, CancellationToken cancel) =>
        TableSizes.Read(order, await sql.QueryAsync(order, TableSizes.Query, cancel), await sizes.GatherAsync(cancel));
}
