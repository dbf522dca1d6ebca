namespace Picodata.Core;

/// <summary>A SQL type as PostgreSQL's clients know it: oid, name, length and how values are held.</summary>
public sealed partial class SqlType
{
    private SqlType(uint oid, string name, short length, DatumKind kind, char category, uint arrayOid)
    {
        Oid = oid;
        Name = name;
        Length = length;
        Kind = kind;
        Category = category;
        ArrayOid = arrayOid;
    }

    /// <summary>PostgreSQL's pg_type.oid.</summary>
    public uint Oid { get; }

    /// <summary>pg_type.typname.</summary>
    public string Name { get; }

    /// <summary>pg_type.typlen: bytes of a fixed-size type, -1 for variable.</summary>
    public short Length { get; }

    /// <summary>How a non-null value is held.</summary>
    public DatumKind Kind { get; }

    /// <summary>pg_type.typcategory (N numeric, S string, D date/time, B boolean, A array, U user, T interval, P pseudo, X unknown).</summary>
    public char Category { get; }

    /// <summary>Oid of the array over this type, 0 when there is none.</summary>
    public uint ArrayOid { get; }

    /// <summary>Element type of an array type, else null.</summary>
    public SqlType? Element { get; private init; }

    public bool IsArray => Element is not null;

    public override string ToString() => Name;

    /// <summary>True for the type that its category prefers when a call is ambiguous (pg_type.typispreferred).</summary>
    public bool IsPreferred => this == Bool || this == Text || this == Float8 || this == Oid_ || this == TimestampTz || this == Interval || this == VarBit || this == Inet;

    /// <summary>int2, int4, int8 (not oid and the like).</summary>
    public bool IsInteger => this == Int8 || this == Int4 || this == Int2;

    /// <summary>regclass and its kin: oids that are written as the names of their objects.</summary>
    public bool IsObjectReference => Definition is null && Name.StartsWith("reg", StringComparison.Ordinal);

    /// <summary>text, varchar, bpchar, name: values are strings and compare as strings.</summary>
    public bool IsString => Category == 'S' && Kind == DatumKind.Text;

    /// <summary>PostgreSQL has this type, or its elements' type, in an extension.</summary>
    public bool IsOfExtension => (Element ?? this).Extension is not null;

    /// <summary>Release 0.2.0 did not have this type, or its elements' type. A user's type of the same name comes first.</summary>
    public bool ComesLast => IsOfExtension || (Element ?? this).IsAdded;

    private bool IsAdded { get; init; }

    /// <summary>The name of that extension; null for other types and for arrays.</summary>
    public string? Extension { get; private init; }

    /// <summary>The type's name as PostgreSQL prints it in messages and format_type: <c>bigint</c>, <c>timestamp without time zone</c>, <c>text[]</c>.</summary>
    public string DisplayName => IsArray && Name[0] == '_' ? Element!.DisplayName + "[]" : Definition?.DisplayName ?? Name switch
    {
        "bool" => "boolean",
        "int8" => "bigint",
        "int4" => "integer",
        "int2" => "smallint",
        "float4" => "real",
        "float8" => "double precision",
        "bpchar" => "character",
        "varchar" => "character varying",
        "char" => "\"char\"",
        "any" => "\"any\"",
        "varbit" => "bit varying",
        "timetz" => "time with time zone",
        "time" => "time without time zone",
        "timestamp" => "timestamp without time zone",
        "timestamptz" => "timestamp with time zone",
        _ => Name,
    };

