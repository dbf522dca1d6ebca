using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>Parts of a point in time, in memory, for a restore into a running cluster.</summary>
public sealed partial class Restoration
{
    /// <summary>The system spaces at a point in time.</summary>
    public ReplayedRows LoadCatalog(PointInTime point, CancellationToken cancel)
    {
        var choice = new TableChoice([]);
        return Continue(BackedCatalog.Load(Files, BackupChain.Read(Files, point.Backup, Keys), Keys, choice, cancel), point, choice, cancel);
    }

    /// <summary>The same with the rows of some tables. What came from the backup is compared with its manifest (N3).</summary>
    public ReplayedRows LoadTables(PointInTime point, IEnumerable<uint> spaces, CancellationToken cancel)
    {
        var choice = new TableChoice(spaces);
        return Continue(Load(BackupChain.Read(Files, point.Backup, Keys), cancel, choice), point, choice, cancel);
    }

    /// <summary>Opens what was laid down, for whoever changes it before its first start.</summary>
    public Task<Database> OpenAsync(string directory, CancellationToken cancel) =>
        Database.OpenAsync(OptionsOf(directory, WalMode.Fsync), environment, cancel);

    private ReplayedRows Continue(ReplayedRows rows, PointInTime point, TableChoice choice, CancellationToken cancel)
    {
        try
        {
            Replay(rows, point, cancel, choice);
            return rows;
        }
        catch
        {
            rows.Dispose();
            throw;
        }
    }
}
