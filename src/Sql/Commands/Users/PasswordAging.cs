using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>Applies <c>auth_password_lifetime_days</c> and <c>auth_password_history_length</c> when a password is set or removed.</summary>
internal static class PasswordAging
{
    /// <summary>Refuses a recent password. Stores the new expiry and history.</summary>
    /// <param name="user">The user with the former password.</param>
    /// <param name="password">The new password or its verifier; null when the user keeps none.</param>
    public static void Apply(UserStatementContext context, UserEntry user, string? password)
    {
        PasswordPolicy policy = context.Policy;

        // A password that was set while there was no history counts too.
        IReadOnlyList<string> former = user.Attributes.PasswordHistory;
        former = former.Count == 0 && Passwords.MethodOf(user.Secret) is not null ? [user.Secret] : former;
        string[] recent = [.. former.Take(policy.HistoryLength)];
        if (password is not null && policy.HistoryLength > 0)
        {
            bool isVerifier = Passwords.MethodOf(password) is not null;
            if (!isVerifier && recent.Any(old => Passwords.Fits(old, user.Name, password)))
            {
                throw new DbException(
                    SqlStates.InvalidParameterValue, $"invalid password: it is one of the last {policy.HistoryLength} of this user",
                    hint: "choose a new password");
            }

            // SCRAM whatever the method is, because an md5 verifier depends on the user's name.
            recent = [isVerifier ? password : Passwords.Scram(password, context.Salt()), .. recent.Take(policy.HistoryLength - 1)];
        }

        RoleAttributes aged = user.Attributes with
        {
            PasswordHistory = recent,
            PasswordExpires = password is null || policy.LifetimeDays == 0 ? null
                : context.Now + (policy.LifetimeDays * TimeSpan.MicrosecondsPerDay),
        };
        if (aged.HasPasswordAging)
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.PasswordAging);
        }

        if (aged.HasPasswordAging || user.Attributes.HasPasswordAging)
        {
            UserRows.PutAttributes(context.Transaction, user.Id, aged);
        }
    }
}