    public static readonly SqlType Bool = new(16, "bool", 1, DatumKind.Bool, 'B', 1000);
    public static readonly SqlType Bytea = new(17, "bytea", -1, DatumKind.Bytes, 'U', 1001);
    public static readonly SqlType InternalChar = new(18, "char", 1, DatumKind.Text, 'Z', 1002);
    public static readonly SqlType NameType = new(19, "name", 64, DatumKind.Text, 'S', 1003);
    public static readonly SqlType Int8 = new(20, "int8", 8, DatumKind.Int, 'N', 1016);
    public static readonly SqlType Int2 = new(21, "int2", 2, DatumKind.Int, 'N', 1005);
    public static readonly SqlType Int4 = new(23, "int4", 4, DatumKind.Int, 'N', 1007);
    public static readonly SqlType RegProc = new(24, "regproc", 4, DatumKind.Int, 'N', 1008);
    public static readonly SqlType Text = new(25, "text", -1, DatumKind.Text, 'S', 1009);
    public static readonly SqlType Oid_ = new(26, "oid", 4, DatumKind.Int, 'N', 1028);
    public static readonly SqlType Xid = new(28, "xid", 4, DatumKind.Int, 'U', 1011);
    public static readonly SqlType Json = new(114, "json", -1, DatumKind.Text, 'U', 199);
    public static readonly SqlType Float4 = new(700, "float4", 4, DatumKind.Double, 'N', 1021);
    public static readonly SqlType Float8 = new(701, "float8", 8, DatumKind.Double, 'N', 1022);
    /// <summary>The type of an untyped literal or NULL before it is resolved; sent as text.</summary>
    public static readonly SqlType Unknown = new(705, "unknown", -2, DatumKind.Text, 'X', 0);
    public static readonly SqlType Bpchar = new(1042, "bpchar", -1, DatumKind.Text, 'S', 1014);
    public static readonly SqlType Varchar = new(1043, "varchar", -1, DatumKind.Text, 'S', 1015);
    public static readonly SqlType Date = new(1082, "date", 4, DatumKind.Date, 'D', 1182);
    public static readonly SqlType Time = new(1083, "time", 8, DatumKind.Time, 'D', 1183);
    public static readonly SqlType Timestamp = new(1114, "timestamp", 8, DatumKind.Timestamp, 'D', 1115);
    public static readonly SqlType TimestampTz = new(1184, "timestamptz", 8, DatumKind.Timestamp, 'D', 1185);
    public static readonly SqlType Interval = new(1186, "interval", 16, DatumKind.Interval, 'T', 1187);
    public static readonly SqlType TimeTz = new(1266, "timetz", 12, DatumKind.Custom, 'D', 1270);
    public static readonly SqlType Bit = new(1560, "bit", -1, DatumKind.Custom, 'V', 1561);
    public static readonly SqlType VarBit = new(1562, "varbit", -1, DatumKind.Custom, 'V', 1563);
    public static readonly SqlType Inet = new(869, "inet", -1, DatumKind.Custom, 'I', 1041);
    public static readonly SqlType Cidr = new(650, "cidr", -1, DatumKind.Custom, 'I', 651);
    public static readonly SqlType Numeric = new(1700, "numeric", -1, DatumKind.Numeric, 'N', 1231);
    public static readonly SqlType RegClass = new(2205, "regclass", 4, DatumKind.Int, 'N', 2210);
    public static readonly SqlType RegType = new(2206, "regtype", 4, DatumKind.Int, 'N', 2211);
    public static readonly SqlType RegProcedure = new(2202, "regprocedure", 4, DatumKind.Int, 'N', 2207);
    public static readonly SqlType RegOper = new(2203, "regoper", 4, DatumKind.Int, 'N', 2208);
    public static readonly SqlType RegOperator = new(2204, "regoperator", 4, DatumKind.Int, 'N', 2209);
    public static readonly SqlType RegConfig = new(3734, "regconfig", 4, DatumKind.Int, 'N', 3735);
    public static readonly SqlType RegDictionary = new(3769, "regdictionary", 4, DatumKind.Int, 'N', 3770);
    public static readonly SqlType RegRole = new(4096, "regrole", 4, DatumKind.Int, 'N', 4097);
    public static readonly SqlType RegCollation = new(4191, "regcollation", 4, DatumKind.Int, 'N', 4192);
    public static readonly SqlType RegNamespace = new(4089, "regnamespace", 4, DatumKind.Int, 'N', 4090);
    public static readonly SqlType Record = new(2249, "record", -1, DatumKind.Record, 'P', 2287);
    public static readonly SqlType Void = new(2278, "void", 4, DatumKind.Null, 'P', 0);
    public static readonly SqlType Trigger = new(2279, "trigger", 4, DatumKind.Null, 'P', 0);
    public static readonly SqlType RefCursor = new(1790, "refcursor", -1, DatumKind.Text, 'U', 2201);
    public static readonly SqlType Uuid = new(2950, "uuid", 16, DatumKind.Uuid, 'U', 2951);
    public static readonly SqlType Jsonb = new(3802, "jsonb", -1, DatumKind.Custom, 'U', 3807);
    public static readonly SqlType JsonPath = new(4072, "jsonpath", -1, DatumKind.Custom, 'U', 4073);
    public static readonly SqlType Int4Range = new(3904, "int4range", -1, DatumKind.Custom, 'R', 3905);
    public static readonly SqlType Int4Multirange = new(4451, "int4multirange", -1, DatumKind.Custom, 'R', 6150);
    public static readonly SqlType Int8Range = new(3926, "int8range", -1, DatumKind.Custom, 'R', 3927);
    public static readonly SqlType Int8Multirange = new(4536, "int8multirange", -1, DatumKind.Custom, 'R', 6157);
    public static readonly SqlType NumRange = new(3906, "numrange", -1, DatumKind.Custom, 'R', 3907);
    public static readonly SqlType NumMultirange = new(4532, "nummultirange", -1, DatumKind.Custom, 'R', 6151);
    public static readonly SqlType DateRange = new(3912, "daterange", -1, DatumKind.Custom, 'R', 3913);
    public static readonly SqlType DateMultirange = new(4535, "datemultirange", -1, DatumKind.Custom, 'R', 6155);
    public static readonly SqlType TsRange = new(3908, "tsrange", -1, DatumKind.Custom, 'R', 3909);
    public static readonly SqlType TsMultirange = new(4533, "tsmultirange", -1, DatumKind.Custom, 'R', 6152);
    public static readonly SqlType TsTzRange = new(3910, "tstzrange", -1, DatumKind.Custom, 'R', 3911);
    public static readonly SqlType TsTzMultirange = new(4534, "tstzmultirange", -1, DatumKind.Custom, 'R', 6153);
    public static readonly SqlType Int2Vector = new(22, "int2vector", -1, DatumKind.Array, 'A', 1006) { Element = Int2 };
    public static readonly SqlType OidVector = new(30, "oidvector", -1, DatumKind.Array, 'A', 1013) { Element = Oid_ };
    public static readonly SqlType AclItem = new(1033, "aclitem", 12, DatumKind.Text, 'U', 1034);
    public static readonly SqlType TsVector = new(3614, "tsvector", -1, DatumKind.Custom, 'U', 3643);
    public static readonly SqlType TsQuery = new(3615, "tsquery", -1, DatumKind.Custom, 'U', 3645);
    public static readonly SqlType Tid = new(27, "tid", 6, DatumKind.Custom, 'U', 1010);
    public static readonly SqlType PgLsn = new(3220, "pg_lsn", 8, DatumKind.Custom, 'U', 3221);
    public static readonly SqlType PgNodeTree = new(194, "pg_node_tree", -1, DatumKind.Text, 'Z', 0);
    public static readonly SqlType AnyArray = new(2277, "anyarray", -1, DatumKind.Array, 'P', 0);

