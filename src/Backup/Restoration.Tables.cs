using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>Parts of a point in time, in memory, for a restore into a running cluster.</summary>
public sealed partial class Restoration
{
    /// <summary>The system spaces at a point in time.</summary>
    public ReplayedRows LoadCatalog(PointInTime point, CancellationToken cancel) =>
        BackedCatalog.Load(Files, BackupChain.Read(Files, point.Backup, Keys), Keys, point, cancel);

    /// <summary>The same with the rows of some tables. What came from the backup is compared with its manifest (N3).</summary>
    /// <param name="memory">The bytes that the rows may take; 53200 if they need more.</param>
    public ReplayedRows LoadTables(PointInTime point, IEnumerable<uint> spaces, CancellationToken cancel, long? memory = null) =>
        BackupRows.Load(
            Replays(cancel) with { Only = new TableChoice(spaces), MemoryLimit = memory },
            BackupChain.Read(Files, point.Backup, Keys), point);

    /// <summary>Opens what was laid down, for whoever changes it before its first start.</summary>
    public Task<Database> OpenAsync(string directory, CancellationToken cancel) =>
        Database.OpenAsync(OptionsOf(directory, WalMode.Fsync), environment, cancel);
}
