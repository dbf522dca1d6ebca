using Picodata.Sql.Routines;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Gives out oids and names that the cluster does not use, as CREATE would. The caller holds the lock of the catalog.</summary>
internal sealed class FreeOids(DdlContext context)
{
    private readonly CatalogSnapshot present = context.Catalog;
    private readonly Dictionary<Type, uint> last = [];
    private readonly HashSet<(uint Schema, string Name)> claimed = [];

    /// <summary>For any object but a table, whose space is staged.</summary>
    public uint Next(CatalogObject one)
    {
        if (one.Definition is UserType type)
        {
            // labels and checks take the ids after that of their type
            return TypeRow.OidOf(TypeDdl.NewIds(context, 1 + type.Row.Labels.Count + type.Row.Checks.Count));
        }

        Type kind = one.Definition!.GetType();
        return last[kind] = (last.TryGetValue(kind, out uint given) ? given : LastUsed(one.Definition)) + 1;
    }

    /// <summary>Takes the name of a relation, an index or a type; false when it is in use.</summary>
    public bool TryClaim(SchemaDef schema, string name) =>
        !present.HasRelation(schema.Oid, name) && present.Types.Find(schema.Oid, name) is null
        && (schema.Oid != CatalogOids.Public || present.RelationIn(CatalogOids.PgCatalog, name) is not TableDef)
        && claimed.Add((schema.Oid, name));

    /// <summary>Takes the name, or the name with the first number that makes it free.</summary>
    public string Claim(SchemaDef schema, string name) =>
        Enumerable.Range(0, int.MaxValue).Select(number => number == 0 ? name : $"{name}{number}").First(free => TryClaim(schema, free));

    private uint LastUsed(object definition) => definition switch
    {
        DatabaseDef => present.Namespaces.Databases.Select(database => database.Oid).Append(CatalogOids.Database(0)).Max(),
        SchemaDef => SchemaDdl.NextOid(context) - 1,
        SequenceDef => CatalogOids.Sequence(SequenceDdl.NextId(context) - 1),
        ViewDef => present.AllRelations.OfType<ViewDef>().Select(view => view.Oid).Append(CatalogOids.View(0)).Max(),
        StoredFunction =>
            present.StoredRoutines.Functions.Select(one => one.Oid).Append(CatalogOids.Routine(StoredFunction.FirstId - 1)).Max(),
        RoutineDef => present.AllRoutines.Select(routine => routine.Oid).Append(CatalogOids.Routine(0)).Max(),
        _ => throw new InvalidOperationException($"a restore has no oids for a {definition.GetType().Name}"),
    };
}
