using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_operator. It has no functions, commutators or negators. Only the operators <c>=</c> have PostgreSQL's oids.</summary>
internal static class OperatorRows
{
    /// <summary>Below the oids of users' objects, or pg_dump would write the operators.</summary>
    private const int FirstOid = 14000;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows) => rows["pg_operator"] = scan =>
        OperatorTable.All.DistinctBy(one => (one.Name, LeftOf(one), one.Parameters[^1].Oid)).Select((one, number) => scan.Row()
            .Set("oid", one.Name == "=" && EqualityOperators.All.TryGetValue((LeftOf(one), one.Parameters[^1].Oid), out uint known)
                ? known
                : FirstOid + number)
            .Set("oprname", one.Name)
            .Set("oprnamespace", CatalogOids.PgCatalog)
            .Set("oprowner", CatalogOids.Role(UserCatalog.Admin))
            .Set("oprkind", one.Parameters.Count == 1 ? "l" : "b")
            .Set("oprleft", LeftOf(one))
            .Set("oprright", one.Parameters[^1].Oid)
            .Set("oprresult", one.Result.Oid)
            .Done());

    private static uint LeftOf(FunctionDef one) => one.Parameters is [SqlType left, _] ? left.Oid : 0;
}
