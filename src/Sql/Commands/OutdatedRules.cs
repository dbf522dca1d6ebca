using Picodata.Core;
using Picodata.Sql.Execution;

namespace Picodata.Sql.Commands;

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

        IReadOnlyList<RelationAccess> accesses = plan.Bound.AllAccesses;
        if (instance.IsStandby || instance.FollowsArchive)
        {
            RefuseReplayedPolicies(plan, newest);
        }

        bool isRuled = plan.Guarded is not null || accesses.Any(access => access.Writes || access.Locks);
        RefuseChanged(
            instance.CatalogWriters, plan.Catalog,
            accesses.Where(access => access.Writes || HasPolicies(access.Relation, newest) || (isRuled && access.Relation is ViewDef))
                .Select(access => access.Relation.Oid));
        if (isRuled)
        {
            // Any type or function may matter: a function's statements and its caller's are planned apart.
            CatalogSnapshot catalog = plan.Catalog.Catalog;
            IEnumerable<Owned> shared =
                CodeIn(catalog).Where(one => catalog.Namespaces.FindSchema(one.Schema) is not { IsTemporary: true });
            RefuseChanged(instance.CatalogWriters, plan.Catalog, shared.Select(one => one.Oid));
            RefuseFormerRights(instance, plan.Catalog);
        }

        plan.Bound.RulesHoldAt = newest.Lsn;
    }

    /// <summary>Throws 40001 if, since a catalog, any object has got another owner, or a SECURITY DEFINER function has changed.</summary>
    public static void RefuseFormerRights(IInstance instance, CatalogState state)
    {
        CatalogState newest = instance.State;
        if (state.Lsn < newest.Lsn)
        {
            ILookup<uint, uint> owners = AllIn(newest.Catalog).ToLookup(one => one.Oid, one => one.Owner);
            uint[] lending =
            [
                .. AllIn(state.Catalog).Where(one => owners[one.Oid].Any(owner => owner != one.Owner)).Select(one => one.Oid),
                .. state.Catalog.StoredRoutines.Functions.Where(function => function.IsSecurityDefiner).Select(function => function.Oid),
            ];
            RefuseChanged(instance.CatalogWriters, state, lending);
        }
    }

    /// <summary>Throws 40001 if another transaction has changed one of some objects since a catalog.</summary>
    public static void RefuseChanged(CatalogWriters writers, CatalogState state, IEnumerable<uint> oids)
    {
        if (oids.Any(oid => writers.LastChangeOf(oid) > state.Lsn))
        {
            throw Changed();
        }
    }

    private static DbException Changed() => new(
        SqlStates.SerializationFailure, "could not serialize access due to a concurrent change of a definition",
        "The transaction uses the definitions of its snapshot.", "run the transaction again");

    /// <summary>The <see cref="CatalogWriters"/> know nothing of commits that are replayed, so the definitions are compared.</summary>
    private static void RefuseReplayedPolicies(CachedPlan plan, CatalogState newest)
    {
        CatalogSnapshot old = plan.Catalog.Catalog, now = newest.Catalog;
        bool HasChanged(Relation relation) => relation switch
        {
            TableDef table => HasPolicies(table, newest) && !(now.FindRelation(table.Oid) is TableDef same
                && same.Owner == table.Owner && same.RowSecurity.IsSameAs(table.RowSecurity)),
            ViewDef view => plan.Guarded is not null && !(now.FindRelation(view.Oid) is ViewDef same
                && (same.Text, same.Owner, same.Options.IsInvoker) == (view.Text, view.Owner, view.Options.IsInvoker)),
            _ => false,
        };

        if (plan.Bound.AllAccesses.Any(access => HasChanged(access.Relation))
            || (plan.Guarded is not null && !now.StoredRoutines.HasFunctionsOf(old)))
        {
            throw Changed();
        }
    }

    private static bool HasPolicies(Relation relation, CatalogState newest) =>
        relation is TableDef table && (table.RowSecurity.IsEnabled || newest.ExtrasOf(table.SpaceId).Security.IsEnabled);

    private static IEnumerable<Owned> CodeIn(CatalogSnapshot catalog) =>
    [
        .. catalog.Types.All.Select(type => new Owned(type.Type.Oid, type.Row.Owner, type.Row.SchemaOid)),
        .. catalog.StoredRoutines.Functions.Select(function => new Owned(function.Oid, function.Owner, function.SchemaOid)),
        .. catalog.AllRoutines.Select(routine => new Owned(routine.Oid, routine.Owner)),
    ];

    private static IEnumerable<Owned> AllIn(CatalogSnapshot catalog) =>
    [
        .. catalog.AllRelations.Select(relation => new Owned(relation.Oid, relation.Owner)),
        .. CodeIn(catalog),
        .. catalog.Namespaces.Schemas.Select(schema => new Owned(schema.Oid, schema.Owner)),
        .. catalog.Namespaces.Databases.Select(database => new Owned(database.Oid, database.Owner)),
    ];

    private sealed record Owned(uint Oid, uint Owner, uint Schema = 0);
}
