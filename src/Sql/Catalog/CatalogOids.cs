namespace Picodata.Sql;

/// <summary>
/// Oids of everything that has one, computed from the ids in the files, so that they are the same after every start and
/// on every instance.
///
/// 1. Below 16384: PostgreSQL's own numbers for its types, catalogs and functions.
/// 2. Table of space s: 16384 + s * 256; its index i: that + 1 + i. Larger ids are folded, and SpaceIds skips those that would collide.
/// 3. From 2^31: row types of tables (table oid + 2^31).
/// 4. Sequence q: 16384 + 2^30 + q; view v: 16384 + 2^30 + 2^24 + v; routine r: 16384 + 2^30 + 2^25 + r;
///    constraint c of a table: those of indexes are the index's oid + 3 * 2^28; checks: table oid + 3 * 2^28 + 200 + place; foreign keys: table oid + 2^29 + id.
/// </summary>
public static class CatalogOids
{
    public const uint PgCatalog = 11;
    public const uint Public = 2200;
    public const uint InformationSchema = 13000;

    /// <summary>The first oid that is not PostgreSQL's.</summary>
    public const uint FirstUser = 16384;

    public const int HighestProcessId = 0xFFFFFFF;

    public static uint Table(uint spaceId) => FirstUser + ((spaceId & 0x3FFFFF) << 8);

    public static uint Index(uint spaceId, uint indexId) => Table(spaceId) + 1 + indexId;

    public static uint RowType(uint tableOid) => tableOid | 0x80000000;

    public static uint Sequence(uint sequenceId) => FirstUser + (1u << 30) + sequenceId;

    public static uint View(uint viewId) => FirstUser + (1u << 30) + (1u << 24) + viewId;

    public static uint Routine(uint routineId) => FirstUser + (1u << 30) + (1u << 25) + routineId;

    public static uint Schema(uint schemaId) => FirstUser + (1u << 30) + (12u << 24) + schemaId;

    public static uint Database(uint databaseId) => FirstUser + (1u << 30) + (13u << 24) + databaseId;

    /// <summary>The same in every database.</summary>
    public static uint Extension(uint number) => FirstUser + (1u << 30) + (14u << 24) + number;

    /// <summary>The schema of a session's temporary objects.</summary>
    public static uint TemporarySchema(int processId) => FirstUser + (1u << 30) + (1u << 29) + ((uint)processId & HighestProcessId);

    /// <summary>pg_constraint.oid of a primary key or unique constraint.</summary>
    public static uint IndexConstraint(uint indexOid) => indexOid + 0x30000000;

    /// <summary>pg_constraint.oid of the n-th CHECK of a table.</summary>
    public static uint CheckConstraint(uint tableOid, int place) =>
        place < 56 ? tableOid + 0x30000000 + 200 + (uint)place : Further(tableOid, place);

    /// <summary>The row of pg_attrdef for a column; the number is that of pg_attribute.</summary>
    public static uint Default(uint tableOid, int number) =>
        number < 256 ? tableOid + 0x20000000 + (uint)number : Further(tableOid, number);

    /// <summary>pg_policy.oid of a table's n-th policy: unique there.</summary>
    public static uint Policy(uint tableOid, int place) => tableOid + 1 + (uint)place;

    /// <summary>Oid of a schema that a cluster begins with, 0 for other names.</summary>
    public static uint Namespace(string schema) => schema switch
    {
        "pg_catalog" => PgCatalog,
        "public" => Public,
        "information_schema" => InformationSchema,
        _ => 0,
    };

    /// <summary>Oid of a user or role by its id in <c>_user</c>; 10 is PostgreSQL's bootstrap superuser.</summary>
    public static uint Role(uint userId) => userId == 1 ? 10 : FirstUser + (1u << 30) + (3u << 24) + userId;

    /// <summary>For a table's checks and defaults beyond its 256 OIDs. No two tables have ids with the same low 20 bits.</summary>
    private static uint Further(uint tableOid, int number) => 0x80000000 | ((tableOid - FirstUser) << 3) | ((uint)number & 0x7FF);
}
