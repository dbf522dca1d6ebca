using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>A user who may be logged in.</summary>
/// <param name="Stamp">Changes with the password, and differs for a later user of the same name. Nobody can log in with it.</param>
/// <param name="IsLockedOut">By the failed log-ins that this engine has counted.</param>
public sealed record UserStanding(string Stamp, bool IsAdmin, bool IsLockedOut);

/// <summary>Log-ins of clients that send the password itself, and keep no connection: those of HTTP. Thread-safe.</summary>
public interface IPasswordLogins
{
    /// <inheritdoc cref="ISqlEngine.ProveAsync"/>
    ValueTask<bool> ProveAsync(string user, string password, LoginOrigin origin);

    /// <summary>Null when there is no such user, or the user may not log in, or has expired.</summary>
    UserStanding? StandingOf(string user);

    /// <summary>Reads the users anew at the next question: another engine may have changed them.</summary>
    void ForgetUsers();
}

public sealed partial class SqlEngine : IPasswordLogins
{
    /// <summary>Log-ins by the users that a database holds, for an instance whose role allows no sessions. Changes nothing, and needs no disposing.</summary>
    public static IPasswordLogins ForLogins(Database database, SqlEngineOptions options, TimeProvider time, Random random, ILogger log)
    {
        SystemCatalog.RegisterFunctions();
        return new SqlEngine(database, options, time, random, log);
    }

    /// <summary>Names of users who still have a password that is stored as md5, and would be asked for it.</summary>
    public IReadOnlyList<string> UsersWithMd5 =>
        [.. State.Users.Users.Where(user => user.HasMd5).Select(user => user.Name).Order(StringComparer.Ordinal)];

    internal LoginGuard Logins => authenticator.Guard;

    /// <inheritdoc/>
    public AuthenticationRequirement GetAuthentication(string user, LoginOrigin origin = default) => authenticator.Challenge(user, origin);

    /// <inheritdoc/>
    public ValueTask<bool> JudgeAsync(string user, Func<bool> fits, LoginOrigin origin = default) =>
        authenticator.JudgeAsync(user, fits(), origin);

    /// <inheritdoc cref="ISqlEngine.ProveAsync"/>
    public ValueTask<bool> ProveAsync(string user, string password, LoginOrigin origin) => authenticator.ProveAsync(user, password, origin);

    /// <inheritdoc cref="Authenticator.Count"/>
    public LoginVerdict Judge(string user, bool isRight, bool isHttp) => authenticator.Count(user, isRight, isHttp);

    /// <inheritdoc/>
    public UserStanding? StandingOf(string user)
    {
        CatalogState now = State;
        if (now.Users.Find(user) is not { IsRole: false } entry || !Sessions.MayLogin(now.Users, entry))
        {
            return null;
        }

        string proof = entry.UsesLdap ? UserEntry.LdapMethod : entry.Secret;
        string stamp = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{entry.Id} {proof}")));
        return new UserStanding(stamp, entry.Id == UserCatalog.Admin, Logins.IsLocked(user, now.Config.Integer("auth_login_attempt_max")));
    }

    void IPasswordLogins.ForgetUsers() => CatalogChanged();
}
