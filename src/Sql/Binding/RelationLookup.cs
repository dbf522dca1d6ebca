using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Finds the relation that a name in FROM or the target of a write stands for.</summary>
internal static class RelationLookup
{
    /// <summary>Returns the relation, or raises 42P01.</summary>
    public static Relation Find(BindingContext context, ObjectName name, int position)
    {
        if (context.Options.IsFragment)
        {
            context.FollowDatabaseOf(name);
        }

        context.Catalog.CheckDatabase(name);
        Relation relation = context.Catalog.GetRelation(name.Schema, name.Name, position);
        bool isNewTable = relation.Oid == context.NewTable && name.Schema is null;
        return Reached(context, name, isNewTable ? OtherOnPath(context.Catalog, name.Name, relation) ?? relation : relation);
    }

    /// <summary>Returns a table as a source of rows, with the index of INDEXED BY. ONLY a partitioned table has no rows.</summary>
    public static BoundTableSource SourceOf(TableDef table, NamedSource named, BoundRange range) => new(range, table)
    {
        IndexedBy = FindIndexedBy(table, named.IndexedBy, named.Position),
        Policy = named.Name.IsOnly && table.Partition is { IsLeaf: false } ? BoundConstant.False : null,
    };

    private static TableIndex? FindIndexedBy(TableDef table, string? name, int position) =>
        name is null
            ? null
            : table.Indexes.FirstOrDefault(i => i.Name == name)
                ?? throw Error(SqlStates.UndefinedObject, $"index \"{name}\" of table \"{table.Name}\" does not exist", position);

    /// <summary>Returns the relation that holds the rows. ALTER TABLE and fragments refer to the rows in a table's own space.</summary>
    private static Relation Reached(BindingContext context, ObjectName name, Relation relation) =>
        context.Options.GivenTables.Count > 0
            && context.Options.GivenTables.FirstOrDefault(given => ReferenceEquals(given.Name, name)).Table is { } table ? table
        : context.Options.RewritesRows || context.Options.IsFragment ? relation
        : context.Catalog.Reached(relation);

    private static Relation? OtherOnPath(CatalogSnapshot catalog, string name, Relation relation) => catalog.Path.Searched
        .Select(schema => catalog.RelationIn(schema.Oid, name))
        .FirstOrDefault(other => other is not null && other != relation);
}
