namespace Picodata.Sql;

/// <summary>Finds the role through which a user has a grant option.</summary>
internal static class OptionHolders
{
    /// <summary>The user, or a role whose rights it has, that holds the option; null when there is none.</summary>
    /// <param name="privilege">Null for any.</param>
    /// <param name="column">The attribute number; 0 for the whole object.</param>
    public static uint? Find(UserCatalog users, uint userId, AccessObject target, string? privilege, int column = 0) =>
        users.GrantsOn(target)
        .Where(entry => entry.IsOption
            && (entry.Column == 0 || entry.Column == column) && (privilege is null || PrivilegeRows.Includes(entry.Privilege, privilege)))
        .Select(entry => entry.GranteeId).Where(holder => users.HasRightsOf(userId, holder)).OrderBy(
            holder => holder != userId).Select(holder => (uint?)holder).FirstOrDefault();
}
