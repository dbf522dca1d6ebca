using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Whose policies count while a statement is bound: users and rights of one moment, and who runs it.</summary>
internal sealed class RowPolicies(UserCatalog users, uint actor)
{
    public UserCatalog Users => users;

    public uint Actor => actor;

    /// <summary>Whether policies of a table count for somebody: not for admin, for BYPASSRLS, and for the owner only where it is forced.</summary>
    public bool Count(TableDef table, uint by) =>
        table.RowSecurity.IsEnabled
        && by != UserCatalog.Admin
        && users.Find(by) is not { Attributes.BypassesPolicies: true }
        && (table.RowSecurity.IsForced || !users.HasRightsOf(by, table.Owner));

    /// <summary>The policies that speak of a command, to somebody.</summary>
    public IEnumerable<PolicyDef> Of(TableDef table, PolicyCommand command, uint by) => table.RowSecurity.Policies.Where(policy =>
        (policy.Command == PolicyCommand.All || policy.Command == command) && (policy.Roles.Count == 0 || policy.Roles.Any(role => users.HasRightsOf(by, role))));
}
