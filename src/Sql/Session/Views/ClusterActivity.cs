using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Lists all sessions and their table locks for one reader, with the direct work of their clients.</summary>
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
        Dictionary<long, DirectActivity> direct = withDirectWork ? BySession(Ask()) : [];
        (UserCatalog users, uint actor) = (transaction.Users, identity.ActorId);
        return [.. engine.Sessions.All.Select(session => users.HasRightsOf(actor, session.Login.UserId)
            ? session.Activity.Describe(direct.TryGetValue(session.DirectKey, out DirectActivity own) ? own : null)
            : session.Activity.Describe(null) with { Query = "<insufficient privilege>", RemoteAddress = null, IsHidden = true })];
    }

    /// <summary>Asks all instances, and blocks meanwhile.</summary>
    public List<LockEntry> Locks()
    {
        DirectWork work = Ask();
        Dictionary<long, DirectActivity> direct = BySession(work);
        ILookup<Guid, BlockLock> ofBlocks = work.Locks.ToLookup(held => held.Block);
        CatalogSnapshot catalog = transaction.Catalog.Catalog;
        var locks = new List<LockEntry>();
        foreach (SqlSession session in engine.Sessions.All)
        {
            IEnumerable<BlockLock> away = direct.GetValueOrDefault(session.DirectKey).Block is var (id, _) ? ofBlocks[id] : [];
            locks.AddRange(session.Activity.Locks(catalog, away));
        }

        locks.AddRange(engine.Named.All.SelectMany(
            prepared => new NamedLocks().Describe(catalog, prepared.HolderId, prepared.Holder?.TableLocks() ?? [])));
        return locks;
    }

    private static Dictionary<long, DirectActivity> BySession(DirectWork work) =>
        work.Clients.DistinctBy(client => client.SessionKey).ToDictionary(client => client.SessionKey);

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
