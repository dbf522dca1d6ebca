namespace Picodata.Sql;

/// <summary>
/// ALTER DEFAULT PRIVILEGES: what is granted on an object when it is made. Kept as rows of <c>_pico_privilege</c> of the types <c>new table</c>, <c>new sequence</c>, <c>new routine</c>,
/// <c>new schema</c> and <c>new type</c>. The upper half of <c>object_id</c> is the owner of the future objects; the lower half is the oid of their schema, or of their database for all its schemas.
/// </summary>
internal static class DefaultPrivileges
{
    public const string Tables = Prefix + "table", Sequences = Prefix + "sequence", Routines = Prefix + "routine", Schemas = Prefix + "schema", Types = Prefix + "type";

    /// <summary>A privilege of PUBLIC that stands for the lack of one: new functions are not for everybody to execute.</summary>
    public const string NoExecute = "no execute";

    public const string Prefix = "new ";

    public static bool Is(PrivilegeEntry entry) => entry.ObjectType.StartsWith(Prefix, StringComparison.Ordinal);

    public static uint OwnerOf(PrivilegeEntry entry) => (uint)(entry.ObjectId >> 32);

    /// <summary>The oid of the schema or database.</summary>
    public static uint PlaceOf(PrivilegeEntry entry) => (uint)entry.ObjectId;
}
