using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>has_*_privilege and pg_has_role. An object may be given by name, and then it must exist; or by oid, and then the answer is NULL when it does not.</summary>
internal static class PrivilegeFunctions
{
    private const string GrantOption = " WITH GRANT OPTION";

    private static readonly SqlType O = SqlType.Oid_;
    private static readonly SqlType T = SqlType.Text;
    private static readonly SqlType N = SqlType.NameType;

    /// <param name="about">The arguments between the user and the privileges.</param>
    private delegate Datum Question(Asker asker, ReadOnlySpan<Datum> about, string privileges);

    /// <summary>Whose rights are asked for.</summary>
    private sealed record Asker(EvaluationContext Context, UserCatalog Users, UserEntry User)
    {
        public ISessionCatalog Session => Context.Feature<ISessionCatalog>();

        public CatalogSnapshot Catalog => Session.Catalog;

        public bool IsAdmin => User.Id == UserCatalog.Admin;

        public bool Owns(AccessObject target) => AccessGate.IsOwner(Users, User.Id, target);

        public bool MayGrant(AccessObject? target, string word, int column = 0) =>
            target is not null && OptionHolders.Find(Users, User.Id, target, word == "SELECT" ? "read" : word.ToLowerInvariant(), column) is not null;
    }

    public static void Register()
    {
        SqlType[][] objects = [[T], [O]];
        foreach (string name in (string[])["has_table_privilege", "has_any_column_privilege", "has_sequence_privilege"])
        {
            AddQuestion(name, objects, (asker, about, privileges) => OnRelation(asker, about, privileges, name == "has_any_column_privilege"));
        }

        AddQuestion("has_column_privilege", [[T, T], [O, T], [T, SqlType.Int8], [O, SqlType.Int8]], (asker, about, privileges) => OnRelation(asker, about, privileges, isOfAnyColumn: false));
        AddQuestion("has_schema_privilege", objects, (asker, about, privileges) => NamespaceRows.HasOnSchema(asker.Catalog, asker.Users, asker.User.Id, about[0], privileges));
        AddQuestion("has_database_privilege", objects, (asker, about, privileges) => NamespaceRows.HasOnDatabase(asker.Catalog, asker.Users, asker.User.Id, about[0], privileges));
        AddQuestion("has_function_privilege", objects, OnFunction);
        AddQuestion("pg_has_role", [[N], [O]], OnRole);

        // every role may see the types and languages; CREATE is the right to create tables
        foreach (string name in (string[])["has_type_privilege", "has_language_privilege", "has_tablespace_privilege", "has_server_privilege", "has_foreign_data_wrapper_privilege"])
        {
            AddQuestion(name, objects, (asker, _, privileges) =>
                Datum.Bool(!privileges.Contains("CREATE", StringComparison.OrdinalIgnoreCase) || asker.Users.Holds(asker.User.Id, "create", "table", UserCatalog.AllObjects)));
        }
    }

    /// <summary>Whether one of a list of privileges is held; 22023 for a word that is none.</summary>
    /// <param name="has">Takes a word in upper case; null when it is no privilege.</param>
    /// <param name="mayGrant">Whether somebody who is no owner has the grant option for a word.</param>
    public static Datum Any(string privileges, bool isOwner, Func<string, bool?> has, Func<string, bool>? mayGrant = null) => Datum.Bool(privileges.Split(',', StringSplitOptions.TrimEntries).Count(privilege =>
    {
        bool wantsOption = privilege.EndsWith(GrantOption, StringComparison.OrdinalIgnoreCase);
        string word = privilege[..^(wantsOption ? GrantOption.Length : 0)].ToUpperInvariant();
        bool isHeld = has(word) ?? throw new DbException(SqlStates.InvalidParameterValue, $"unrecognized privilege type: \"{privilege}\"");
        return isHeld && (isOwner || !wantsOption || mayGrant?.Invoke(word) == true);
    }) > 0);

    /// <summary>Each form is there for the current user, and for one that is given by name or oid.</summary>
    private static void AddQuestion(string name, SqlType[][] forms, Question question)
    {
        int width = forms[0].Length;
        SqlType[][] overloads = [.. from user in (SqlType[][])[[], [N], [O]] from form in forms select (SqlType[])[.. user, .. form, T]];
        AddOverloads(name, SqlType.Bool, overloads, (arguments, context) =>
        {
            ISessionCatalog session = context.Definitions();
            if (session.Users is not { } users)
            {
                return Datum.True;
            }

            UserEntry user = arguments.Length > width + 1
                ? RoleOf(arguments[0], users) ?? users.Find(UserCatalog.Public)!
                : session.Viewer!;
            Datum answer = question(new Asker(context, users, user), arguments[^(width + 1)..^1], arguments[^1].AsText);

            // The definition of a temporary object may not have arrived at an owner yet.
            context.RequireHome(when: answer.IsNull);
            return answer;
        });
    }

