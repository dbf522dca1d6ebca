using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_policy and pg_policies, and <c>row_security_active</c>.</summary>
internal static class PolicyRows
{
    public static void Register() => FunctionRegistration.AddOverloads("row_security_active", SqlType.Bool, [[SqlType.Text], [SqlType.Oid_]], (arguments, context) =>
    {
        ISessionCatalog session = context.Definitions();
        uint? oid = arguments[0].Kind == DatumKind.Int ? (uint)arguments[0].AsInt : new CatalogNames(session.Catalog).FindRelation(arguments[0].AsText);
        return Datum.Bool(oid is { } found && session.Catalog.FindRelation(found) is TableDef table && session.HasPolicies(table));
    });

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_policy"] = Policies;
        rows["pg_policies"] = ReadablePolicies;
    }

    private static IEnumerable<Datum[]> Policies(SystemScan scan)
    {
        foreach (TableDef table in scan.Tables())
        {
            for (int i = 0; i < table.RowSecurity.Policies.Count; i++)
            {
                PolicyDef policy = table.RowSecurity.Policies[i];
                yield return scan.Row()
                    .Set("oid", CatalogOids.Policy(table.Oid, i))
                    .Set("polname", policy.Name)
                    .Set("polrelid", table.Oid)
                    .Set("polcmd", policy.Command switch { PolicyCommand.Select => "r", PolicyCommand.Insert => "a", PolicyCommand.Update => "w", PolicyCommand.Delete => "d", _ => "*" })
                    .Set("polpermissive", policy.IsPermissive)
                    .SetArray("polroles", policy.Roles.Count == 0 ? [0L] : policy.Roles.Select(role => (long)CatalogOids.Role(role)))
                    .Set("polqual", Bracketed(scan.Catalog.Shown(policy.Using)))
                    .Set("polwithcheck", Bracketed(scan.Catalog.Shown(policy.Check)))
                    .Done();
            }
        }
    }

    private static IEnumerable<Datum[]> ReadablePolicies(SystemScan scan)
    {
        foreach (TableDef table in scan.Tables())
        {
            foreach (PolicyDef policy in table.RowSecurity.Policies)
            {
                yield return scan.Row()
                    .Set("schemaname", ClientView.SchemaOf(table))
                    .Set("tablename", table.Name)
                    .Set("policyname", policy.Name)
                    .Set("permissive", policy.IsPermissive ? "PERMISSIVE" : "RESTRICTIVE")
                    .SetArray("roles", policy.Roles.Count == 0 ? ["public"] : policy.Roles.Select(scan.RoleName))
                    .Set("cmd", policy.Command.ToString().ToUpperInvariant())
                    .Set("qual", Bracketed(scan.Catalog.Shown(policy.Using)))
                    .Set("with_check", Bracketed(scan.Catalog.Shown(policy.Check)))
                    .Done();
            }
        }
    }

    /// <summary>As PostgreSQL writes conditions.</summary>
    private static string? Bracketed(string? condition) => condition is null ? null : ExpressionText.Bracketed(condition);
}
