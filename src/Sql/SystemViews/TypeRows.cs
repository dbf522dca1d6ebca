using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_type, pg_proc, pg_cast, pg_am, pg_language.</summary>
internal static class TypeRows
{
    private const int FirstCast = 11000;

    private static readonly Dictionary<uint, string[]> BuiltIn = PgTypeShapes.Types
        .Split('\n').Select(line => line.Split(' ')).ToDictionary(fields => uint.Parse(fields[0]));

    private static readonly (uint Oid, string Name, uint Result, uint[] Arguments)[] TypeFunctionList = PgTypeShapes.Functions
        .Split('\n').Select(line => line.Split(' '))
        .Select(fields => (uint.Parse(fields[0]), fields[1], uint.Parse(fields[2]), fields[3..].Select(uint.Parse).ToArray())).ToArray();

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_type"] = Types;
        rows["pg_range"] = Ranges;
        rows["pg_proc"] = Functions;
        rows["pg_am"] = AccessMethods;
        rows["pg_language"] = Languages;
        rows["pg_cast"] = Casts;
        OperatorClasses.AddTo(rows);
        OperatorRows.AddTo(rows);
        CollationRows.AddTo(rows);
    }

    /// <summary>Their oids are below those of users' objects, or pg_dump would write them. The functions of casts are not in pg_proc.</summary>
    private static IEnumerable<Datum[]> Casts(SystemScan scan) => CastTable.Listed.OrderBy(cast => (cast.Source.Oid, cast.Target.Oid)).Select((cast, number) => scan.Row()
        .Set("oid", FirstCast + number)
        .Set("castsource", cast.Source.Oid)
        .Set("casttarget", cast.Target.Oid)
        .Set("castcontext", cast.Context switch { CastContext.Implicit => "i", CastContext.Assignment => "a", _ => "e" })
        .Set("castmethod", cast.Apply is null ? "b" : "f")
        .Done());

    /// <summary>Input, output, receive and send functions of the types: oid, name, result, arguments.</summary>
    public static IReadOnlyList<(uint Oid, string Name, uint Result, uint[] Arguments)> TypeFunctions => TypeFunctionList;

    /// <summary>The types of pg_type: the built-in ones, and with a catalog those of its tables' and views' rows.</summary>
    public static IEnumerable<(uint Oid, string Name)> Names(CatalogSnapshot? catalog) => BuiltIn.Select(type => (type.Key, type.Value[1])).Concat(
        (catalog?.Relations ?? []).Where(relation => relation is TableDef or ViewDef).Select(relation => (CatalogOids.RowType(relation.Oid), relation.Name)));

    /// <summary>attbyval, attalign and attstorage of columns of a type.</summary>
    public static (bool ByValue, string Align, string Storage) Physical(SqlType type) =>
        type.IsUserDefined ? UserTypeRows.Physical(type) : BuiltIn.TryGetValue(type.Oid, out string[]? fields) ? (fields[3] == "t", fields[16], fields[17]) : (false, "i", "x");

    /// <summary>typoutput and typsend of a built-in type.</summary>
    public static (long Output, long Send) OutputFunctions(SqlType type) => (long.Parse(BuiltIn[type.Oid][10]), long.Parse(BuiltIn[type.Oid][12]));

    private static IEnumerable<Datum[]> Types(SystemScan scan)
    {
        foreach (string[] fields in BuiltIn.Values)
        {
            yield return BuiltInType(scan, fields);
        }

        var arrayNames = new HashSet<(uint, string)>();
        foreach (Relation relation in scan.Tables().Concat<Relation>(scan.Views()))
        {
            yield return RowType(scan, relation).Set("typrelid", relation.Oid).Set("typarray", CompositeType.RowArrayOid(relation.Oid)).Done();

            // an array's name takes as many underscores as make it free
            string name = "_" + relation.Name;
            while (scan.Catalog.TypeIn(relation.SchemaOid, name) is not null || !arrayNames.Add((relation.SchemaOid, name)))
            {
                name = "_" + name;
            }

            yield return RowArrayType(scan, relation, name);
        }
    }

    private static Datum[] BuiltInType(SystemScan scan, string[] fields)
    {
        string[] numbers = ["typelem", "typarray", "typinput", "typoutput", "typreceive", "typsend", "typmodin", "typmodout", "typsubscript"];
        RowBuilder row = scan.Row()
            .Set("oid", long.Parse(fields[0]))
            .Set("typname", fields[1])
            .Set("typnamespace", ExtensionRows.SchemaOfType(scan.Catalog, uint.Parse(fields[0])))
            .Set("typowner", CatalogOids.Role(1))
            .Set("typlen", long.Parse(fields[2]))
            .Set("typbyval", fields[3] == "t")
            .Set("typtype", fields[4])
            .Set("typcategory", fields[5])
            .Set("typispreferred", fields[6] == "t")
            .Set("typisdefined", true)
            .Set("typdelim", fields[1] is "box" or "_box" ? ";" : ",")
            .Set("typalign", fields[16])
            .Set("typstorage", fields[17])
            .Set("typcollation", long.Parse(fields[18]))
            .Set("typtypmod", -1);
        for (int i = 0; i < numbers.Length; i++)
        {
            row.Set(numbers[i], long.Parse(fields[7 + i]));
        }

        return row.Done();
    }

    private static IEnumerable<Datum[]> Ranges(SystemScan scan) => Sql.Types.RangeFamily.All
        .Concat(scan.Catalog.UserTypes.OfType<RangeType>().Select(range => range.Family))
        .Select(family => scan.Row()
            .Set("rngtypid", family.Range.Oid)
            .Set("rngsubtype", family.Subtype.Oid)
            .Set("rngmultitypid", family.Multirange.Oid)
            .Set("rngcollation", family.Subtype.Category == 'S' ? Sql.Types.Collation.C.Oid : 0)
            .Set("rngsubopc", OperatorClasses.Of(family.Subtype))
            .Done());

    private static Datum[] RowArrayType(SystemScan scan, Relation relation, string name) => RowType(scan, relation)
        .Set("oid", CompositeType.RowArrayOid(relation.Oid))
        .Set("typname", name)
        .Set("typtype", "b")
        .Set("typcategory", "A")
        .Set("typelem", CatalogOids.RowType(relation.Oid))
        .Set("typsubscript", 6179)
        .Set("typinput", 750)
        .Set("typoutput", 751)
        .Set("typreceive", 2400)
        .Set("typsend", 2401)
        .Done();

    private static RowBuilder RowType(SystemScan scan, Relation relation) => scan.Row()
        .Set("oid", CatalogOids.RowType(relation.Oid))
        .Set("typname", relation.Name)
        .Set("typnamespace", SystemScan.NamespaceOf(relation))
        .Set("typowner", CatalogOids.Role(relation.Owner))
        .Set("typlen", -1)
        .Set("typtype", "c")
        .Set("typcategory", "C")
        .Set("typisdefined", true)
        .Set("typdelim", ",")
        .Set("typinput", 2290)
        .Set("typoutput", 2291)
        .Set("typreceive", 2402)
        .Set("typsend", 2403)
        .Set("typalign", "d")
        .Set("typstorage", "x")
        .Set("typtypmod", -1);

    private static IEnumerable<Datum[]> Functions(SystemScan scan)
    {
        foreach (FunctionDef function in FunctionTable.BuiltIn.All)
        {
            yield return Function(scan, function);
        }

        foreach (RoutineDef routine in scan.Catalog.Routines)
        {
            yield return Routine(scan, routine);
        }
    }

    private static Datum[] Function(SystemScan scan, FunctionDef function)
    {
        IEnumerable<SqlType> parameters = function.Variadic is null ? function.Parameters : function.Parameters.Append(function.Variadic);
        return scan.Row()
            .Set("oid", function.Oid)
            .Set("proname", function.Name)
            .Set("pronamespace", CatalogOids.PgCatalog)
            .Set("proowner", CatalogOids.Role(1))
            .Set("prolang", 12)
            .Set("procost", 1.0)
            .Set("prorows", function.Kind == FunctionKind.Set ? 1000.0 : 0.0)
            .Set("provariadic", function.Variadic?.Oid ?? 0)
            .Set("prokind", function.Kind switch { FunctionKind.Aggregate => "a", FunctionKind.Window => "w", _ => "f" })
            .Set("proisstrict", function.IsStrict)
            .Set("proretset", function.Kind == FunctionKind.Set)
            .Set("provolatile", function.Volatility switch { Volatility.Immutable => "i", Volatility.Stable => "s", _ => "v" })
            .Set("proparallel", "s")
            .Set("pronargs", parameters.Count())
            .Set("prorettype", function.Result.Oid)
            .SetArray("proargtypes", parameters.Select(type => (long)type.Oid))
            .Set("prosrc", function.Name)
            .Done();
    }

    private static Datum[] Routine(SystemScan scan, RoutineDef routine) => scan.Row()
        .Set("oid", routine.Oid)
        .Set("proname", routine.Name)
        .Set("pronamespace", routine.Schema.Oid)
        .Set("proowner", CatalogOids.Role(routine.Owner))
        .Set("prolang", 14)
        .Set("procost", 100.0)
        .Set("prokind", "p")
        .Set("provolatile", "v")
        .Set("proparallel", "u")
        .Set("pronargs", routine.Parameters.Count)
        .Set("prorettype", SqlType.Void.Oid)
        .SetArray("proargtypes", routine.Parameters.Select(type => (long)type.Oid))
        .Set("prosrc", routine.Body)
        .Done();

    private static IEnumerable<Datum[]> AccessMethods(SystemScan scan)
    {
        yield return scan.Row().Set("oid", 2).Set("amname", "heap").Set("amhandler", 3).Set("amtype", "t").Done();
        foreach ((string name, uint oid, uint function) in IndexMethods.All)
        {
            yield return scan.Row().Set("oid", oid).Set("amname", name).Set("amhandler", function).Set("amtype", "i").Done();
        }
    }

    private static IEnumerable<Datum[]> Languages(SystemScan scan)
    {
        foreach ((int oid, string name) in new[] { (12, "internal"), (14, "sql"), ((int)RoutineRows.Plpgsql, "plpgsql") })
        {
            yield return scan.Row().Set("oid", oid).Set("lanname", name).Set("lanowner", CatalogOids.Role(1)).Set("lanispl", name == "plpgsql").Set("lanpltrusted", name != "internal").Done();
        }
    }
}
