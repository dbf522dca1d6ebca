using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Lists all sessions, their table locks and their waits for one reader, with the direct work of their clients.</summary>
internal sealed class ClusterActivity(
    SqlEngine engine, SessionTransaction transaction, EvaluationContext evaluation, SessionIdentity identity, PendingNotices notices)
{
    /// <summary>The scans of one statement share the instances' answers for this long, so that a join asks only once.</summary>
    private static readonly TimeSpan Freshness = TimeSpan.FromMilliseconds(100);

    /// <summary>The reference is weak, so that an idle session keeps no answers.</summary>
    private (long? Statement, long At, WeakReference<DirectWork> Work, string[] Silent) asked;

    /// <summary>A statement may hold a password, so only its user, the members of that role and admin see it.</summary>
    /// <param name="withDirectWork">True asks all instances, and blocks meanwhile.</param>
    public List<SessionEntry> Sessions(bool withDirectWork)
    {
        DirectWork work = withDirectWork ? Ask() : new();
        (Dictionary<long, DirectActivity> direct, HashSet<long> waiters) = (BySession(work), [.. work.Waits.Select(wait => wait.Waiter)]);
        (UserCatalog users, uint actor) = (transaction.Users, identity.ViewerId);
        return [.. engine.Sessions.All.Select(session => users.SeesActivityOf(actor, session.Login.UserId)
            ? WithAdvisoryWait(session.ProcessId, session.Activity.Describe(
                direct.TryGetValue(session.DirectKey, out DirectActivity own) ? own : null, waiters.Contains(own.LockTicket)))
            : session.Activity.Describe(null, false) with { Query = "<insufficient privilege>", RemoteAddress = null, IsHidden = true })];
    }

    /// <summary>Asks all instances, and blocks meanwhile.</summary>
    public List<LockEntry> Locks()
    {
        DirectWork work = Ask();
        Dictionary<long, DirectActivity> direct = BySession(work);
        ILookup<long, TicketLock> away = work.Locks.ToLookup(held => held.Ticket);
        CatalogSnapshot catalog = transaction.Catalog.Catalog;
        var locks = new List<LockEntry>();
        foreach (SqlSession session in engine.Sessions.All)
        {
            locks.AddRange(session.Activity.Locks(catalog, away[direct.GetValueOrDefault(session.DirectKey).LockTicket]));
        }

        locks.AddRange(engine.Named.All.SelectMany(
            prepared => new NamedLocks().Describe(catalog, prepared.HolderId, prepared.Holder?.TableLocks() ?? [])));
        return locks;
    }

    /// <summary>Runs pg_blocking_pids. It may ask all instances, and block meanwhile.</summary>
    public IEnumerable<int> BlockersOf(int processId)
    {
        SqlSession? waiter = engine.Sessions.Find(processId);
        List<Transaction?> blockers = [.. waiter?.Activity.Storage?.Blockers() ?? []];
        IReadOnlyList<long> tickets =
            waiter is not null && engine.Options.Shards is { HasSpread: true } ? TicketsAwaitedBy(waiter, blockers) : [];
        blockers.AddRange(engine.Options.Shards?.HoldersOf(tickets) ?? []);
        List<int> advisory = engine.AdvisoryLocks.BlockersOf(processId);
        if (blockers.Count + tickets.Count + advisory.Count == 0)
        {
            return []; // The web UI asks about every active session, and few of them wait.
        }

        HashSet<long> direct = tickets.Any(ticket => ticket < 0)
            ? [.. Ask().Clients.Where(client => tickets.Contains(client.LockTicket)).Select(client => client.SessionKey)]
            : [];
        return engine.Sessions.All.Where(session => blockers.Contains(session.Activity.Storage) || direct.Contains(session.DirectKey))
            .Select(session => session.ProcessId)
            .Concat(engine.Named.All.Where(prepared => blockers.Contains(prepared.Holder)).Select(_ => 0))
            .Concat(advisory.Select(holder => Math.Max(holder, 0)))
            .Distinct().Order();
    }

    /// <summary>The same for the search of deadlocks. A wait may be long, so an instance that was silent is asked again.</summary>
    public IEnumerable<int> BlockersQuietly(int processId)
    {
        asked = engine.Time.GetElapsedTime(asked.At) < Freshness ? asked : default;
        int told = notices.Count;
        IEnumerable<int> blockers = BlockersOf(processId);
        notices.Truncate(told);
        return blockers;
    }

    private static Dictionary<long, DirectActivity> BySession(DirectWork work) =>
        work.Clients.DistinctBy(client => client.SessionKey).ToDictionary(client => client.SessionKey);

    private SessionEntry WithAdvisoryWait(int processId, SessionEntry entry) =>
        engine.AdvisoryLocks.IsWaiting(processId) ? entry with { IsWaiting = true, AwaitedLock = "advisory" } : entry;

    /// <param name="blockers">Receives the transactions that a direct statement waits for at the home.</param>
    private IReadOnlyList<long> TicketsAwaitedBy(SqlSession session, List<Transaction?> blockers)
    {
        if (session.Activity.Storage is { } own)
        {
            // A conflict does not name all direct transactions, but their owners can.
            IShards shards = engine.Options.Shards!;
            long[] named =
            [
                .. shards.TicketsAwaitedBy(own), .. own.Blockers().Select(here => here.Ticket).Where(ticket => ticket < 0),
                .. own.DirectTableBlockers(() => Ask().Locks),
            ];
            return !named.Contains(0)
                ? named
                : [.. named, .. Ask().Waits.Where(wait => shards.HoldersOf([wait.Waiter]).Contains(own)).Select(wait => wait.Holder)];
        }

        DirectWork work = Ask();
        long ticket = work.Waits.Count == 0 ? 0 : work.Clients.Find(client => client.SessionKey == session.DirectKey).LockTicket;
        blockers.AddRange(engine.Database.BlockersOfDirect(ticket));
        return [.. work.Waits.Where(wait => wait.Waiter == ticket).Select(wait => wait.Holder)];
    }

    /// <summary>A statement waits for a silent instance only once.</summary>
    private DirectWork Ask()
    {
        bool isSameStatement = asked.Statement == evaluation.StatementTimestamp;
        if (isSameStatement && engine.Time.GetElapsedTime(asked.At) < Freshness && asked.Work.TryGetTarget(out DirectWork? kept))
        {
            return kept;
        }

        string[] silent = isSameStatement ? asked.Silent : [];
        DirectWork work = engine.IsStandby ? new() : engine.Options.ClusterFacts?.DirectWork(silent, evaluation.Cancel) ?? new();
        asked = (evaluation.StatementTimestamp, engine.Time.GetTimestamp(), new(work), [.. silent, .. work.Silent]);
        if (work.Silent.Count > 0)
        {
            notices.Add(
                NoticeSeverity.Warning, SqlStates.Warning,
                $"direct statements may be missing from the result: no answer from {string.Join(", ", work.Silent)}",
                "`picodata status` shows which instances are unavailable");
        }

        return work;
    }
}
