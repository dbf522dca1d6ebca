using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE, ALTER and DROP POLICY, ENABLE ROW LEVEL SECURITY, and what other changes mean for policies that read what is changed.</summary>
internal static class PolicyDdl
{
    public static void Create(DdlContext context, CreatePolicyStatement statement)
    {
        TableDef table = Begin(context, statement.Table);
        if (table.RowSecurity.Policies.Any(policy => policy.Name == statement.Name))
        {
            throw new DbException(SqlStates.DuplicateObject, $"policy \"{statement.Name}\" for table \"{table.Name}\" already exists", position: statement.Position);
        }

        MemberVersions.Require(context.Transaction, CatalogKind.Policy.Feature);
        var made = new PolicyDef(statement.Name, statement.Command, statement.IsPermissive, RolesOf(context, statement.Roles), context.Keep(statement.Using), context.Keep(statement.Check), table.Name);
        Check(context, table, made, statement.Position);
        Put(context, table, table.RowSecurity with { Policies = [.. table.RowSecurity.Policies, made] });
        context.Audit($"create_{CatalogKind.Policy.AuditName}", AuditSeverity.High, $"created policy `{made.Name}` of table `{table.Name}`", ("name", made.Name), ("table", table.Name));
    }

    public static void Alter(DdlContext context, AlterPolicyStatement statement)
    {
        TableDef table = Begin(context, statement.Table);
        PolicyDef old = Find(table, statement.Name) ?? throw Missing(table, statement.Name);
        if (statement.NewName is { } taken && Find(table, taken) is not null)
        {
            throw new DbException(SqlStates.DuplicateObject, $"policy \"{taken}\" for table \"{table.Name}\" already exists", position: statement.Position);
        }

        // one name serves both texts: that which the table has now
        PolicyDef changed = old with
        {
            Name = statement.NewName ?? old.Name,
            Roles = statement.Roles is null ? old.Roles : RolesOf(context, statement.Roles),
            Using = context.Keep(statement.Using) ?? old.Using,
            Check = context.Keep(statement.Check) ?? old.Check,
            TableName = statement.Using is null && statement.Check is null ? old.TableName : table.Name,
        };
        Check(context, table, changed, statement.Position);
        Put(context, table, table.RowSecurity with { Policies = [.. table.RowSecurity.Policies.Select(policy => policy == old ? changed : policy)] });
        context.Audit($"change_{CatalogKind.Policy.AuditName}", AuditSeverity.High, $"changed policy `{old.Name}` of table `{table.Name}`", ("name", old.Name), ("table", table.Name));
    }

