using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// A session ends with its user's right to be logged in: when the user is dropped, blocked (NOLOGIN) or expires (VALID UNTIL), here or at another instance.
/// Each statement asks for itself (<see cref="Refusal"/>), so nothing depends on how soon an idle session is ended.
/// </summary>
public sealed partial class SqlEngine
{
    private static readonly TimeSpan LongestTimer = TimeSpan.FromDays(1);

    private readonly Lock expiring = new();
    private ITimer? expiry;

    /// <summary>Microseconds since 2000-01-01 UTC.</summary>
    private long Now => (Time.GetUtcNow().UtcTicks - EvaluationContext.Epoch.Ticks) / 10;

    private bool MayLogin(UserCatalog users, UserEntry user) => users.MayLogin(user.Id) && !IsExpired(user);

    private bool IsExpired(UserEntry user) => user.Attributes.ValidUntil <= Now;

    /// <summary>CONNECTION LIMIT, asked when the new session is among the others: of two that come at once one is refused, or both.</summary>
    private void CheckCount(UserEntry user)
    {
        if (user.Id != UserCatalog.Admin && user.Attributes.ConnectionLimit is >= 0 and var most && sessions.Values.Count(session => session.LoginId == user.Id) > most)
        {
            throw new DbException(SqlStates.TooManyConnections, $"too many connections for role \"{user.Name}\"");
        }
    }

    /// <summary>Why who has logged in with this id may go on no longer; null while all is well.</summary>
    /// <param name="isTrusted">Proved by other means than the right to log in (the administrator's socket).</param>
    internal DbException? Refusal(uint loginId, bool isTrusted)
    {
        UserCatalog users = State.Users;
        string? reason = users.Find(loginId) is not { } user ? "its user was dropped"
            : isTrusted ? null
            : !users.MayLogin(loginId) ? $"user \"{user.Name}\" may no longer log in"
            : IsExpired(user) ? $"user \"{user.Name}\" has expired"
            : null;
        return reason is null ? null : new DbException(SqlStates.AdminShutdown, $"terminating connection because {reason}");
    }

    /// <summary>Ends the sessions of those who may not be logged in any more.</summary>
    /// <param name="except">The session that has changed that: it has an answer to give first, and ends with its next statement.</param>
    internal void DismissSessions(SqlSession? except = null)
    {
        foreach (SqlSession session in sessions.Values)
        {
            if (session != except && session.Refusal is { } reason)
            {
                session.End(reason);
            }
        }

        AwaitExpiry();
    }

    /// <summary>Comes back when the next user expires.</summary>
    private void AwaitExpiry()
    {
        long now = Now;
        long next = State.Users.Users.Select(user => user.Attributes.ValidUntil ?? long.MaxValue).Where(end => end > now).DefaultIfEmpty(long.MaxValue).Min();
        lock (expiring)
        {
            expiry?.Dispose();
            expiry = next == long.MaxValue ? null : Time.CreateTimer(
                _ => Expire(), null, next - now < LongestTimer.TotalMicroseconds ? TimeSpan.FromMicroseconds(next - now) + TimeSpan.FromMilliseconds(1) : LongestTimer, Timeout.InfiniteTimeSpan);
        }
    }

    private void Expire()
    {
        try
        {
            DismissSessions();
        }
        catch (Exception failure)
        {
            // the database is closing, or cannot be read: statements ask for themselves
            Log.LogWarning(failure, "sessions of expired users could not be ended");
        }
    }

    private void ForgetExpiry()
    {
        lock (expiring)
        {
            expiry?.Dispose();
            expiry = null;
        }
    }
}
