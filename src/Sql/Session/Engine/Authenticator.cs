// Judges log-ins: what a client must prove, whether it has, and what the logs are told.
//
// Invariants
// 1. A client without the right password gets the same error for every name. Only the server's log and the audit log have the reason.
// 2. The kind of challenge does not show whether a name exists: unknown names get each kind that real users get.
// 3. A password is requested in clear text, and passed to the LDAP server, only over a private connection.
// 4. The LDAP server gets only the passwords of LDAP users. For other names it gets a decoy, so delays and failures look the same.
// 5. A password that nobody has checked does not count towards a lock-out.
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The log-ins of one engine. Thread-safe.</summary>
/// <param name="secret">Determines the challenges for unknown names.</param>
internal sealed class Authenticator(SqlEngine engine, byte[] secret)
{
    private const string Decoy = "picodata-no-such-user";

    private static readonly AuthenticationRequirement ClearText = new(AuthenticationMethod.ClearText, "");

    public LoginGuard Guard { get; } = new();

    private long AttemptsMax => engine.State.Config.Integer("auth_login_attempt_max");

    public AuthenticationRequirement Challenge(string user, LoginOrigin origin)
    {
        UserCatalog users = engine.State.Users;
        bool hasLdap = users.Users.Any(entry => entry.UsesLdap);
        AuthenticationRequirement requirement = users.Find(user) switch
        {
            { IsRole: false, Method: "md5", Secret.Length: > 0 } entry => new(AuthenticationMethod.Md5, entry.Secret),
            { IsRole: false, Method: "scram-sha256", Secret.Length: > 0 } entry => new(AuthenticationMethod.ScramSha256, entry.Secret),
            { UsesLdap: true } when origin.IsPrivate => ClearText,
            _ => ChallengeOfNobody(users, user, mayBeClearText: hasLdap && origin.IsPrivate),
        };
        return hasLdap && !origin.IsPrivate
            ? requirement with { Hint = "LDAP users can log in only with TLS, from the client and between the instances" }
            : requirement;
    }

    public ValueTask<bool> ProveAsync(string user, string password, LoginOrigin origin) =>
        Challenge(user, origin) is { Method: not AuthenticationMethod.ClearText } stored
            ? JudgeAsync(user, Passwords.Fits(stored.Secret, user, password), origin)
            : BindAsync(user, password, origin);

    /// <summary>Judges an answer that was compared with a stored verifier.</summary>
    public ValueTask<bool> JudgeAsync(string user, bool isRight, LoginOrigin origin)
    {
        if (engine.State.Users.Find(user) is not { UsesLdap: true })
        {
            return ConcludeAsync(user, isRight, origin);
        }

        engine.Log.LogWarning("LDAP user {User} cannot log in from {Address} without TLS on the whole way", user, origin.Address);
        Audit(user, succeeded: false, "LDAP needs an encrypted connection", origin);
        return new ValueTask<bool>(false);
    }

    /// <summary>Counts an answer that was given here or at another instance.</summary>
    public LoginVerdict Count(string user, bool isRight, bool isHttp) =>
        Guard.Judge(user, AttemptsMax, engine.State.Users.Find(user) is not null, isRight, isHttp);

    private async ValueTask<bool> BindAsync(string user, string password, LoginOrigin origin)
    {
        // Guesses for a locked user must not lock the account in the directory too.
        bool isReal = engine.State.Users.Find(user) is { UsesLdap: true } && !Guard.IsLocked(user, AttemptsMax, origin.IsHttp);

        // An empty password makes an anonymous bind, which may succeed. A zero byte ends the password early.
        isReal &= password.Length > 0 && !password.Contains('\0');
        bool isBound;
        try
        {
            ILdapServer server = engine.Options.Ldap ?? throw new IOException("`instance.ldap.enabled` is not true on this instance");
            isBound = await (isReal ? server.BindAsync(user, password) : server.BindAsync(Decoy, Decoy)).ConfigureAwait(false);
        }
        catch (IOException failed)
        {
            engine.Log.LogError("LDAP could not check the password of user {User}: {Reason}", user, failed.Message);
            Audit(user, succeeded: false, $"LDAP failed: {failed.Message}", origin);
            throw new DbException(
                SqlStates.CannotConnectNow, "the password cannot be checked right now", hint: "the server's log has the reason");
        }

        return await ConcludeAsync(user, isReal && isBound && engine.State.Users.Find(user) is { UsesLdap: true }, origin)
            .ConfigureAwait(false);
    }

    private async ValueTask<bool> ConcludeAsync(string user, bool isRight, LoginOrigin origin)
    {
        LoginVerdict? atHome = engine.Options.JudgeAtHome is { } home
            ? await home(user, isRight, origin.IsHttp).ConfigureAwait(false)
            : null;
        LoginVerdict judged = atHome ?? Count(user, isRight, origin.IsHttp);
        UserCatalog users = engine.State.Users;
        UserEntry? entry = users.Find(user);
        bool isProved = judged == LoginVerdict.Proved;
        bool succeeded = isProved && entry is not null && engine.Sessions.MayLogin(users, entry);
        if (judged == LoginVerdict.Locked)
        {
            engine.Log.LogWarning("user {User} is locked out after too many failed logins; ALTER USER ... LOGIN unlocks the account", user);
        }

        string verdict = judged == LoginVerdict.Locked ? "Maximum number of login attempts exceeded; user blocked"
            : isProved && entry is not null && engine.Sessions.HasOldPassword(entry) ? "Password has expired"
            : isProved && !succeeded ? "User does not have login privilege"
            : entry is { Secret.Length: 0, UsesLdap: false } ? "User has no password"
            : "user is not blocked";
        Audit(user, succeeded, verdict, origin);
        return isProved;
    }

    private void Audit(string user, bool succeeded, string verdict, LoginOrigin origin)
    {
        string message = succeeded ? $"successfully authenticated user `{user}`" : $"failed to authenticate user `{user}`";
        engine.Options.Audit?.Tell(new AuditEvent(succeeded ? "auth_ok" : "auth_fail", AuditSeverity.High, user, message)
        {
            Fields = [("user", user), ("verdict", verdict), ("remote_address", origin.Address ?? "")],
        });
    }

    /// <summary>A challenge that no password fits. A name gets the same one every time.</summary>
    private AuthenticationRequirement ChallengeOfNobody(UserCatalog users, string user, bool mayBeClearText)
    {
        byte choice = HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes("method" + user))[0];
        return mayBeClearText && (choice & 2) == 0 ? ClearText
            : (choice & 1) == 0 && users.Users.Any(entry => entry.HasMd5)
                ? new AuthenticationRequirement(AuthenticationMethod.Md5, Passwords.Md5OfNobody(user, secret))
            : new AuthenticationRequirement(AuthenticationMethod.ScramSha256, Passwords.ScramOfNobody(user, secret));
    }
}
