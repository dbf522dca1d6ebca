using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>Rights as PostgreSQL's catalogs show them: arrays of <c>grantee=letters/grantor</c>. pg_dump makes its GRANTs of them.</summary>
internal static class AccessLists
{
    public const string OfTables = "arwdDxt", OfSequences = "rwU", OfColumns = "arwx";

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

    /// <summary>pg_class.relacl: NULL while nothing is granted.</summary>
    public static Datum Of(SystemScan scan, Relation relation)
    {
        string all = relation is SequenceDef ? OfSequences : OfTables;
        return Of(scan, AccessObject.Of(relation), all) is { Length: > 1 } items ? AsArray(items) : Datum.Null;
    }

    /// <summary>pg_attribute.attacl: NULL while nothing is granted on the column.</summary>
    public static Datum OfColumn(SystemScan scan, Relation? relation, int number) =>
        relation is TableDef or ViewDef && Of(scan, AccessObject.Of(relation), OfColumns, number) is { Length: > 0 } items ? AsArray(items) : Datum.Null;

    /// <summary>Those of an object's letters that privileges of <c>_pico_privilege</c> amount to.</summary>
    public static string Letters(string all, HashSet<string> held) => held.IsSupersetOf(["read", "write", "alter", "drop"]) ? all : string.Concat(all.Where(letter => letter switch
    {
        'r' => held.Contains("read"),
        'U' => held.Contains("usage"),
        'x' => held.Contains("references"),
        'X' => held.Contains("execute"),
        'C' => held.Contains("create"),
        't' => held.Contains("trigger"),
        _ => held.Contains("write") || held.Contains(Words[letter].ToLowerInvariant()),
    }));

    /// <summary>The grants on an object, the owner's privileges included.</summary>
    /// <param name="letters">The privileges to list.</param>
    public static IEnumerable<Grant> Granted(SystemScan scan, AccessObject target, string letters, int column = 0) =>
        from held in Held(scan, target, letters, column)
        from letter in held.Letters
        select new Grant(held.Grantor, held.Role, Words[letter], held.Role == target.Owner || held.Options.Contains(letter));

    /// <summary>The owner first, and each option before what was granted by it.</summary>
    private static IEnumerable<(uint Grantor, uint Role, string Letters, string Options)> Held(SystemScan scan, AccessObject target, string all, int column)
    {
        var holders = new HashSet<uint> { target.Owner };
        List<IGrouping<(uint Grantor, uint Role), PrivilegeEntry>> left =
        [
            .. (scan.Session.Users?.GrantsOn(target) ?? []).Where(entry => entry.GranteeId != target.Owner && entry.Column == column)
                .GroupBy(entry => (Grantor: entry.PassedBy ?? target.Owner, Role: entry.GranteeId)).OrderBy(held => held.Key.Role),
        ];
        yield return (target.Owner, target.Owner, column == 0 ? all : "", "");
        while (left.Count > 0)
        {
            IGrouping<(uint Grantor, uint Role), PrivilegeEntry> held = left.Find(one => holders.Contains(one.Key.Grantor)) ?? left[0];
            left.Remove(held);
            string options = Letters(all, [.. held.Where(entry => entry.IsOption).Select(entry => entry.Privilege)]);
            holders.UnionWith(options.Length > 0 ? [held.Key.Role] : []);
            yield return (held.Key.Grantor, held.Key.Role, Letters(all, [.. held.Select(entry => entry.Privilege)]), options);
        }
    }

    private static string[] Of(SystemScan scan, AccessObject target, string all, int column = 0) =>
    [
        .. Held(scan, target, all, column).Where(held => held.Letters.Length > 0).Select(held => Item(
            held.Role == UserCatalog.Public ? "" : scan.RoleName(held.Role),
            string.Concat(held.Letters.Select(letter => held.Options.Contains(letter) ? $"{letter}*" : $"{letter}")),
            scan.RoleName(held.Grantor))),
    ];

    /// <summary>A list of just these roles with their letters: PUBLIC first, the others by their oids.</summary>
    public static Datum Sorted(SystemScan scan, uint grantor, Dictionary<uint, string> letters) => AsArray(
    [
        .. letters.Where(held => held.Value.Length > 0).OrderBy(held => held.Key == UserCatalog.Public ? 0 : held.Key)
            .Select(held => Item(held.Key == UserCatalog.Public ? "" : scan.RoleName(held.Key), held.Value, scan.RoleName(grantor))),
    ]);

    /// <summary>pg_proc.proacl: NULL while it is as the function was made, for everybody to execute.</summary>
    public static Datum Of(SystemScan scan, StoredFunction function)
    {
        string[] items = Of(scan, function.AsObject, "X");
        return items is [_, var only] && only == Item("", "X", scan.RoleName(function.Owner)) ? Datum.Null : AsArray(items);
    }

    /// <summary>The list of an object whose owner holds <paramref name="all"/>; NULL when nobody else holds a letter.</summary>
    /// <param name="grants">Ids of users and roles with their letters.</param>
    /// <param name="wasOpen">A new object of this kind is open to all. NULL would then say that it still is.</param>
    public static Datum Of(SystemScan scan, uint owner, string all, IEnumerable<(uint Role, string Letters)> grants, bool wasOpen = false)
    {
        string grantor = scan.RoleName(owner);
        string[] items =
        [
            .. grants.Where(grant => grant.Letters.Length > 0 && grant.Role != owner).OrderBy(grant => grant.Role)
                .Select(grant => Item(grant.Role == UserCatalog.Public ? "" : scan.RoleName(grant.Role), grant.Letters, grantor)),
        ];
        return items.Length == 0 && !wasOpen ? Datum.Null : AsArray([Item(grantor, all, grantor), .. items]);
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

    /// <param name="Privilege">PostgreSQL's word for it.</param>
    public readonly record struct Grant(uint Grantor, uint Role, string Privilege, bool IsGrantable);
}
