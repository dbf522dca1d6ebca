using System.CommandLine;

namespace Picodata.Server;

/// <summary><c>--cluster</c>: whose backups are meant, where several clusters have some in one directory.</summary>
internal static class ClusterOption
{
    public static Option<string?> One { get; } = new("--cluster")
    {
        HelpName = "NAME|UUID",
        Description = "Cluster to use if the directory has backups of several; `picodata backup list` shows them [default: the cluster of the directory, then that of the configuration, then the only one]",
    };
}