    public static readonly SqlType Xml = new(142, "xml", -1, DatumKind.Custom, 'U', 143) { IsAdded = true };
    public static readonly SqlType Point = new(600, "point", 16, DatumKind.Custom, 'G', 1017) { IsAdded = true };
    public static readonly SqlType Money = new(790, "money", 8, DatumKind.Custom, 'N', 791) { IsAdded = true };
    public static readonly SqlType MacAddr = new(829, "macaddr", 6, DatumKind.Custom, 'U', 1040) { IsAdded = true };
    public static readonly SqlType MacAddr8 = new(774, "macaddr8", 8, DatumKind.Custom, 'U', 775) { IsAdded = true };
    public static readonly SqlType Lseg = new(601, "lseg", 32, DatumKind.Custom, 'G', 1018) { IsAdded = true };
    public static readonly SqlType Path = new(602, "path", -1, DatumKind.Custom, 'G', 1019) { IsAdded = true };
    public static readonly SqlType Box = new(603, "box", 32, DatumKind.Custom, 'G', 1020) { IsAdded = true };
    public static readonly SqlType Polygon = new(604, "polygon", -1, DatumKind.Custom, 'G', 1027) { IsAdded = true };
    public static readonly SqlType Line = new(628, "line", 24, DatumKind.Custom, 'G', 629) { IsAdded = true };
    public static readonly SqlType Circle = new(718, "circle", 24, DatumKind.Custom, 'G', 719) { IsAdded = true };
    public static readonly SqlType Cid = new(29, "cid", 4, DatumKind.Int, 'U', 1012) { IsAdded = true };
    public static readonly SqlType Xid8 = new(5069, "xid8", 8, DatumKind.Custom, 'U', 271) { IsAdded = true };
    public static readonly SqlType PgSnapshot = new(5038, "pg_snapshot", -1, DatumKind.Custom, 'U', 5039) { IsAdded = true };
    public static readonly SqlType TxidSnapshot = new(2970, "txid_snapshot", -1, DatumKind.Custom, 'U', 2949) { IsAdded = true };

    // PostgreSQL has no fixed oids for these. Drivers look a type up by its name only if its oid is above 9999.
    public static readonly SqlType Citext = new(10901, "citext", -1, DatumKind.Custom, 'S', 10902) { Extension = "citext" };
    public static readonly SqlType Hstore = new(10903, "hstore", -1, DatumKind.Custom, 'U', 10904) { Extension = "hstore" };
    public static readonly SqlType Ltree = new(10905, "ltree", -1, DatumKind.Custom, 'U', 10906) { Extension = "ltree" };
    public static readonly SqlType Lquery = new(10907, "lquery", -1, DatumKind.Custom, 'U', 10908) { Extension = "ltree" };
    public static readonly SqlType Ltxtquery = new(10909, "ltxtquery", -1, DatumKind.Custom, 'U', 10910) { Extension = "ltree" };

