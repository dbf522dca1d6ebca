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
    /// <summary>Judges a password as <see cref="ISqlEngine.JudgeAsync"/> does: counted and audited.</summary>
    ValueTask<bool> ProveAsync(string user, string password, string? address);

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

    /// <inheritdoc/>
    public ValueTask<bool> ProveAsync(string user, string password, string? address)
    {
        string stored = GetAuthentication(user).Secret;
        return JudgeAsync(user, () => Passwords.Fits(stored, user, password), new LoginOrigin(address, IsHttp: true));
    }

    /// <inheritdoc/>
    public UserStanding? StandingOf(string user)
    {
        CatalogState now = State;
        if (now.Users.Find(user) is not { IsRole: false } entry || !MayLogin(now.Users, entry))
        {
            return null;
        }

        string stamp = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{entry.Id} {entry.Secret}")));
        return new UserStanding(stamp, entry.Id == UserCatalog.Admin, Logins.IsLocked(user, now.Config.Integer("auth_login_attempt_max")));
    }

    void IPasswordLogins.ForgetUsers() => CatalogChanged();
}
