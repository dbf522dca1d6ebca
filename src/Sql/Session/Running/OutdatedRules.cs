using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// A transaction with a fixed snapshot may plan with the catalog of that snapshot. It can read by old definitions, but it must not write by
/// old constraints, types or functions, nor read by old policies.
/// </summary>
internal static class OutdatedRules
{
    /// <summary>Throws 40001 if another transaction has changed such a rule since the plan's catalog. The tables must be locked.</summary>
    public static void Refuse(SqlEngine engine, CachedPlan plan)
    {
        CatalogState newest = engine.State;
        if (plan.Catalog.Lsn >= newest.Lsn || plan.Bound.RulesHoldAt >= newest.Lsn)
        {
            return;
        }

        TableDef[] ruled =
        [
            .. plan.Bound.AllAccesses.Where(access => access.Writes || HasPolicies(access.Relation, newest))
                .Select(access => access.Relation).OfType<TableDef>().Where(table => !table.IsSystem).Distinct(),
        ];
        CatalogWriters writers = ((IInstance)engine).CatalogWriters;
        foreach (TableDef table in ruled)
        {
            if (writers.HasChangedAny([table.Oid, .. TypesOf(table)], plan.Catalog.Lsn))
            {
                throw Changed($"table \"{table.Name}\" or the type of one of its columns");
            }
        }

        // The functions that a body calls are not known before it runs.
        if (ruled.Length > 0 && (plan.CallsRoutines || plan.Bound.HasStoredCalls)
            && writers.HasChangedAny(plan.Catalog.Catalog.StoredRoutines.Functions.Select(function => function.Oid), plan.Catalog.Lsn))
        {
            throw Changed("a function");
        }

        plan.Bound.RulesHoldAt = newest.Lsn;
    }

    private static bool HasPolicies(Relation relation, CatalogState newest) =>
        relation is TableDef table && (table.RowSecurity.IsEnabled || newest.ExtrasOf(table.SpaceId).Security.IsEnabled);

    /// <summary>The objects that define the types of a table's columns, at any depth.</summary>
    private static IEnumerable<uint> TypesOf(TableDef table)
    {
        HashSet<UserType> found = [];
        var open = new Stack<SqlType>(table.Columns.Select(column => column.DeclaredType));
        while (open.TryPop(out SqlType? type))
        {
            if (UserType.Of(type) is { } defined && found.Add(defined))
            {
                defined.Parts.ToList().ForEach(open.Push);
            }
        }

        return found.Select(defined => CatalogListing.OwnerOf(defined.Type));
    }

    private static DbException Changed(string what) => new(
        SqlStates.SerializationFailure, $"{what} was changed after the transaction began", hint: "run the transaction again");
}