    private static Datum OnRelation(Asker asker, ReadOnlySpan<Datum> about, string privileges, bool isOfAnyColumn)
    {
        uint oid = about[0].Kind == DatumKind.Int ? (uint)about[0].AsInt
            : new CatalogNames(asker.Catalog).FindRelation(about[0].AsText) ?? throw new DbException(SqlStates.UndefinedTable, $"relation \"{about[0].AsText}\" does not exist");
        Relation? relation = asker.Catalog.FindRelation(oid);
        if (relation is not null && about.Length > 1 && !HasColumn(relation, about[1]))
        {
            return Datum.Null;
        }

        // nothing can be granted on indexes and composite types
        uint? owner = relation?.Owner ?? asker.Catalog.FindIndex(oid)?.Table.Owner ?? UserTypeRows.OfClass(asker.Catalog, oid)?.Row.Owner;
        if (owner is null)
        {
            return Datum.Null;
        }

        int[]? columns = isOfAnyColumn ? []
            : about.Length > 1 && relation is not null ? [about[1].Kind == DatumKind.Int ? (int)Math.Max(about[1].AsInt, 0) : relation.FindColumn(about[1].AsText) + 1]
            : null;
        bool isOwner = relation is null or VirtualTableDef ? asker.Users.HasRightsOf(asker.User.Id, relation is null ? owner.Value : UserCatalog.Admin) : asker.Owns(AccessObject.Of(relation));
        return Any(privileges, isOwner, word => word is not ("SELECT" or "INSERT" or "UPDATE" or "DELETE" or "TRUNCATE" or "REFERENCES" or "TRIGGER" or "USAGE") ? null
            : relation is null ? isOwner : asker.Session.HasPrivilege(asker.User.Name, oid, word, columns),
            word => asker.MayGrant(relation is null ? null : AccessObject.Of(relation), word, columns?.FirstOrDefault() ?? 0));
    }

    /// <summary>False for a dropped column, and for a number that no column has; 42703 for such a name.</summary>
    private static bool HasColumn(Relation relation, Datum column)
    {
        string[] system = ["ctid", "xmin", "cmin", "xmax", "cmax", "tableoid"];
        if (column.Kind == DatumKind.Int)
        {
            return column.AsInt < 0 ? column.AsInt >= -system.Length : column.AsInt > 0 && column.AsInt <= relation.Columns.Count && !relation.Columns[(int)column.AsInt - 1].IsHidden;
        }

        return relation.Columns.Any(one => one.Name == column.AsText) || system.Contains(column.AsText)
            ? !column.AsText.StartsWith(ColumnDef.DroppedPrefix, StringComparison.Ordinal)
            : throw new DbException(SqlStates.UndefinedColumn, $"column \"{column.AsText}\" of relation \"{relation.Name}\" does not exist");
    }

    private static Datum OnFunction(Asker asker, ReadOnlySpan<Datum> about, string privileges)
    {
        uint oid = (uint)(about[0].Kind == DatumKind.Int ? about[0] : Types.TypeCodec.For(SqlType.RegProcedure).ParseText(about[0].AsText, asker.Context.Types)).AsInt;
        AccessObject? function = asker.Catalog.StoredRoutines.Find(oid)?.AsObject ?? asker.Catalog.Routines.Where(routine => routine.Oid == oid).Select(AccessObject.Of).FirstOrDefault();
        if (function is null && !asker.IsAdmin && !FunctionTable.BuiltIn.All.Any(builtIn => builtIn.Oid == oid))
        {
            return Datum.Null;
        }

        return Any(privileges, function is null ? asker.IsAdmin : asker.Owns(function), word =>
            word != "EXECUTE" ? null : function is null || AccessGate.May(asker.Users, asker.User.Id, AccessCommand.Call, function), word => asker.MayGrant(function, word));
    }

    private static Datum OnRole(Asker asker, ReadOnlySpan<Datum> about, string privileges)
    {
        (UserCatalog users, uint user, uint? role) = (asker.Users, asker.User.Id, RoleOf(about[0], asker.Users)?.Id);
        return Any(privileges.Replace(" WITH ADMIN OPTION", GrantOption, StringComparison.OrdinalIgnoreCase), asker.IsAdmin || (role is not null && users.HasAdminOption(user, role.Value)), word => word switch
        {
            "USAGE" => asker.IsAdmin || (role is not null && users.HasRightsOf(user, role.Value)),
            "MEMBER" => asker.IsAdmin || (role is not null && users.IsMember(user, role.Value)),
            _ => null,
        });
    }

    /// <summary>Null for an oid that nobody has; 42704 for such a name.</summary>
    private static UserEntry? RoleOf(Datum role, UserCatalog users) =>
        role.Kind == DatumKind.Int
            ? users.Users.Concat(users.Predefined).FirstOrDefault(entry => CatalogOids.Role(entry.Id) == (uint)role.AsInt)
            : users.Get(role.AsText);
}
