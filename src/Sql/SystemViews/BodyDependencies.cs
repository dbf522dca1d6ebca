using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;
using Picodata.Sql.Routines;

namespace Picodata.Sql.SystemViews;

/// <summary>Finds the objects that an SQL-standard body names or relies on. pg_dump has to create them before the function.</summary>
internal static class BodyDependencies
{
    private const uint Functions = 1255, Relations = 1259, Constraints = 2606;

    /// <summary>Each object once, with the oid of its catalog. A statement that does not bind ends the search.</summary>
    public static IEnumerable<(uint Catalog, uint Oid)> Of(StoredFunction function, CatalogSnapshot catalog, EvaluationContext context)
    {
        var needed = new List<(uint Catalog, uint Oid)>();
        ExpressionText.Try(() =>
        {
            CatalogSnapshot near = Definitions.NearFunction(function, catalog);
            foreach (RoutineSql sql in function.Parsed.Statements)
            {
                needed.AddRange(In(SqlBodies.Bind(near, context, CalledFunction.Of(function, near, type => type), sql).Binder.Uses));
                needed.AddRange(SequencesIn(sql, near).Select(sequence => (Relations, sequence.Oid)));
            }

            return null;
        });
        return needed.Distinct().Where(one => one != (Functions, function.Oid));
    }

    private static IEnumerable<(uint Catalog, uint Oid)> In(StatementUses uses) =>
    [
        .. uses.Accesses.Select(access => access.Relation).Where(relation => relation is TableDef { IsSystem: false } or ViewDef)
            .Select(relation => (Relations, relation.Oid)),
        .. uses.Called.Select(called => (Functions, called.Oid)),
        .. uses.Notations.OfType<StoredOperator>().Select(notation => (NotationRows.Operators, notation.Oid)),
        .. uses.Arbiters.Select(one => ClientView.IsConstraint(one.Table, one.Index)
            ? (Constraints, CatalogOids.IndexConstraint(one.Index.Oid))
            : (Relations, one.Index.Oid)),
        .. uses.GroupingKeys.Select(key => (Constraints, CatalogOids.IndexConstraint(key.Oid))),
    ];

    /// <summary>The binder does not look at the name in <c>nextval('s')</c>, so these come from the syntax tree.</summary>
    private static IEnumerable<SequenceDef> SequencesIn(RoutineSql sql, CatalogSnapshot catalog) =>
        TextNames.In(sql.Statement).Where(name => name.Kind == NameKind.Relation)
            .Select(name => TextNames.Resolve(catalog, name) is { } schema ? catalog.RelationIn(schema.Oid, name.Name) : null)
            .OfType<SequenceDef>();
}