    /// <summary>A text that is compared by a language. Only plans have it: no column and no result does.</summary>
    public static readonly SqlType Collated = new(10911, "pico_collated", -1, DatumKind.Custom, 'Z', 10912) { IsAdded = true };

    /// <summary>Pseudo-types of polymorphic signatures; an expression never has one of them.</summary>
    public static readonly SqlType AnyElement = new(2283, "anyelement", 4, DatumKind.Null, 'P', 0);
    public static readonly SqlType Any = new(2276, "any", 4, DatumKind.Null, 'P', 0);
    public static readonly SqlType AnyNonArray = new(2776, "anynonarray", 4, DatumKind.Null, 'P', 0);
    /// <summary>Like anyelement and anyarray, but arguments are first brought to one common type (PostgreSQL's anycompatible family).</summary>
    public static readonly SqlType AnyCompatible = new(5077, "anycompatible", 4, DatumKind.Null, 'P', 0);
    public static readonly SqlType AnyEnum = new(3500, "anyenum", 4, DatumKind.Null, 'P', 0) { IsAdded = true };
    public static readonly SqlType AnyRange = new(3831, "anyrange", -1, DatumKind.Null, 'P', 0) { IsAdded = true };
    public static readonly SqlType AnyMultirange = new(4537, "anymultirange", -1, DatumKind.Null, 'P', 0) { IsAdded = true };
    public static readonly SqlType AnyCompatibleNonArray = new(5079, "anycompatiblenonarray", 4, DatumKind.Null, 'P', 0) { IsAdded = true };
    public static readonly SqlType AnyCompatibleRange = new(5080, "anycompatiblerange", -1, DatumKind.Null, 'P', 0) { IsAdded = true };
    public static readonly SqlType AnyCompatibleMultirange =
        new(4538, "anycompatiblemultirange", -1, DatumKind.Null, 'P', 0) { IsAdded = true };
    public static readonly SqlType AnyCompatibleArray = new(5078, "anycompatiblearray", -1, DatumKind.Array, 'P', 0);

    private static readonly SqlType[] Scalars =
    [
        Bool, Bytea, InternalChar, NameType, Int8, Int2, Int4, RegProc, Text, Oid_, Xid, Json, Float4, Float8, Unknown,
        RegProcedure, RegOper, RegOperator, RegConfig, RegDictionary, RegRole, RegCollation, TsVector, TsQuery,
        TimeTz, Bit, VarBit, Inet, Cidr, Tid, PgLsn,
        Bpchar, Varchar, Date, Time, Timestamp, TimestampTz, Interval, Numeric, RegClass, RegType, RegNamespace, Record,
        Void, Uuid, Jsonb, Int2Vector, OidVector, AclItem, PgNodeTree, AnyArray,
        JsonPath, Int4Range, Int8Range, NumRange, DateRange, TsRange, TsTzRange,
        Int4Multirange, Int8Multirange, NumMultirange, DateMultirange, TsMultirange, TsTzMultirange,
        AnyElement, Any, AnyNonArray, AnyCompatible, AnyCompatibleArray, Trigger, RefCursor,
        Citext, Hstore, Ltree, Lquery, Ltxtquery, Xml, Point, Money, MacAddr, MacAddr8, Collated, Xid8, PgSnapshot, TxidSnapshot,
        Lseg, Path, Box, Polygon, Line, Circle, Cid,
        AnyEnum, AnyRange, AnyMultirange, AnyCompatibleNonArray, AnyCompatibleRange, AnyCompatibleMultirange,
    ];

    private static readonly Dictionary<uint, SqlType> ByOidTable = BuildTable();

    private static Dictionary<uint, SqlType> BuildTable()
    {
        var table = new Dictionary<uint, SqlType>();
        foreach (SqlType type in Scalars)
        {
            table.Add(type.Oid, type);
            if (type.ArrayOid != 0)
            {
                table.Add(type.ArrayOid, new SqlType(type.ArrayOid, "_" + type.Name, -1, DatumKind.Array, 'A', 0) { Element = type });
            }
        }

        return table;
    }

    /// <summary>The type with this oid, or null.</summary>
    public static SqlType? ByOid(uint oid) => ByOidTable.GetValueOrDefault(oid);

    /// <summary>All types, scalars and arrays.</summary>
    public static IReadOnlyCollection<SqlType> All => ByOidTable.Values;

    /// <summary>The array type over <paramref name="element"/>; throws when there is none.</summary>
    public static SqlType ArrayOf(SqlType element) =>
        element.array ?? ByOid(element.ArrayOid) ?? throw new DbException(SqlStates.UndefinedObject, $"could not find array type for data type {element.Name}");
}
