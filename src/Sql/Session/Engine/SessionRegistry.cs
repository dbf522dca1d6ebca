using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// The client sessions of an engine, and the limits on them. Thread-safe.
///
/// A session ends when its user is dropped, blocked (NOLOGIN) or expires (VALID UNTIL), on any instance.
/// Each statement also checks its own user (<see cref="Refusal"/>), so nothing depends on how soon an idle session is ended.
/// </summary>
internal sealed class SessionRegistry(
    CommittedCatalog committed, MemoryShare clientMemory, TransactionIds ids, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan LongestTimer = TimeSpan.FromDays(1);

    private readonly ConcurrentDictionary<int, SqlSession> sessions = new();

    /// <summary>The ends of sessions that are no longer listed, but may still use the database.</summary>
    private readonly ConcurrentDictionary<SessionLogin, Task> closing = new();

    private readonly ConcurrentDictionary<uint, MemoryShare> sharesOfUsers = new();
    private readonly Lock expiring = new();
    private ITimer? expiry;
    private int lastProcessId;

    public ICollection<SqlSession> All => sessions.Values;

    public int Count => sessions.Count;

    public TransactionIds Ids => ids;

    public ExportedSnapshots Exports { get; } = new();

    /// <summary>Microseconds since 2000-01-01 UTC.</summary>
    private long Now => EvaluationContext.TimestampOf(time.GetUtcNow());

    /// <summary>A positive number that no open session has. The numbers begin again where temporary schemas would share OIDs.</summary>
    public int NextProcessId()
    {
        int id;
        do
        {
            id = Interlocked.Increment(ref lastProcessId) & CatalogOids.HighestProcessId;
        }
        while (id == 0 || sessions.ContainsKey(id) || committed.Loaded.Catalog.FindSchema(CatalogOids.TemporarySchema(id)) is not null);
        return id;
    }

    /// <summary>Makes later process ids higher than this one. Call it before the first session opens.</summary>
    public void SkipProcessIds(int highest) => lastProcessId = Math.Max(lastProcessId, highest);

    public void Add(SqlSession session) => sessions[session.ProcessId] = session;

    public void Forget(int processId) => sessions.TryRemove(processId, out _);

    /// <summary>Stops listing and counting a session, and then releases what it holds.</summary>
    public void Close(SessionLogin login, Action release)
    {
        closing[login] = login.Closed;
        Forget(login.ProcessId);
        try
        {
            release();
        }
        finally
        {
            login.MarkClosed();
            closing.TryRemove(login, out _);
        }
    }

    /// <summary>Closes all sessions, and waits for those that other threads are closing.</summary>
    public async Task CloseAllAsync()
    {
        foreach (SqlSession session in sessions.Values)
        {
            await session.DisposeAsync().ConfigureAwait(false);
            await session.Login.Closed.ConfigureAwait(false);
        }

        await Task.WhenAll(closing.Values).ConfigureAwait(false);
    }

    public SqlSession? Find(int processId) => sessions.GetValueOrDefault(processId);

    /// <summary>
    /// The memory share of a new session. The admin console has no limit, so an administrator can always connect and act.
    /// </summary>
    public MemoryShare MemoryFor(UserEntry user, SessionOptions options) =>
        options.IsAdminSocket || clientMemory == MemoryShare.Free ? MemoryShare.Free : MemoryFor(user.Id);

    public bool MayLogin(UserCatalog users, UserEntry user) => users.MayLogin(user.Id) && !IsExpired(user) && !HasOldPassword(user);

    /// <summary>Open sessions go on, so that the user can still set a new one.</summary>
    public bool HasOldPassword(UserEntry user) => user.Attributes.PasswordExpires <= Now;

    /// <summary>
    /// Checks the user's CONNECTION LIMIT after the new session is registered. Of two that arrive together, one or both are refused.
    /// </summary>
    public void CheckCount(UserEntry user)
    {
        if (user.Id != UserCatalog.Admin && user.Attributes.ConnectionLimit is >= 0 and var most
            && sessions.Values.Count(session => session.Login.UserId == user.Id) > most)
        {
            throw new DbException(SqlStates.TooManyConnections, $"too many connections for role \"{user.Name}\"");
        }
    }

    /// <summary>Checks the database's CONNECTION LIMIT after the new session is registered.</summary>
    public void CheckCount(DatabaseDef database, UserEntry user)
    {
        if (user.Id != UserCatalog.Admin && database.ConnectionLimit >= 0
            && sessions.Values.Count(session => session.Login.DatabaseOid == database.Oid) > database.ConnectionLimit)
        {
            throw new DbException(SqlStates.TooManyConnections, $"too many connections for database \"{database.Name}\"");
        }
    }

    /// <summary>Why the user with this id may not stay logged in; null while the user may.</summary>
    /// <param name="isTrusted">The user needs no right to log in, as on the admin socket.</param>
    public DbException? Refusal(uint loginId, bool isTrusted)
    {
        UserCatalog users = committed.State.Users;
        string? reason = users.Find(loginId) is not { } user ? "its user was dropped"
            : isTrusted ? null
            : !users.MayLogin(loginId) ? $"user \"{user.Name}\" may no longer log in"
            : IsExpired(user) ? $"user \"{user.Name}\" has expired"
            : null;
        return reason is null ? null : new DbException(SqlStates.AdminShutdown, $"terminating connection because {reason}");
    }

    /// <summary>Ends the sessions of users who may no longer be logged in.</summary>
    /// <param name="except">The session that made the change. It sends its answer first, and ends with its next statement.</param>
    public void DismissSessions(SessionLogin? except = null)
    {
        foreach (SqlSession session in sessions.Values)
        {
            if (session.Login != except && session.Login.Refusal is { } reason)
            {
                session.Login.End(reason);
            }
        }

        AwaitExpiry();
    }

    public void ForgetExpiry()
    {
        lock (expiring)
        {
            expiry?.Dispose();
            expiry = null;
        }
    }

    private bool IsExpired(UserEntry user) => user.Attributes.ValidUntil <= Now;

    /// <summary>Sets a timer for the next user that expires.</summary>
    private void AwaitExpiry()
    {
        long now = Now;
        long next = committed.State.Users.Users.Select(user => user.Attributes.ValidUntil ?? long.MaxValue).Where(end => end > now)
            .DefaultIfEmpty(long.MaxValue).Min();
        lock (expiring)
        {
            expiry?.Dispose();
            expiry = next == long.MaxValue ? null : time.CreateTimer(_ => Expire(), null, Delay(next - now), Timeout.InfiniteTimeSpan);
        }
    }

    private static TimeSpan Delay(long microseconds) => microseconds < LongestTimer.TotalMicroseconds
        ? TimeSpan.FromMicroseconds(microseconds) + TimeSpan.FromMilliseconds(1)
        : LongestTimer;

    private void Expire()
    {
        try
        {
            DismissSessions();
        }
        catch (Exception failure)
        {
            // The database is closing or cannot be read. Each statement still checks its own user.
            log.LogWarning(failure, "sessions of expired users could not be ended");
        }
    }

    /// <summary>One session leaves half of the clients' memory to the others, and one user leaves a quarter.</summary>
    private MemoryShare MemoryFor(uint user)
    {
        MemoryShare all = clientMemory;
        MemoryShare ofUser = sharesOfUsers.GetOrAdd(user, _ => new MemoryShare("this user", all.Limit / 4 * 3, all));
        return new MemoryShare("this session", all.Limit / 2, ofUser);
    }
}
