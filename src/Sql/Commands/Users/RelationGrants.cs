using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Turns the privileges of a GRANT or REVOKE on tables and views into those that are stored.</summary>
internal static class RelationGrants
{
    private static readonly string[] OfColumns = ["read", "insert", "update", "references"];

    /// <summary>By PostgreSQL's rules, GRANT ALL leaves out Picodata's rights to change and drop the object.</summary>
    public static string[] ForDialect(UserStatementContext context, GrantStatement grant, string[] privileges) =>
        context.HasPostgresRules && !grant.IsRevoke && grant.Privileges.Contains("all")
            ? [.. privileges.Except(["create", "alter", "drop"]).Union(grant.Kind == ObjectKind.Table ? ["references"] : [])]
            : privileges;

    /// <summary>
    /// A member before 0.3.0 knows only <c>write</c>. While there is one, a part of it means the whole, with a warning.
    /// </summary>
    public static string[] ForMembers(UserStatementContext context, GrantStatement grant, string[] privileges)
    {
        if (!privileges.Any(word => word == "trigger" || PrivilegeRows.WriteParts.Contains(word))
            || MemberVersions.Know(context.Transaction, ClusterFeature.WritePrivileges))
        {
            return privileges;
        }

        string[] known =
            [.. privileges.Where(
                word => word != "trigger").Select(word => PrivilegeRows.WriteParts.Contains(word) ? PrivilegeRows.Write : word)];
        string? effect = known.Except(privileges).Any() ? "INSERT, UPDATE, DELETE and TRUNCATE are granted and revoked together"
            : !grant.IsRevoke && grant.Privileges.Contains("trigger") ? "TRIGGER is not granted"
            : null;
        if (effect is not null)
        {
            string message = $"while an instance runs a version before {ClusterFeature.WritePrivileges.Since}, {effect}";
            context.Notify(new Notice(NoticeSeverity.Warning, SqlStates.Warning, message, null, "Repeat the statement after the upgrade."));
        }

        return [.. known.Distinct()];
    }

    /// <summary>Everybody can read PostgreSQL's catalogs. 0.2.0 accepts a REVOKE on them, so it gets a warning, not an error.</summary>
    public static void WarnOfOpenCatalogs(UserStatementContext context, GrantStatement grant)
    {
        if (grant is not { IsRevoke: true, Kind: ObjectKind.Table })
        {
            return;
        }

        foreach (ObjectName name in grant.Objects.Where(IsOpen))
        {
            context.Notify(new Notice(
                NoticeSeverity.Warning, SqlStates.Warning, $"no privileges could be revoked for \"{name}\"",
                "Every user who can connect to the database can read its system views."));
        }

        bool IsOpen(ObjectName name) => grant.IsAllInSchema
            ? name.Name is "pg_catalog" or "information_schema"
            : context.FindObject(ObjectKind.Table, name).Relation is VirtualTableDef;
    }

    /// <summary>Runs the part of a statement that names columns.</summary>
    public static void ChangeColumns(UserStatementContext context, GrantStatement grant, UserEntry grantee)
    {
        if (grant.ColumnPrivileges.Count == 0)
        {
            return;
        }

        MemberVersions.Require(context.Transaction, ClusterFeature.ColumnPrivileges);
        IEnumerable<AccessObject> targets = grant.IsAllInSchema
            ? grant.Objects.SelectMany(schema => context.AllObjects(ObjectKind.Table, schema))
            : grant.Objects.Select(name => context.FindObject(ObjectKind.Table, name));
        foreach (AccessObject target in targets)
        {
            foreach (ColumnPrivilege named in grant.ColumnPrivileges)
            {
                foreach ((string word, int column) in Stored(named.Privilege).SelectMany(_ => named.Columns, (word, column) =>
                    (word, NumberOf(target, column))))
                {
                    var entry = new PrivilegeEntry(context.ActorId, grantee.Id, word, target.Type, target.Id) { Column = column };
                    GrantOptions.Change(context, grant, target, entry, grantee);
                }
            }
        }
    }

    /// <summary>0LP01 for columns anywhere but on a named table or view.</summary>
    public static void CheckColumns(GrantStatement grant)
    {
        if (grant.ColumnPrivileges.Count > 0 && grant is not { Kind: ObjectKind.Table, Objects.Count: > 0 })
        {
            throw NoColumns(grant.Position);
        }
    }

    /// <summary>The column privileges that go when the same privilege is revoked on the whole table.</summary>
    public static IEnumerable<PrivilegeEntry> ColumnsUnder(UserCatalog users, AccessObject target, PrivilegeEntry whole) =>
        users.GrantsOn(target)
            .Where(held => held is { Column: > 0, IsOption: false } && held.GranteeId == whole.GranteeId && held.PassedBy == whole.PassedBy)
            .Where(held => held.Privilege == whole.Privilege
                || (whole.Privilege == PrivilegeRows.Write && PrivilegeRows.WriteParts.Contains(held.Privilege)));

    private static string[] Stored(string word) => word switch
    {
        "all" => OfColumns,
        "select" => ["read"],
        _ when OfColumns.Contains(word) => [word],
        _ => throw new DbException(SqlStates.InvalidGrantOperation, $"invalid privilege type {word.ToUpperInvariant()} for column"),
    };

    private static int NumberOf(AccessObject target, Identifier column) => target.Relation switch
    {
        null or SequenceDef => throw NoColumns(column.Position),
        var relation when relation.FindColumn(column.Name) is >= 0 and var ordinal && !relation.Columns[ordinal].IsHidden => ordinal + 1,
        _ => throw new DbException(
            SqlStates.UndefinedColumn, $"column \"{column.Name}\" of relation \"{target.Name}\" does not exist", position: column.Position),
    };

    private static DbException NoColumns(int position) =>
        new(SqlStates.InvalidGrantOperation, "column privileges are only valid for relations", position: position);
}
