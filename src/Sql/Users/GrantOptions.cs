using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// GRANT and REVOKE on tables, views, sequences and routines, with the grant option.
///
/// 1. Each grantor's grant is a row of its own, and the option is one more (<see cref="PrivilegeEntry.Word"/>). All who own the object count as one grantor.
/// 2. Every grant of somebody else rests on a chain of options that begins at the owner.
/// </summary>
internal static class GrantOptions
{
    /// <summary>Grants or revokes one privilege in the name of the owner, else of the role by which the user has the option; 42501 with neither.</summary>
    /// <param name="entry">As the owner would grant it.</param>
    public static void Change(UserStatementContext context, GrantStatement grant, AccessObject target, PrivilegeEntry entry, UserEntry grantee)
    {
        uint? passer = AccessGate.IsOwner(context.Users, context.ActorId, target) ? null : Holder(context.Users, context.ActorId, target, entry.Privilege)
            ?? (grant.IsRevoke ? Holder(context.Users, context.ActorId, target, null) : null);
        if (passer is null)
        {
            context.Gate.Require(AccessCommand.Grant, target);
        }
        else
        {
            context.Gate.RequireNothing();
        }

        if (grant is { HasGrantOption: true, IsRevoke: false })
        {
            MemberVersions.Require(context.Transaction, "WITH GRANT OPTION");
            if (grantee.Id == UserCatalog.Public)
            {
                throw new DbException(SqlStates.InvalidGrantOperation, "grant options can only be granted to roles");
            }
        }

        entry = entry with { PassedBy = passer };
        if (grant is not { HasGrantOption: true, IsRevoke: true })
        {
            UserStatements.Change(context, grant.IsRevoke, entry, grantee, target.Name);
        }

        if (grant.HasGrantOption || grant.IsRevoke)
        {
            UserStatements.Change(context, grant.IsRevoke, entry with { IsOption = true }, grantee, target.Name);
        }
    }

    /// <summary>The user, or a role whose rights it has, that holds the option; null when there is none.</summary>
    /// <param name="privilege">Null for any. ALL gives ALTER, which serves for REFERENCES too.</param>
    public static uint? Holder(UserCatalog users, uint userId, AccessObject target, string? privilege) => users.GrantsOn(target)
        .Where(entry => entry.IsOption && (privilege is null || entry.Privilege == privilege || (entry.Privilege, privilege) is ("alter", "references")))
        .Select(entry => entry.GranteeId).Where(holder => users.HasRightsOf(userId, holder)).OrderBy(holder => holder != userId).Select(holder => (uint?)holder).FirstOrDefault();

    /// <summary>Ends a statement that has taken options away: what rested on them goes too, or it is 2BP01.</summary>
    public static void RevokeDependents(UserStatementContext context, bool cascades)
    {
        foreach (IGrouping<(string Type, long Id), PrivilegeEntry> revoked in context.RevokedOptions.GroupBy(entry => (entry.ObjectType, entry.ObjectId)).ToArray())
        {
            HashSet<(uint, string)> gone = [.. revoked.Select(entry => (entry.GranteeId, entry.Word))];
            List<PrivilegeEntry> loose = [.. context.Users.Privileges.Where(entry => (entry.ObjectType, entry.ObjectId) == revoked.Key && !gone.Contains((entry.GranteeId, entry.Word)))];
            var options = new HashSet<(uint, string)>();
            for (int known = -1; known < options.Count;)
            {
                known = options.Count;
                options.UnionWith([.. loose.Where(entry => entry.IsOption && Rests(entry)).Select(entry => (entry.GranteeId, entry.Privilege))]);
            }

            foreach (PrivilegeEntry entry in loose.Where(entry => !Rests(entry)))
            {
                // the statement itself may have revoked it
                if (UserStatements.Change(context, isRevoke: true, entry, context.Users.Find(entry.GranteeId)!, null) && !cascades)
                {
                    throw new DbException(SqlStates.DependentObjectsStillExist, "dependent privileges exist", hint: "Use CASCADE to revoke them too.");
                }
            }

            bool Rests(PrivilegeEntry entry) =>
                entry.PassedBy is not { } passer || options.Contains((passer, entry.Privilege)) || (entry.Privilege == "references" && options.Contains((passer, "alter")));
        }
    }
}
