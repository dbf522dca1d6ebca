namespace Picodata.Sql.Commands;

/// <summary>All kinds of objects that live in schemas.</summary>
internal static class SchemaMembers
{
    /// <summary>In the order in which DROP SCHEMA takes them.</summary>
    public static readonly IReadOnlyList<ISchemaMembers> Kinds =
    [
        new RelationMembers(),
        new FunctionMembers(),
        new ProcedureMembers(),
        new TypeMembers(),
    ];
}
