namespace Picodata.Sql.Commands;

/// <summary>Picodata's procedures in their schemas. No kept text names them, and their bodies go by the path of who calls them.</summary>
internal sealed class ProcedureMembers : ISchemaMembers
{
    public IEnumerable<SchemaMember> In(CatalogSnapshot catalog, uint schemaOid) => catalog.Routines.Where(routine => routine.Schema.Oid == schemaOid)
        .Select(routine => new SchemaMember("procedure", routine.Oid, catalog.Written(schemaOid, routine.Name, other => catalog.RoutineIn(other, routine.Name) is not null)));

    public void Drop(DdlContext context, SchemaMember member) => RoutineDdl.Delete(context, context.Catalog.Routines.First(routine => routine.Oid == member.Oid));

    public void Reword(DdlContext context, Func<string, string> reword)
    {
    }

    /// <summary>Gives those of the database the names in the files that go with their schemas as these are now.</summary>
    public static void WriteNames(DdlContext context)
    {
        foreach (RoutineDef routine in context.Catalog.Routines)
        {
            RoutineDdl.Put(context, routine);
        }
    }
}
