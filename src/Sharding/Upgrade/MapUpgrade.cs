using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Makes the bucket maps of 0.2.0 global rows when all members are upgraded (docs/internals/leases.md). Until then an owner has no map of
/// the table, and leaves its statements to the home.
/// </summary>
internal sealed class MapUpgrade(Coordinator coordinator, TimeSpan pause)
{
    private Database Database => coordinator.Database;

    /// <summary>Call this before any transaction of the reign.</summary>
    public void Begin(ReignWork work)
    {
        bool isUpgraded = coordinator.Gate.IsUpgraded;
        _ = work.Begin(() => RunAsync(isUpgraded, work.Life));
    }

    private async Task RunAsync(bool beganUpgraded, CancellationToken life)
    {
        // In the reign of the upgrade, a transaction that is still open may commit a map of the old form at any time.
        while (!(coordinator.Gate.IsUpgraded && await TryRewriteAllAsync().ConfigureAwait(false) && beganUpgraded))
        {
            await coordinator.Time.WaitAsync(pause, life).ConfigureAwait(false);
        }
    }

    /// <summary>Returns true when there was nothing to do.</summary>
    private async Task<bool> TryRewriteAllAsync()
    {
        using Transaction rewriting = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        List<uint> tables;
        using (Transaction look = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true))
        {
            tables = [.. ShardMaps.Tables(look).Where(table => !IsGlobal(look, table))];
        }

        try
        {
            rewriting.BeginStatement();
            tables.ForEach(table => TryRewrite(rewriting, table));
            rewriting.EndStatement();
            if (rewriting.HasWrites)
            {
                using IDisposable announced = await coordinator.Leases.AnnounceAsync(0).ConfigureAwait(false);
                rewriting.Commit();
            }
        }
        catch (DbException)
        {
            // A table was dropped meanwhile, or the disk or the memory is full. The next pass tries again.
        }

        return tables.Count == 0;
    }

    private static bool IsGlobal(Transaction look, uint table) =>
        look.TryGet(SystemSpaces.Schema, 0, ShardMap.KeyOf(table), out ReadOnlySpan<byte> row) && ShardMap.IsGlobal(row);

    /// <summary>Whoever else changes a map holds a lock that keeps writers out.</summary>
    private void TryRewrite(Transaction rewriting, uint table)
    {
        byte[] key = ShardMap.KeyOf(table);
        if (rewriting.LockTable(table, TableLockMode.Write).Wait is null
            && rewriting.TryGetLatest(SystemSpaces.Schema, key, out ReadOnlySpan<byte> row))
        {
            rewriting.Update(SystemSpaces.Schema, key, ShardMap.Read(row, coordinator.Home).ToRow(table, isGlobal: true));
        }

        rewriting.StopWaiting();
    }
}
