using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Who may log in, and what is done about wrong passwords. Whoever comes is asked for a proof and hears the same words when it is none, after the same time: names of nobody, of users without a password, locked ones
/// and others are not to be told apart. The server's log and the audit log know the reason. That a user may not log in hears who has proved to be him (<see cref="OpenSession"/>).
/// </summary>
public sealed partial class SqlEngine
{
    internal LoginGuard Logins { get; } = new();

    /// <inheritdoc/>
    public AuthenticationRequirement GetAuthentication(string user)
    {
        UserCatalog users = State.Users;
        return users.Find(user) switch
        {
            { IsRole: false, Method: "md5", Secret.Length: > 0 } entry => new AuthenticationRequirement(AuthenticationMethod.Md5, entry.Secret),
            { IsRole: false, Method: "scram-sha256", Secret.Length: > 0 } entry => new AuthenticationRequirement(AuthenticationMethod.ScramSha256, entry.Secret),
            _ => RequirementOfNobody(users, user),
        };
    }

    /// <inheritdoc/>
    public async ValueTask<bool> JudgeAsync(string user, Func<bool> fits, LoginOrigin origin = default)
    {
        bool isRight = fits();
        LoginVerdict judged = Options.JudgeAtHome is { } home && await home(user, isRight, origin.IsHttp).ConfigureAwait(false) is { } told ? told : Judge(user, isRight, origin.IsHttp);
        CatalogState current = State;
        UserEntry? entry = current.Users.Find(user);
        (bool isProved, bool isLocked) = (judged == LoginVerdict.Proved, judged == LoginVerdict.Locked);
        string verdict = isLocked ? "Maximum number of login attempts exceeded; user blocked"
            : isProved && !MayLogin(current.Users, entry!) ? "User does not have login privilege"
            : entry is { Secret.Length: 0 } ? "User has no password"
            : "user is not blocked";
        bool succeeded = isProved && MayLogin(current.Users, entry!);
        if (isLocked)
        {
            Log.LogWarning("user {User} is locked out after too many failed logins; ALTER USER ... LOGIN unlocks the account", user);
        }

        Options.Audit?.Tell(new AuditEvent(succeeded ? "auth_ok" : "auth_fail", AuditSeverity.High, user, succeeded ? $"successfully authenticated user `{user}`" : $"failed to authenticate user `{user}`")
        {
            Fields = [("user", user), ("verdict", verdict), ("remote_address", origin.Address ?? "")],
        });
        return isProved;
    }

    /// <summary>Counts an answer that was right or wrong, here or at another instance, and says whether it lets the user in.</summary>
    public LoginVerdict Judge(string user, bool isRight, bool isHttp) => Logins.Judge(user, State.Config.Integer("auth_login_attempt_max"), State.Users.Find(user) is not null, isRight, isHttp);

    /// <summary>Names of users who still have a password that is stored as md5, and would be asked for it.</summary>
    public IReadOnlyList<string> UsersWithMd5 => [.. State.Users.Users.Where(user => user.HasMd5).Select(user => user.Name).Order(StringComparer.Ordinal)];

    /// <summary>What fits nobody, the same for the same name at all times. Where some users still have md5 passwords, half of the names that nobody has are asked for one too.</summary>
    private AuthenticationRequirement RequirementOfNobody(UserCatalog users, string user)
    {
        ReadOnlySpan<byte> key = Options.LoginSecret ?? secret;
        bool isMd5 = users.Users.Any(entry => entry.HasMd5) && (HMACSHA256.HashData(key, Encoding.UTF8.GetBytes("method" + user))[0] & 1) == 0;
        return isMd5
            ? new AuthenticationRequirement(AuthenticationMethod.Md5, Passwords.Md5OfNobody(user, key))
            : new AuthenticationRequirement(AuthenticationMethod.ScramSha256, Passwords.ScramOfNobody(user, key));
    }
}
