using System.Globalization;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// <c>picodata restore --plan</c>: what a restore will reach, read, need and take. Reads the log up to the moment, and of the backup the manifests and the first rows: it changes nothing, and proves nothing.
/// </summary>
/// <param name="tables">Null: all, into a directory.</param>
internal sealed class RestorePlan(IFileSystem files, PointInTime point, BackupKeys keys, string target, IReadOnlyList<TableWish>? tables)
{
    /// <summary>What steps take as multiples of the time in which the backup's rows are read once, as a million rows of a hundred bytes took it: good for telling minutes from hours.</summary>
    private const double Verifying = 2, Replaying = 3, Writing = 4, Opening = 5, Sending = 20, Comparing = 3;

    private readonly BackupChain chain = BackupChain.Read(files, point.Backup, keys);

    public string Text(CancellationToken cancel)
    {
        BackupPace pace = BackupPace.Measure(files, chain, keys, TimeProvider.System, cancel);
        (string What, double Cost)[] steps = [.. Steps()];
        int width = steps.Max(step => step.What.Length) + 2;
        long logRows = point.LogRows;
        string[] lines =
        [
            " PLAN: nothing is changed",
            "",
            $" time     {RecoveryTarget.Format(point.Time)}, LSN {point.Place.Lsn} of cluster {point.Manifest.ClusterName}",
            $" from     backup {point.Manifest.Name}{(chain.Links.Count > 1 ? $" and the {chain.Links.Count - 1} that it is based on" : "")}, {Size(chain.Bytes)}{(logRows > 0 ? $", and {logRows} rows of the log after it" : "")}",
            $" into     {target}",
            $" memory   about {Size((long)(pace.RowBytes * Share * 1.5))} during the restore",
            "",
            .. steps.Select((step, i) => $" {i + 1}. {step.What.PadRight(width)}{Duration(pace.ReadTime * step.Cost)}"),
            $"    {"total, about".PadRight(width)}{Duration(pace.ReadTime * steps.Sum(step => step.Cost))}",
            .. point.Remarks.Except(point.LeftOut).Select(remark => $" warning: {remark}"),
            .. point.LeftOut.Select(finding => $" INCOMPLETE, needs --incomplete; will be LEFT OUT: {finding}"),
        ];
        return string.Join('\n', lines);
    }

    /// <summary>Part of the rows that is wanted, by the backup's counts.</summary>
    private double Share => tables is null ? 1 : (double)Wanted / Math.Max(1, point.Manifest.Rows);

    /// <summary>The spaces of the tables and of their partitions.</summary>
    public IReadOnlyList<uint> Spaces { get; init; } = [];

    private long Wanted => point.Manifest.Tables.Where(table => Spaces.Contains(table.Id)).Sum(table => table.Rows);

    private IEnumerable<(string What, double Cost)> Steps()
    {
        yield return ($"read and verify the backup: {Size(chain.Bytes)}, {point.Manifest.Rows} rows", Verifying);
        if (tables is not null)
        {
            yield return ($"build these tables in memory: {Wanted} rows in the backup", 1 + (Replaying * Share));
            yield return ($"load them as {string.Join(", ", tables.Select(wish => wish.Working))}", Sending * Share);
            yield return ($"compare counts and fingerprints, then name them {string.Join(", ", tables.Select(wish => wish.As))}", Comparing * Share);
            yield break;
        }

        if (chain.Links.Count > 1 || !point.IsCutOfBackup)
        {
            yield return ("load its rows into memory, and replay the log", Replaying);
        }

        yield return ("write them as the directory's snapshot", Writing);
        yield return ("open the directory as at startup, and compare all rows", Opening);
    }

    private static string Duration(TimeSpan time) =>
        time.TotalSeconds < 1.5 ? "a second"
        : time.TotalSeconds < 100 ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:F0} s")
        : time.TotalMinutes < 100 ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:F0} min")
        : string.Create(CultureInfo.InvariantCulture, $"{time.TotalHours:F1} h");

    private static string Size(long bytes) => bytes < 10 << 20 ? $"{(bytes + 1023) >> 10} KiB" : $"{bytes >> 20} MiB";
}
