using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Applies the parameters of ALTER SYSTEM that govern the storage.</summary>
public static class DatabaseParameters
{
    /// <summary>
    /// Call this when the rows are loaded. An instance writes rows and removes files long before it opens a SQL engine.
    /// </summary>
    public static void ApplyStored(Database database, string tier)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        transaction.BeginStatement();
        if (transaction.Schema.Space(PicoSystemTables.DbConfig.Name)?.Primary is not null)
        {
            Apply(database, SystemConfiguration.Load(transaction, tier));
        }
    }

    /// <summary>A parameter that is at its default gets the value of the instance's configuration.</summary>
    internal static void Apply(Database database, SystemConfiguration config)
    {
        StorageOptions initial = database.OpenedWith;
        database.Reconfigure(current => current with
        {
            CheckpointCount = (int?)Changed(config, "memtx_checkpoint_count") ?? initial.CheckpointCount,
            CheckpointInterval = Seconds(Changed(config, "memtx_checkpoint_interval")) ?? initial.CheckpointInterval,
            CheckpointWalThreshold = Changed(config, "memtx_checkpoint_wal_threshold") ?? initial.CheckpointWalThreshold,
            WalMaxSize = Changed(config, "wal_max_size") ?? initial.WalMaxSize,
            CopyGrace = Seconds(Changed(config, "copy_grace")) ?? initial.CopyGrace,
            MemtxMemory = Changed(config, "memtx_memory") ?? initial.MemtxMemory,
        });
    }

    private static TimeSpan? Seconds(long? count) => count is null ? null : TimeSpan.FromSeconds(Math.Min(count.Value, 1_000_000_000));

    private static long? Changed(SystemConfiguration config, string name)
    {
        long value = config.Integer(name);
        return value == SystemParameter.Find(name).DefaultValue.AsInt ? null : value;
    }
}
