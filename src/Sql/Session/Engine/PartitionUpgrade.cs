using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Gives their own storage to the partitions whose rows release 0.2.0 has stored in their root (docs/internals/partitions.md).
/// Thread-safe.
///
/// 1. It runs on the engine whose sessions write, and only when all members know <see cref="ClusterFeature.PartitionStorage"/>.
/// 2. Each partition moves in one transaction, and the catalog says which are left. So it may stop at any time.
/// </summary>
internal sealed class PartitionUpgrade(SqlEngine engine)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1), LongestPause = TimeSpan.FromMinutes(5);

    /// <summary>Other statements on the table queue while the upgrade waits for its lock. The wait doubles after each timeout.</summary>
    private const int ShortestWaitMs = 200, LongestWaitMs = 6400;

    private readonly CancellationTokenSource closing = new();
    private readonly Lock gate = new();
    private Task running = Task.CompletedTask;
    private bool isEnabled, isRunning, hasNews;

    /// <summary>Ends when no partition is left, or the engine closes.</summary>
    public Task Running => Volatile.Read(ref running);

    /// <summary>Lets the upgrade run, from now on.</summary>
    public void Enable()
    {
        Volatile.Write(ref isEnabled, true);
        Follow(engine.State);
    }

    /// <summary>Starts the upgrade if a new catalog has such partitions, as after the restore of a table from an old backup.</summary>
    public void Follow(CatalogState state)
    {
        if (!Volatile.Read(ref isEnabled) || !Left(state.Catalog).Any())
        {
            return;
        }

        lock (gate)
        {
            hasNews = true;
            if (!isRunning && !closing.IsCancellationRequested)
            {
                (isRunning, running) = (true, Task.Run(RunAsync));
            }
        }
    }

    public async ValueTask StopAsync()
    {
        await closing.CancelAsync().ConfigureAwait(false);
        Task last;
        lock (gate)
        {
            last = running;
        }

        await last.ConfigureAwait(false);
    }

    /// <summary>A partition whose table waits for its rows comes later, when the restore has changed the catalog again.</summary>
    private static IEnumerable<TableDef> Left(CatalogSnapshot catalog) => catalog.AllRelations.OfType<TableDef>().Where(
        table => table.IsInRoot && !catalog.SchemaOf(table).IsTemporary
            && catalog.PartitionOf(table) is { Root.Table.AwaitedBackup: null } && table.AwaitedBackup is null);

    private async Task RunAsync()
    {
        (TimeSpan pause, int waitMs) = (ShortestPause, ShortestWaitMs);
        try
        {
            while (TakeNews())
            {
                while (await MoveAllAsync(waitMs).ConfigureAwait(false) is { } obstacle)
                {
                    bool isEarly = obstacle == Obstacle.OlderMember;
                    await engine.Time.WaitAsync(isEarly ? ShortestPause : pause, closing.Token).ConfigureAwait(false);
                    pause = isEarly ? pause : TimeSpan.FromTicks(Math.Min(pause.Ticks * 2, LongestPause.Ticks));
                    waitMs = obstacle == Obstacle.Lock ? Math.Min(waitMs * 2, LongestWaitMs) : waitMs;
                }
            }
        }
        catch (Exception failure)
        {
            engine.Log.Log(
                closing.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning, failure,
                "partitions without their own storage stay as they are until the next start");
        }
    }

    private bool TakeNews()
    {
        lock (gate)
        {
            (isRunning, hasNews) = (hasNews, false);
            return isRunning;
        }
    }

    /// <summary>Tries each partition once. Returns why some are left, or null.</summary>
    private async Task<Obstacle?> MoveAllAsync(int waitMs)
    {
        CatalogSnapshot catalog = engine.State.Catalog;
        TableDef[] left = [.. Left(catalog)];
        if (left.Length > 0 && !DoMembersKnow())
        {
            return Obstacle.OlderMember;
        }

        Obstacle? obstacle = null;
        var blocked = new HashSet<Partition>();
        for (int i = 0; i < left.Length; i++)
        {
            Partition root = catalog.PartitionOf(left[i])!.Root;
            try
            {
                if (!blocked.Contains(root))
                {
                    await MoveAsync(catalog, left[i], waitMs).ConfigureAwait(false);
                    engine.Log.LogInformation(
                        "partition {Partition} has its own storage now ({Number} of {Count})", left[i].StoredName, i + 1, left.Length);
                }
            }
            catch (DbException failure) when (!closing.IsCancellationRequested)
            {
                obstacle = failure.SqlState == SqlStates.LockNotAvailable && blocked.Add(root) ? Obstacle.Lock : obstacle ?? Obstacle.Error;
                engine.Log.LogWarning(
                    "the rows of partition {Partition} stay in table {Table} until the next attempt: {Reason}",
                    left[i].StoredName, root.Table.StoredName, failure.Message);
            }
        }

        return obstacle;
    }

    private bool DoMembersKnow()
    {
        using Transaction transaction = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        transaction.BeginStatement();
        return MemberVersions.Know(transaction, ClusterFeature.PartitionStorage);
    }

    private async Task MoveAsync(CatalogSnapshot catalog, TableDef partition, int waitMs)
    {
        string admin = engine.State.Users.Find(UserCatalog.Admin)!.Name;
        string database = catalog.Namespaces.FindDatabase(catalog.SchemaOf(partition).Database)!.Name;
        ISqlSession session = engine.OpenSession(new SessionOptions(admin, database, IsAdminSocket: true) { IsCounted = false });
        await using (session.ConfigureAwait(false))
        {
            await session.SimpleQueryAsync(
                $"{NeutralSettings.All}; SET application_name = 'partition upgrade'; SET lock_timeout = {waitMs}",
                IgnoredOutput.Instance, closing.Token).ConfigureAwait(false);
            await session.SimpleQueryAsync(
                $"ALTER TABLE IF EXISTS {Identifiers.Qualify(partition.Schema, partition.Name)} SET ({RowsInRoot.Parameter})",
                IgnoredOutput.Instance, closing.Token).ConfigureAwait(false);
        }
    }

    private enum Obstacle
    {
        OlderMember,
        Lock,
        Error,
    }
}
