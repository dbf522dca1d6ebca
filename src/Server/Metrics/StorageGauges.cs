using System.Globalization;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>What the storage tells of its log, its files and its memory.</summary>
internal static class StorageGauges
{
    private const string Engine = "memtx", TemporaryPrefix = "pg_temp_";

    /// <param name="namesTables">False leaves out the series of single tables.</param>
    public static void Measure(Scrape scrape, Database database, bool namesTables)
    {
        MeasureLog(scrape, database);
        MeasureFiles(scrape, database.Options.Directory);
        MeasureMemory(scrape, database, namesTables);
    }

    private static void MeasureLog(Scrape scrape, Database database)
    {
        scrape.Set("pico_applied_lsn", database.AppliedLsn);
        scrape.Set("pico_durable_lsn", database.DurableLsn);
        (long written, long failed, long removed) = database.CheckpointStatistics;
        scrape.Set("pico_checkpoints_total", written);
        scrape.Set("pico_checkpoint_failures_total", failed);
        scrape.Set("pico_files_removed_total", removed);
        scrape.Set("pico_log_synced", database.Options.WalMode == WalMode.Fsync ? 1 : 0);
        scrape.Set("pico_log_written_bytes_total", database.LogStatistics.Bytes);
        scrape.Set("pico_commits_total", database.LogStatistics.Commits);
        scrape.Set("pico_prepared_transactions", database.PreparedTransactions().Count);
        VClock clock = database.Clock;
        foreach (int id in Enumerable.Range(0, VClock.Size).Where(id => clock[id] > 0))
        {
            scrape.Set("tnt_info_vclock", clock[id], id.ToString(CultureInfo.InvariantCulture));
        }
    }

    private static void MeasureFiles(Scrape scrape, string directory)
    {
        // Exists reads the length too, once: a checkpoint may remove a file at any moment
        IEnumerable<FileInfo> files = new DirectoryInfo(directory).EnumerateFiles().Where(file => file.Extension is ".snap" or ".xlog" && file.Exists);
        foreach (IGrouping<string, FileInfo> kind in files.GroupBy(file => file.Extension[1..]))
        {
            scrape.Set("pico_files", kind.Count(), kind.Key);
            scrape.Set("pico_files_bytes", kind.Sum(file => file.Length), kind.Key);
        }

        var disk = new DriveInfo(Path.GetFullPath(directory));
        scrape.Set("pico_disk_free_bytes", disk.AvailableFreeSpace);
        scrape.Set("pico_disk_size_bytes", disk.TotalSize);
    }

    private static void MeasureMemory(Scrape scrape, Database database, bool namesTables)
    {
        long rows = 0, indexes = 0, systemRows = 0, system = 0;
        foreach (var space in database.Schema.Spaces.Where(space => !space.IsView && space.Primary is not null))
        {
            SpaceStatistics statistics = database.Statistics(space.Id);
            (rows, indexes) = (rows + statistics.RowBytes, indexes + statistics.IndexBytes);
            if (space.Id < SystemSpaces.FirstUserSpace)
            {
                (systemRows, system) = (systemRows + statistics.RowBytes, system + statistics.RowBytes + statistics.IndexBytes);
            }
            else if (namesTables)
            {
                MeasureTable(scrape, space.Name, statistics);
            }
        }

        (long used, StorageOptions options) = (database.UsedMemory, database.Options);
        scrape.Set("pico_memtx_used_bytes", used);
        scrape.Set("pico_memtx_limit_bytes", options.MemtxMemory);
        scrape.Set("pico_memtx_gap_bytes", database.GapMemory);
        scrape.Set("tnt_info_memory_data", rows);
        scrape.Set("tnt_info_memory_index", indexes);
        scrape.Set("tnt_slab_items_used", rows);
        scrape.Set("tnt_slab_arena_used", used);
        scrape.Set("tnt_slab_quota_size", options.MemtxMemory);
        scrape.Set("tnt_slab_quota_used", used);
        scrape.Set("tnt_slab_quota_used_ratio", Percent(used, options.MemtxMemory));
        scrape.Set("tnt_slab_system_items_used", systemRows);
        scrape.Set("tnt_slab_system_arena_used", system);
        scrape.Set("tnt_slab_system_quota_size", options.SystemMemory);
        scrape.Set("tnt_slab_system_quota_used", system);
        scrape.Set("tnt_slab_system_quota_used_ratio", Percent(system, options.SystemMemory));
    }

    private static void MeasureTable(Scrape scrape, string name, SpaceStatistics statistics)
    {
        bool isTemporary = name.Contains(TemporaryPrefix, StringComparison.Ordinal);
        string[] labels = [name, name, isTemporary ? "temporary" : "user", Engine];
        scrape.Set("pico_table_len", statistics.Rows, labels);
        scrape.Set("pico_table_size_bytes", statistics.RowBytes + statistics.IndexBytes, labels);
        if (!isTemporary)
        {
            scrape.Set("tnt_space_len", statistics.Rows, name, Engine);
            scrape.Set("tnt_space_bsize", statistics.RowBytes, name, Engine);
            scrape.Set("tnt_space_total_bsize", statistics.RowBytes + statistics.IndexBytes, name, Engine);
        }
    }

    private static double Percent(long part, long whole) => Math.Round(100.0 * part / Math.Max(1, whole), 2);
}
