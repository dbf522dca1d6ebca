using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.SystemViews;

/// <summary>Users' operators and casts in pg_operator, pg_cast and pg_depend.</summary>
internal static class NotationRows
{
    public const uint Operators = 2617;

    private const uint Types = 1247, Functions = 1255, Casts = 2605, Schemas = 2615;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        UserTypeRows.Append(rows, "pg_operator", scan =>
            scan.Catalog.StoredNotations.OfType<StoredOperator>().Select(one => Row(scan, one)));
        UserTypeRows.Append(rows, "pg_cast", scan => scan.Catalog.StoredNotations.OfType<StoredCast>().Select(one => Row(scan, one)));
        UserTypeRows.Append(rows, "pg_depend", scan => scan.Catalog.StoredNotations.SelectMany(one => Dependencies(scan, one)));
    }

    /// <summary>The oid of the catalog that lists it.</summary>
    public static uint ClassOf(StoredNotation notation) => notation is StoredCast ? Casts : Operators;

    private static Datum[] Row(SystemScan scan, StoredOperator one) => scan.Row()
        .Set("oid", one.Oid)
        .Set("oprname", one.Name)
        .Set("oprnamespace", one.SchemaOid)
        .Set("oprowner", CatalogOids.Role(one.Owner))
        .Set("oprkind", one.Parameters.Count == 1 ? "l" : "b")
        .Set("oprcanmerge", one.Merges)
        .Set("oprcanhash", one.Hashes)
        .Set("oprleft", one.Parameters.Count == 1 ? 0 : one.Parameters[0].TypeOid)
        .Set("oprright", one.Parameters[^1].TypeOid)
        .Set("oprresult", one.ResultOid)
        .Set("oprcom", Partner(scan, one, one.InputOids.Reverse(), other => other.Commutator))
        .Set("oprnegate", Partner(scan, one, one.InputOids, other => other.Negator))
        .Set("oprcode", FunctionOid(scan, one))
        .Done();

    private static Datum[] Row(SystemScan scan, StoredCast one) => scan.Row()
        .Set("oid", one.Oid)
        .Set("castsource", one.SourceOid)
        .Set("casttarget", one.ResultOid)
        .Set("castfunc", FunctionOid(scan, one))
        .Set("castcontext", one.Context.ToString()[..1].ToLowerInvariant())
        .Set("castmethod", one.Function is null ? "i" : "f")
        .Done();

    /// <summary>The commutator or the negator. It is enough that one of the two names the other.</summary>
    private static uint Partner(SystemScan scan, StoredOperator one, IEnumerable<uint> operands, Func<StoredOperator, string?> named) =>
        scan.Catalog.StoredNotations.OfType<StoredOperator>().FirstOrDefault(other => other.SchemaOid == one.SchemaOid
            && (named(one) == other.Name || named(other) == one.Name) && other.InputOids.SequenceEqual(operands))?.Oid ?? 0;

    private static uint FunctionOid(SystemScan scan, StoredNotation one) => one.Function?.BuiltInName is not { } name
        ? one.Function?.Oid ?? 0
        : FunctionTable.BuiltIn.Resolve(name, [.. one.InputOids.Select(oid => DomainType.BaseOf(StoredFunction.TypeOf(scan.Catalog, oid)))])
            .Definition.Oid;

    private static IEnumerable<Datum[]> Dependencies(SystemScan scan, StoredNotation one) =>
        one.References.Distinct().Where(oid => oid >= CatalogOids.FirstUser)
            .Select(oid => (Class: scan.Catalog.FindType(oid) is null ? Functions : Types, Oid: oid))
            .Concat(one is StoredOperator ? [(Schemas, one.SchemaOid)] : [])
            .Select(needed => scan.Row().Set("classid", ClassOf(one)).Set("objid", one.Oid).Set("refclassid", needed.Item1)
                .Set("refobjid", needed.Item2).Set("deptype", "n").Done());
}
