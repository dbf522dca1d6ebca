namespace Picodata.Unit.Structure;

/// <summary>
/// The folders of a project, from the lowest to the highest. A folder uses only those before it. See docs/architecture.md.
/// </summary>
internal static class Layers
{
    public static readonly Dictionary<string, string[]> Of = new()
    {
        ["Sql"] =
        [
            "Types", "Parsing", "Functions", "Catalog", "Binding", "Deparsing", "Plans", "Distribution", "Planning", "Execution",
            "Routines", "SystemViews", "Commands", "Session",
        ],
        ["PluginHost"] = ["Contracts", "Packages", "Loading", "Database", "Services", "Endpoints", "Statements", ""],
        ["Server"] =
        [
            "Disk", "Platform", "Buckets", "Config", "Clients", "Metrics", "Tracing", "Peers", "Client", "Logging", "Audit", "Context",
            "Member", "Rows", "Standby", "Entry", "Sessions", "Backups", "Restore", "Settling", "Integrity", "Scrubbing", "Reports",
            "Page", "Plugins", "Hosting", "Admin", "Topology", "Demo", "Commands", "",
        ],
    };
}
