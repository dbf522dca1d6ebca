using System.Security.Cryptography;
using System.Text;
using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>The PASSWORD and USING clauses of CREATE USER and ALTER USER.</summary>
internal static class UserPasswords
{
    /// <summary>The new user with the method and the verifier that the options ask for. The caller stores the user.</summary>
    public static UserEntry OfNew(UserStatementContext context, UserEntry user, UserOptions options)
    {
        if (options is { Password: null, Method: null })
        {
            return user;
        }

        if (user.IsRole && options.Method == PasswordMethod.Ldap)
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"\"{user.Name}\" is a role: only users log in", hint: "use CREATE USER ... USING ldap");
        }

        UserEntry made = Apply(context, user, options);
        return user.IsRole ? made with { Method = null } : made;
    }

    /// <summary>Stores the method and the verifier that ALTER USER asks for, if it names any.</summary>
    public static void Change(UserStatementContext context, UserEntry user, UserOptions options)
    {
        if (!IsAsked(options))
        {
            return;
        }

        bool isRemoved = options is { Password: null, Method: null };
        if (!isRemoved && (user.Id is UserCatalog.Guest or UserCatalog.PicoService || user.IsRole))
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"altering the password of '{user.Name}' is not allowed");
        }

        UserEntry changed = isRemoved
            ? user with { Method = user.UsesLdap ? "md5" : user.Method, Secret = "" }
            : Apply(context, user, options);
        PasswordAging.Apply(context, user, options.Password);
        UserRows.Put(context.Transaction, changed, context.SchemaVersion);
        context.Audit(
            "change_password", AuditSeverity.High, $"password of user `{user.Name}` was changed",
            [("user", user.Name), ("auth_type", isRemoved ? "none" : changed.Method!)]);
    }

    /// <summary>
    /// True if the options move the user to or from LDAP. Users may not do that to themselves: with a password of their own, they would
    /// still log in after the directory has blocked them.
    /// </summary>
    public static bool ChangesAuthority(UserEntry user, UserOptions options) =>
        IsAsked(options) && user.UsesLdap != (options.Method == PasswordMethod.Ldap);

    private static bool IsAsked(UserOptions options) => options is not { Password: null, Method: null, PasswordIsNull: false };

    private static UserEntry Apply(UserStatementContext context, UserEntry user, UserOptions options)
    {
        if (options.Method == PasswordMethod.Ldap)
        {
            CheckLdap(context, options);
            return user with { Method = UserEntry.LdapMethod, Secret = "" };
        }

        string password = options.Password ?? throw new DbException(
            SqlStates.InvalidParameterValue, $"this authentication method needs a password for user \"{user.Name}\"",
            hint: "a stored password cannot be converted; write PASSWORD '...' before USING");
        if (Passwords.MethodOf(password) is { } stored)
        {
            CheckEncrypted(context, stored, options.Method);
            return user with { Method = stored, Secret = password };
        }

        Passwords.Check(password, context.Policy);
        return (options.Method ?? context.DefaultMethod) switch
        {
            PasswordMethod.Md5 => user with { Method = "md5", Secret = Passwords.Md5(user.Name, password) },
            PasswordMethod.ChapSha1 => user with { Method = "chap-sha1", Secret = ChapSha1(password) },
            _ => user with { Method = "scram-sha256", Secret = Passwords.Scram(password, context.Salt()) },
        };
    }

    private static void CheckLdap(UserStatementContext context, UserOptions options)
    {
        if (options.Password is not null)
        {
            throw new DbException(
                SqlStates.InvalidParameterValue, "a password cannot be set with USING ldap", hint: "the LDAP server keeps the password");
        }

        MemberVersions.Require(context.Transaction, ClusterFeature.LdapUsers);
        if (!context.HasLdap)
        {
            context.Notify(new Notice(
                NoticeSeverity.Warning, SqlStates.Warning, "this user cannot log in until `instance.ldap` is configured on the instances"));
        }
    }

    /// <summary>Only admin may give a verifier, because the policy cannot be checked on it.</summary>
    private static void CheckEncrypted(UserStatementContext context, string stored, PasswordMethod? named)
    {
        if (context.ActorId != UserCatalog.Admin)
        {
            throw new DbException(
                SqlStates.InsufficientPrivilege, "only admin may give a password that is already encrypted",
                hint: "give the password itself: ALTER USER name PASSWORD '...'");
        }

        if (named is not null && named != (stored == "md5" ? PasswordMethod.Md5 : PasswordMethod.ScramSha256))
        {
            throw new DbException(
                SqlStates.InvalidParameterValue, $"the password is already encrypted for {stored}, and USING names another method",
                hint: "leave out USING, or give the password itself");
        }
    }

    private static string ChapSha1(string password) =>
        Convert.ToBase64String(SHA1.HashData(SHA1.HashData(Encoding.UTF8.GetBytes(password))));
}