    public static void Drop(DdlContext context, DropPolicyStatement statement)
    {
        if (statement.IfExists && context.Find(statement.Table) is null)
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"relation \"{statement.Table}\" does not exist, skipping");
            return;
        }

        TableDef table = Begin(context, statement.Table);
        if (Find(table, statement.Name) is { } policy)
        {
            Drop(context, table, policy);
        }
        else if (statement.IfExists)
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"policy \"{statement.Name}\" for relation \"{table.Name}\" does not exist, skipping");
        }
        else
        {
            throw Missing(table, statement.Name);
        }
    }

    /// <summary>ENABLE, DISABLE, FORCE, NO FORCE.</summary>
    public static void Switch(DdlContext context, TableDef table, RowSecurityAction action)
    {
        context.Gate.Require(AccessCommand.ChangePolicies, table);
        if (action.IsEnabled == true || action.IsForced == true)
        {
            MemberVersions.Require(context.Transaction, CatalogKind.Policy.Feature);
        }

        RowSecurity changed = table.RowSecurity with { IsEnabled = action.IsEnabled ?? table.RowSecurity.IsEnabled, IsForced = action.IsForced ?? table.RowSecurity.IsForced };
        Put(context, table, changed);
        string state = !changed.IsEnabled ? "off" : changed.IsForced ? "forced" : "on";
        context.Audit("change_row_security", AuditSeverity.High, $"row-level security of table `{table.Name}` is {state}", ("name", table.Name), ("state", state));
    }

    // ---- what policies read is changed

    /// <summary>Names the policies that read a relation, or one column of it.</summary>
    public static IEnumerable<string> DependentsOf(DdlContext context, Relation relation, int? ordinal) =>
        Using(context, relation, ordinal).Select(one => $"policy {one.Policy.Name} on table {one.Table.Name}");

    /// <summary>Drops these policies.</summary>
    public static void DropDependents(DdlContext context, Relation relation, int? ordinal)
    {
        foreach ((TableDef table, PolicyDef policy) in Using(context, relation, ordinal))
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"drop cascades to policy {policy.Name} on table {table.Name}");
            Drop(context, (TableDef)context.Catalog.FindRelation(table.Oid)!, policy);
            context.Reload();
        }
    }

    /// <summary>0A000 when a policy reads a column whose type is to be another one.</summary>
    public static void CheckType(DdlContext context, TableDef table, int ordinal)
    {
        if (Using(context, table, ordinal) is [var (reader, policy), ..])
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot alter type of a column used in a policy definition", $"policy {policy.Name} on table {reader.Name} depends on column \"{table.Columns[ordinal].Name}\"");
        }
    }

    /// <summary>A relation gets another name, or a column of it: conditions follow where they name nothing but their own table's columns.</summary>
    public static void Follow(DdlContext context, Relation relation, int? ordinal, string newName)
    {
        foreach ((TableDef table, PolicyDef policy) in Using(context, relation, ordinal))
        {
            if (ordinal is not { } column || HasSubquery(policy))
            {
                throw new DbException(
                    SqlStates.FeatureNotSupported, $"cannot rename an object used in a subquery of a policy: policy {policy.Name} on table {table.Name}",
                    hint: "drop the policy, and create it again after the change, in the same transaction");
            }

            string name = relation.Columns[column].Name;
            var changed = (TableDef)context.Catalog.FindRelation(table.Oid)!;
            PolicyDef follows = policy with { Using = Renamed(policy.Using), Check = Renamed(policy.Check) };
            Put(context, changed, changed.RowSecurity with { Policies = [.. changed.RowSecurity.Policies.Select(one => one.Name == policy.Name ? follows : one)] });
            context.Reload();

            string? Renamed(string? text) => text is null ? null : ColumnNames.Renamed(text, name, newName);
        }
    }

    /// <summary>Policies that read a relation in a subquery; or a column of it, anywhere.</summary>
    private static List<(TableDef Table, PolicyDef Policy)> Using(DdlContext context, Relation relation, int? ordinal) =>
    [
        .. from table in context.Catalog.Relations.OfType<TableDef>()
           from policy in table.RowSecurity.Policies
           where Reads(context, table, policy, relation, ordinal)
           select (table, policy),
    ];

    private static bool Reads(DdlContext context, TableDef table, PolicyDef policy, Relation relation, int? ordinal)
    {
        foreach (string text in Texts(policy))
        {
            Binder binder = context.BinderOfTexts();
            bool reads = false;
            try
            {
                BoundExpression condition = binder.BindPolicy(text, policy.TableName, Binder.TableSource(table).Range);
                QueryWalker.VisitExpression(condition, node =>
                    reads |= ordinal is { } column && node is BoundColumn read && read.Range.Columns[read.Column] is var origin && origin.TableOid == relation.Oid && origin.ColumnNumber == column + 1);
            }
            catch (DbException e) when (!RunningStatement.IsInterruption(e))
            {
                continue; // what it reads is not there any more: nobody gets past it, and it hinders nobody
            }

            if (reads || (ordinal is null && binder.Uses.Accesses.Any(access => access.Relation.Oid == relation.Oid)))
            {
                return true;
            }
        }

        return false;
    }

    private static bool HasSubquery(PolicyDef policy) => Texts(policy).Any(text => text.Contains("select", StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<string> Texts(PolicyDef policy) => new[] { policy.Using, policy.Check }.OfType<string>();

    // ---- rows

    /// <summary>Takes roles out of the database's policies. A policy that is left without a role is dropped.</summary>
    public static void RemoveRoles(DdlContext context, IReadOnlySet<uint> roles)
    {
        foreach (TableDef table in context.Catalog.Relations.OfType<TableDef>()
            .Where(table => table.RowSecurity.Policies.Any(policy => roles.Overlaps(policy.Roles))))
        {
            IEnumerable<PolicyDef> kept = table.RowSecurity.Policies
                .Select(policy => policy with { Roles = [.. policy.Roles.Except(roles)] }).Where(policy => policy.Roles.Count > 0);
            context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
            Put(context, table, table.RowSecurity with { Policies = [.. kept] });
            context.Audit(
                $"change_{CatalogKind.Policy.AuditName}", AuditSeverity.High, $"removed roles from the policies of table `{table.Name}`",
                ("table", table.Name));
        }
    }

    private static TableDef Begin(DdlContext context, ObjectName name)
    {
        TableDef table = context.TableToChange(name, AccessCommand.ChangePolicies);
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        return table;
    }

    private static void Drop(DdlContext context, TableDef table, PolicyDef policy)
    {
        Put(context, table, table.RowSecurity with { Policies = [.. table.RowSecurity.Policies.Where(one => one.Name != policy.Name)] });
        context.Audit($"drop_{CatalogKind.Policy.AuditName}", AuditSeverity.High, $"dropped policy `{policy.Name}` of table `{table.Name}`", ("name", policy.Name), ("table", table.Name));
    }

    private static void Put(DdlContext context, TableDef table, RowSecurity security)
    {
        context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { Security = security });
        context.PutTable(table, table.Name, table.Columns); // a new version: nobody reads by a plan that does not know it
    }

    private static PolicyDef? Find(TableDef table, string name) => table.RowSecurity.Policies.FirstOrDefault(policy => policy.Name == name);

    private static DbException Missing(TableDef table, string name) => new(SqlStates.UndefinedObject, $"policy \"{name}\" for table \"{table.Name}\" does not exist");

    private static uint[] RolesOf(DdlContext context, IReadOnlyList<string> names)
    {
        uint[] roles = names.Contains("public") ? [] : [.. names.Select(name => context.Role(name, 0).Id).Distinct()];
        if (roles.Any(role => PredefinedRoles.Has(role)))
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.PredefinedRoles);
        }

        return roles;
    }

    private static void Check(DdlContext context, TableDef table, PolicyDef policy, int position)
    {
        if (policy is { Command: PolicyCommand.Select or PolicyCommand.Delete, Check: not null })
        {
            throw new DbException(SqlStates.SyntaxError, "WITH CHECK cannot be applied to SELECT or DELETE", position: position);
        }

        if (policy is { Command: PolicyCommand.Insert, Using: not null })
        {
            throw new DbException(SqlStates.SyntaxError, "only WITH CHECK expression allowed for INSERT", position: position);
        }

        foreach (string text in Texts(policy))
        {
            context.BinderOfTexts().BindPolicy(text, policy.TableName, Binder.TableSource(table).Range);
        }
    }
}
