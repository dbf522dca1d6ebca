namespace Picodata.Sql;

/// <summary>
/// What a privilege on all tables does not reach: the topology, the password verifiers, the values that configure plugins, and the
/// storage of large objects, which have privileges of their own. These need a grant that names the table.
/// </summary>
internal static class SystemTableRights
{
    /// <param name="column">An attribute number; 0 for all columns; null for any one.</param>
    public static bool IsCoveredByAll(AccessObject target, string privilege, int? column) => target.Relation switch
    {
        { Schema: LargeObjectEntry.Schema } => false,
        TableDef { IsSystem: true } table when privilege == "read" =>
            column is null || (table.FindColumn(SecretOf(table)) is var ordinal && (ordinal < 0 || (column > 0 && column != ordinal + 1))),
        TableDef { IsSystem: true } => !PrivilegeRows.Includes(PrivilegeRows.Write, privilege),
        _ => true,
    };

    private static string SecretOf(TableDef table) => table.Name == PicoSystemTables.PluginConfig.Name ? "value" : "auth";
}
