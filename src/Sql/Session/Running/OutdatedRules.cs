using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;

namespace Picodata.Sql;

/// <summary>
/// A transaction with a fixed snapshot may keep the catalog of that snapshot. It can read by old definitions, but it must not change
/// anything by them, nor read by old policies.
/// </summary>
internal static class OutdatedRules
{
    /// <summary>Throws 40001 if another transaction has changed a rule since the plan's catalog. The tables must be locked.</summary>
    public static void Refuse(IInstance instance, CachedPlan plan)
    {
        CatalogState newest = instance.State;
        if (plan.Catalog.Lsn >= newest.Lsn || plan.Bound.RulesHoldAt >= newest.Lsn)
        {
            return;
        }

        // Any view, type or function may matter: a function's statements and its caller's are planned apart.
        CatalogSnapshot catalog = plan.Catalog.Catalog;
        Owned[] ruled =
        [
            .. plan.Bound.AllAccesses.Where(access => access.Writes || HasPolicies(access.Relation, newest))
                .Select(access => Of(access.Relation)),
        ];
        if (ruled.Length > 0)
        {
            IEnumerable<Owned> shared = catalog.AllRelations.OfType<ViewDef>().Select(Of).Concat(CodeIn(catalog))
                .Where(one => catalog.Namespaces.FindSchema(one.Schema) is not { IsTemporary: true });
            RequireUnchanged(instance, plan.Catalog, ruled.Concat(shared));
        }

        plan.Bound.RulesHoldAt = newest.Lsn;
    }

    /// <summary>Throws 40001 if another transaction has given any object to another owner since a catalog.</summary>
    public static void RefuseFormerOwners(IInstance instance, CatalogState state)
    {
        CatalogState newest = instance.State;
        if (state.Lsn < newest.Lsn)
        {
            ILookup<uint, uint> owners = AllIn(newest.Catalog).ToLookup(one => one.Oid, one => one.Owner);
            RequireUnchanged(instance, state, AllIn(state.Catalog).Where(one => owners[one.Oid].Any(owner => owner != one.Owner)));
        }
    }

    private static void RequireUnchanged(IInstance instance, CatalogState state, IEnumerable<Owned> objects)
    {
        if (objects.Any(one => instance.CatalogWriters.LastChangeOf(one.Oid) > state.Lsn))
        {
            throw new DbException(
                SqlStates.SerializationFailure, "could not serialize access due to a concurrent change of a definition",
                "The transaction uses the definitions of its snapshot.", "run the transaction again");
        }
    }

    private static bool HasPolicies(Relation relation, CatalogState newest) =>
        relation is TableDef table && (table.RowSecurity.IsEnabled || newest.ExtrasOf(table.SpaceId).Security.IsEnabled);

    private static Owned Of(Relation relation) => new(relation.Oid, relation.Owner, relation.SchemaOid);

    private static IEnumerable<Owned> CodeIn(CatalogSnapshot catalog) =>
    [
        .. catalog.Types.All.Select(type => new Owned(type.Type.Oid, type.Row.Owner, type.Row.SchemaOid)),
        .. catalog.StoredRoutines.Functions.Select(function => new Owned(function.Oid, function.Owner, function.SchemaOid)),
        .. catalog.AllRoutines.Select(routine => new Owned(routine.Oid, routine.Owner)),
    ];

    private static IEnumerable<Owned> AllIn(CatalogSnapshot catalog) =>
    [
        .. catalog.AllRelations.Select(Of), .. CodeIn(catalog),
        .. catalog.Namespaces.Schemas.Select(schema => new Owned(schema.Oid, schema.Owner)),
        .. catalog.Namespaces.Databases.Select(database => new Owned(database.Oid, database.Owner)),
    ];

    private sealed record Owned(uint Oid, uint Owner, uint Schema = 0);
}
