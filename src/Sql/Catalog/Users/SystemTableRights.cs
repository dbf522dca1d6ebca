namespace Picodata.Sql;

/// <summary>
/// What a privilege on all tables does not reach: the topology, the password verifiers and the values that configure plugins.
/// They need a grant that names the table.
/// </summary>
internal static class SystemTableRights
{
    /// <param name="column">An attribute number; 0 for all columns; null for any one.</param>
    public static bool IsCoveredByAll(AccessObject target, string privilege, int? column) =>
        target.Relation is not TableDef { IsSystem: true } table || privilege switch
        {
            "read" => column is null
                || table.FindColumn(SecretOf(table)) is var ordinal && (ordinal < 0 || (column > 0 && column != ordinal + 1)),
            _ => !PrivilegeRows.Includes(PrivilegeRows.Write, privilege),
        };

    private static string SecretOf(TableDef table) => table.Name == PicoSystemTables.PluginConfig.Name ? "value" : "auth";
}
