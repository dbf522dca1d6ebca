using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_opclass and pg_opfamily: the default B-tree class of each type, under PostgreSQL's names. Tools write these names into the schemas that they pull.</summary>
internal static class OperatorClasses
{
    private const uint Btree = 403;

    private static readonly OperatorClass[] All =
    [
        new(10000, "array", 2277, 397), new(10002, "bit", 1560, 423), new(10003, "bool", 16, 424), new(10004, "bpchar", 1042, 426), new(10006, "bytea", 17, 428),
        new(10007, "char", 18, 429), new(10069, "enum", 3500, 3522), new(10022, "interval", 1186, 1982), new(10088, "jsonb", 3802, 4033),
        new(10024, "macaddr", 829, 1984), new(10080, "multirange", 4537, 4199), new(3125, "numeric", 1700, 1988), new(1981, "oid", 26, 1989),
        new(10076, "range", 3831, 3901), new(10034, "record", 2249, 2994), new(3126, "text", 25, 1994), new(10038, "time", 1083, 1996),
        new(10041, "timetz", 1266, 2000), new(10074, "tsquery", 3615, 3683), new(10071, "tsvector", 3614, 3626), new(10065, "uuid", 2950, 2968),
        new(10043, "varbit", 1562, 2002), new(10028, "name", 19, 1994, "text"), new(10015, "inet", 869, 1974, "network"),
        new(1979, "int2", 21, 1976, "integer"), new(1978, "int4", 23, 1976, "integer"), new(3124, "int8", 20, 1976, "integer"),
        new(10012, "float4", 700, 1970, "float"), new(3123, "float8", 701, 1970, "float"),
        new(3122, "date", 1082, 434, "datetime"), new(3128, "timestamp", 1114, 434, "datetime"), new(3127, "timestamptz", 1184, 434, "datetime"),
    ];

    /// <summary>Classes that are no type's default, and that migrations name.</summary>
    private static readonly (uint Oid, string Name, string Method, SqlType Type)[] Named =
    [
        (4217, "text_pattern_ops", "btree", SqlType.Text), (4218, "varchar_pattern_ops", "btree", SqlType.Text), (4219, "bpchar_pattern_ops", "btree", SqlType.Bpchar),
        (10091, "jsonb_path_ops", "gin", SqlType.Jsonb), (12901, "gin_trgm_ops", "gin", SqlType.Text), (12902, "gist_trgm_ops", "gist", SqlType.Text),
    ];

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_opclass"] = Classes;
        rows["pg_opfamily"] = Families;
    }

    public static bool IsDefault(string? name, SqlType type) => name == All.First(one => one.Oid == Of(type)).Name + "_ops";

    /// <summary>Oid of the class that a key names; the default's for none, and for one that is not listed.</summary>
    public static uint Of(SqlType type, string? name) => Array.Find(Named, one => one.Name == name).Oid is > 0 and var oid ? oid : Of(type);

    /// <summary>Oid of the class that orders an index part of this type.</summary>
    public static uint Of(SqlType type)
    {
        string name = type.Category switch
        {
            'A' => "array",
            'C' => "record",
            'E' => "enum",
            'I' => "inet",
            'R' => type.Name.EndsWith("multirange", StringComparison.Ordinal) ? "multirange" : "range",
            _ => type.Kind == DatumKind.Int ? "oid" : "text",
        };
        return (Array.Find(All, one => one.Type == type.Oid) ?? All.First(one => one.Name == name)).Oid;
    }

    private static IEnumerable<Datum[]> Classes(SystemScan scan) => All.Select(one => scan.Row()
        .Set("oid", one.Oid)
        .Set("opcmethod", Btree)
        .Set("opcname", one.Name + "_ops")
        .Set("opcnamespace", CatalogOids.PgCatalog)
        .Set("opcowner", CatalogOids.Role(1))
        .Set("opcfamily", one.Family)
        .Set("opcintype", one.Type)
        .Set("opcdefault", true)
        .Done()).Concat(Named.Select(one => scan.Row()
        .Set("oid", one.Oid)
        .Set("opcmethod", IndexMethods.Oid(one.Method))
        .Set("opcname", one.Name)
        .Set("opcnamespace", CatalogOids.PgCatalog)
        .Set("opcowner", CatalogOids.Role(1))
        .Set("opcintype", one.Type.Oid)
        .Done()));

    private static IEnumerable<Datum[]> Families(SystemScan scan) => All.DistinctBy(one => one.Family).Select(one => scan.Row()
        .Set("oid", one.Family)
        .Set("opfmethod", Btree)
        .Set("opfname", (one.FamilyName ?? one.Name) + "_ops")
        .Set("opfnamespace", CatalogOids.PgCatalog)
        .Set("opfowner", CatalogOids.Role(1))
        .Done());

    private sealed record OperatorClass(uint Oid, string Name, uint Type, uint Family, string? FamilyName = null);
}
