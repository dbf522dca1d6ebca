using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// PostgreSQL's predefined roles. They have no rows in <c>_pico_user</c>, so a cluster of any age has them without a migration.
/// A stored role of the same name, which an earlier release allowed, hides the predefined one.
/// </summary>
internal static class PredefinedRoles
{
    /// <summary>Stored privileges hold these ids. They are in the range that Tarantool reserves for the system.</summary>
    public const uint Monitor = 10, ReadAllSettings = 11, ReadAllStats = 12, StatScanTables = 13, ReadAllData = 14, WriteAllData = 15,
        SignalBackend = 16, Checkpoint = 17;

    public static IReadOnlyList<UserEntry> All { get; } =
    [
        Role(Monitor, "pg_monitor"), Role(ReadAllSettings, "pg_read_all_settings"), Role(ReadAllStats, "pg_read_all_stats"),
        Role(StatScanTables, "pg_stat_scan_tables"), Role(ReadAllData, "pg_read_all_data"), Role(WriteAllData, "pg_write_all_data"),
        Role(SignalBackend, "pg_signal_backend"), Role(Checkpoint, "pg_checkpoint"),
    ];

    /// <summary>They are not stored, and cannot be revoked.</summary>
    public static IReadOnlyList<PrivilegeEntry> Privileges { get; } =
    [
        Grant(Monitor, "execute", "role", ReadAllSettings), Grant(Monitor, "execute", "role", ReadAllStats),
        Grant(Monitor, "execute", "role", StatScanTables),
        Grant(ReadAllData, "read", "table"), Grant(ReadAllData, "usage", "schema"),
        Grant(WriteAllData, "insert", "table"), Grant(WriteAllData, "update", "table"), Grant(WriteAllData, "delete", "table"),
        Grant(WriteAllData, "usage", "schema"),
        Grant(Checkpoint, "checkpoint", "universe", 0),
    ];

    public static bool Has(long id) => id is >= Monitor and <= Checkpoint;

    /// <summary>True for a privilege that an older member would not understand.</summary>
    public static bool AreNamedIn(PrivilegeEntry entry) => Has(entry.GranteeId) || (entry.ObjectType == "role" && Has(entry.ObjectId));

    public static DbException Reserved(UserEntry role) => new(SqlStates.ReservedName, $"role name \"{role.Name}\" is reserved");

    private static UserEntry Role(uint id, string name) => new(id, name, IsRole: true, UserCatalog.Admin, null, "");

    private static PrivilegeEntry Grant(uint role, string privilege, string type, long id = UserCatalog.AllObjects) =>
        new(UserCatalog.Admin, role, privilege, type, id);
}
