namespace Picodata.Harness.Administrators;

/// <summary>
/// What an administrator works with: directories by name, each on a machine of its own, the program, and tools that copy. There are two of it: modelled disks in one process, and the built program with the real tools.
/// The instances i1, i2, ... are configured as one cluster; any other directory is run by itself.
/// </summary>
public interface IMachines : IAsyncDisposable
{
    /// <summary><c>picodata run</c>. Back when the instance serves, has refused to start, or waits for others.</summary>
    /// <param name="orders">Further words of the command.</param>
    Task<Answer> RunAsync(string directory, params string[] orders);

    /// <summary>As <see cref="RunAsync"/>, but without the peers that the directory's machine is configured with.</summary>
    Task<Answer> RunAloneAsync(string directory);

    /// <summary>What a running instance does now: one that has waited may serve, or have ended.</summary>
    Task<Answer> LookAsync(string directory);

    /// <summary>Gives whoever waits for others the time to find them.</summary>
    Task SettleAsync();

    /// <summary>What others reach the instance in a directory by.</summary>
    string AddressOf(string directory);

    /// <summary>Where the instance runs that others reach at an address.</summary>
    string DirectoryAt(string address);

    /// <summary>SIGTERM.</summary>
    Task StopAsync(string directory);

    /// <summary>kill -9.</summary>
    Task KillAsync(string directory);

    /// <summary>Commits rows one by one through an instance that serves; gives how many were acknowledged before the first that was not.</summary>
    Task<int> WriteAsync(string directory, int firstRow, int count);

    Task CheckpointAsync(string directory);

    /// <summary>All rows, through an instance that serves; null when it has ceased to.</summary>
    Task<Content?> ReadAsync(string directory);

    /// <summary>Copies all files of a directory to another, which may hold some.</summary>
    /// <param name="meanwhile">Called again and again while the copying goes on.</param>
    Task CopyAsync(string from, string to, CopyTool tool, Func<Task> meanwhile);

    /// <summary><c>rm -rf</c>.</summary>
    Task RemoveAsync(string directory);

    /// <summary>Deletes logs (<c>*.xlog</c>).</summary>
    Task DeleteLogsAsync(string directory, LogChoice which);

    /// <summary><c>picodata recover --execute</c>, asked at an instance that waits. Back when it was done, or with the reason why there is nothing to do.</summary>
    Task<Answer> RecoverAsync(string directory);

    /// <summary>BACKUP through an instance that serves; the text of its success is the backup's name. All clusters share one folder of backups, and one archive.</summary>
    Task<Answer> BackUpAsync(string directory);

    /// <summary><c>picodata restore</c>; with an archive, of the newest moment.</summary>
    /// <param name="orders">Further words of the command.</param>
    Task<Answer> RestoreAsync(string backup, string directory, ArchiveChoice archive, IReadOnlyList<string> orders);

    /// <summary>Moves files that a refusal has named out of a directory.</summary>
    Task MoveAsideAsync(string directory, IReadOnlyList<string> files);

    /// <summary>The last lines of each instance's log, for the report of a failure. Modelled instances have no log.</summary>
    IEnumerable<string> LogTails() => [];
}

/// <summary>The tools that people copy with.</summary>
public enum CopyTool
{
    Cp,
    Rsync,
    RsyncDelete,
    Tar,
    SlowRsync,
}

/// <summary>Which logs somebody deletes to have room again.</summary>
public enum LogChoice
{
    All,
    Oldest,
    Newest,
}

/// <summary>How a command ended, or what an instance does.</summary>
public enum Outcome
{
    Done,
    Refused,

    /// <summary>The instance runs, and waits for others.</summary>
    Waits,
}

/// <param name="Text">What was said; of a refusal the reason and the remedy.</param>
public sealed record Answer(Outcome Outcome, string Text = "");

/// <param name="Cluster">UUID that the instance gives for its cluster.</param>
/// <param name="HoldsRows">The instance is a member of the replicaset that keeps the rows; others pass questions on.</param>
public sealed record Content(Guid Cluster, bool HoldsRows, IReadOnlySet<int> Rows);
