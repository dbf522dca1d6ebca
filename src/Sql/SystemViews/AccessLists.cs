using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>Rights as PostgreSQL's catalogs show them: arrays of <c>grantee=letters/grantor</c>. pg_dump makes its GRANTs of them.</summary>
internal static class AccessLists
{
    private const string OfTables = "arwdDxt", OfSequences = "rwU";

    private static readonly SqlType List = SqlType.ArrayOf(SqlType.AclItem);

    private static readonly Dictionary<char, string> Words = new()
    {
        ['a'] = "INSERT",
        ['r'] = "SELECT",
        ['w'] = "UPDATE",
        ['d'] = "DELETE",
        ['D'] = "TRUNCATE",
        ['x'] = "REFERENCES",
        ['t'] = "TRIGGER",
        ['X'] = "EXECUTE",
        ['U'] = "USAGE",
        ['C'] = "CREATE",
        ['T'] = "TEMPORARY",
        ['c'] = "CONNECT",
        ['s'] = "SET",
        ['A'] = "ALTER SYSTEM",
    };

    public static void Register()
    {
        Add("acldefault", List, [SqlType.InternalChar, SqlType.Oid_], (arguments, context) => Default(arguments[0].AsText, NameOf(context, arguments.Oid(1))));
        AddSet(
            "aclexplode", [List], [("grantor", SqlType.Oid_), ("grantee", SqlType.Oid_), ("privilege_type", SqlType.Text), ("is_grantable", SqlType.Bool)],
            (arguments, context) => Explode(arguments[0], context));
    }

    /// <summary>pg_class.relacl: NULL while nothing is granted. The right to write is that to insert, update, delete and truncate.</summary>
    public static Datum Of(SystemScan scan, Relation relation)
    {
        string all = relation is SequenceDef ? OfSequences : OfTables;
        return Of(scan, relation.Owner, all, scan.Session.GrantsOn(relation).GroupBy(grant => grant.Role, grant => grant.Privilege).Select(held => (held.Key, Letters([.. held]))));

        string Letters(HashSet<string> held) => held.IsSupersetOf(["read", "write", "alter", "drop"]) ? all : string.Concat(all.Where(letter => letter switch
        {
            'r' => held.Contains("read"),
            'U' => held.Contains("usage"),
            'x' => held.Contains("references"),
            't' => false,
            _ => held.Contains("write"),
        }));
    }

    /// <summary>pg_proc.proacl: NULL while it is as the function was made, for everybody to execute.</summary>
    public static Datum Of(SystemScan scan, Routines.StoredFunction function)
    {
        uint[] roles = [.. scan.Session.Executors(function.Id).Except([function.Owner])];
        return roles is [UserCatalog.Public] ? Datum.Null
            : roles is [] ? AsArray([Item(scan.RoleName(function.Owner), "X", scan.RoleName(function.Owner))])
            : Of(scan, function.Owner, "X", roles.Select(role => (role, "X")));
    }

    /// <summary>The list of an object whose owner holds <paramref name="all"/>; NULL when nobody else holds a letter.</summary>
    /// <param name="grants">Ids of users and roles with their letters.</param>
    public static Datum Of(SystemScan scan, uint owner, string all, IEnumerable<(uint Role, string Letters)> grants)
    {
        string grantor = scan.RoleName(owner);
        string[] items =
        [
            .. grants.Where(grant => grant.Letters.Length > 0 && grant.Role != owner).OrderBy(grant => grant.Role)
                .Select(grant => Item(grant.Role == UserCatalog.Public ? "" : scan.RoleName(grant.Role), grant.Letters, grantor)),
        ];
        return items.Length == 0 ? Datum.Null : AsArray([Item(grantor, all, grantor), .. items]);
    }

    /// <summary>What PostgreSQL gives everybody and the owner of a new object of this kind.</summary>
    private static Datum Default(string kind, string owner)
    {
        (string ofAll, string ofOwner) = kind switch
        {
            "c" => ("", ""),
            "r" => ("", OfTables),
            "s" => ("", OfSequences),
            "d" => ("Tc", "CTc"),
            "f" => ("X", "X"),
            "l" or "T" => ("U", "U"),
            "L" => ("", "rw"),
            "n" => ("", "UC"),
            "p" => ("", "sA"),
            "t" => ("", "C"),
            "F" or "S" => ("", "U"),
            _ => throw new DbException(SqlStates.InvalidParameterValue, $"unrecognized object type abbreviation: {kind}"),
        };
        (string Grantee, string Letters)[] held = [("", ofAll), (owner, ofOwner)];
        return AsArray([.. held.Where(one => one.Letters.Length > 0).Select(one => Item(one.Grantee, one.Letters, owner))]);
    }

    private static List<Datum[]> Explode(Datum list, EvaluationContext context)
    {
        var rows = new List<Datum[]>();
        foreach (Datum item in list.AsArray.Elements)
        {
            string text = item.IsNull ? throw new DbException(SqlStates.NullValueNotAllowed, "ACL arrays must not contain null values") : item.AsText;
            int equals = Outside(text, '='), slash = Outside(text, '/');
            if (equals < 0 || slash < equals || text[(equals + 1)..slash].Any(letter => letter != '*' && !Words.ContainsKey(letter)))
            {
                throw new DbException(SqlStates.InvalidTextRepresentation, $"invalid aclitem: \"{text}\"", hint: "write grantee=letters/grantor");
            }

            string letters = text[(equals + 1)..slash];
            (Datum grantor, Datum grantee) = (OidOf(context, text[(slash + 1)..]), OidOf(context, text[..equals]));
            rows.AddRange(Words.Where(word => letters.Contains(word.Key)).Select(word => (Datum[])[grantor, grantee, Datum.Text(word.Value), Datum.Bool(letters.Contains($"{word.Key}*"))]));
        }

        return rows;
    }

    /// <summary>Where a mark first stands outside of quotes; -1 when it does not.</summary>
    private static int Outside(string text, char mark)
    {
        bool isQuoted = false;
        return Array.FindIndex(text.ToCharArray(), c => !(isQuoted ^= c == '"') && c == mark);
    }

    private static string Item(string grantee, string letters, string grantor) => $"{Quoted(grantee)}={letters}/{Quoted(grantor)}";

    private static string Quoted(string name) => name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_') ? name : $"\"{name.Replace("\"", "\"\"")}\"";

    private static Datum AsArray(string[] items) =>
        Datum.Array(items.Length == 0 ? new DatumArray(SqlType.AclItem, [], [], []) : new DatumArray(SqlType.AclItem, [.. items.Select(Datum.Text)], [items.Length], [1]));

    private static string NameOf(EvaluationContext context, uint oid) => context.System().Roles.FirstOrDefault(role => CatalogOids.Role(role.Id) == oid)?.Name ?? $"{oid}";

    /// <summary>0 for everybody.</summary>
    private static Datum OidOf(EvaluationContext context, string quoted) => Datum.Int(quoted.Length == 0 ? 0 : CatalogOids.Role(
        context.System().Roles.FirstOrDefault(role => Quoted(role.Name) == quoted)?.Id ?? throw new DbException(SqlStates.UndefinedObject, $"role \"{quoted}\" does not exist")));
}
