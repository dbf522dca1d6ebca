using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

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
        uint? passer = AccessGate.IsOwner(context.Users, context.ActorId, target) ? null : OptionHolders.Find(context.Users, context.ActorId, target, entry.Privilege, entry.Column)
            ?? (grant.IsRevoke ? OptionHolders.Find(context.Users, context.ActorId, target, null, entry.Column) : null);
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
            MemberVersions.Require(context.Transaction, ClusterFeature.GrantOptions);
            if (grantee.Id == UserCatalog.Public)
            {
                throw new DbException(SqlStates.InvalidGrantOperation, "grant options can only be granted to roles");
            }
        }

        entry = entry with { PassedBy = passer };
        Apply(context, grant, target, entry, grantee);
        foreach (PrivilegeEntry onColumn in grant.IsRevoke && entry.Column == 0 ? RelationGrants.ColumnsUnder(context.Users, target, entry) : [])
        {
            Apply(context, grant, target, onColumn, grantee);
        }
    }

    private static void Apply(UserStatementContext context, GrantStatement grant, AccessObject target, PrivilegeEntry entry, UserEntry grantee)
    {
        string name = entry.Column == 0 ? target.Name : $"{target.Name}.{target.Relation!.Columns[entry.Column - 1].Name}";
        if (grant is not { HasGrantOption: true, IsRevoke: true })
        {
            UserStatements.Change(context, grant.IsRevoke, entry, grantee, name);
        }

        if (grant.HasGrantOption || grant.IsRevoke)
        {
            UserStatements.Change(context, grant.IsRevoke, entry with { IsOption = true }, grantee, name);
        }
    }

    /// <summary>Ends a statement that has taken options away: what rested on them goes too, or it is 2BP01.</summary>
    public static void RevokeDependents(UserStatementContext context, bool cascades)
    {
        foreach (IGrouping<(string Type, long Id), PrivilegeEntry> revoked in context.RevokedOptions.GroupBy(entry => (entry.ObjectType, entry.ObjectId)).ToArray())
        {
            HashSet<(uint, string)> gone = [.. revoked.SelectMany(PrivilegeRows.PartsOf).Select(entry => (entry.GranteeId, entry.Word))];
            List<PrivilegeEntry> loose = [.. context.Users.Privileges.Where(entry => (entry.ObjectType, entry.ObjectId) == revoked.Key).SelectMany(PrivilegeRows.PartsOf).Where(entry => !gone.Contains((entry.GranteeId, entry.Word)))];
            var options = new HashSet<(uint Holder, string Privilege, int Column)>();
            for (int known = -1; known < options.Count;)
            {
                known = options.Count;
                options.UnionWith([.. loose.Where(entry => entry.IsOption && Rests(entry)).Select(entry => (entry.GranteeId, entry.Privilege, entry.Column))]);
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
                entry.PassedBy is not { } passer || options.Any(option =>
                    option.Holder == passer && PrivilegeRows.Includes(option.Privilege, entry.Privilege) && (option.Column == 0 || option.Column == entry.Column));
        }
    }
}
