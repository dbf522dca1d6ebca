using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>What the home's primary has for spread tables in one reign.</summary>
internal sealed class Coordination(Database database, Owners owners, Coordinator coordinator, BucketPlan plan, TimeProvider time, ILogger log) : IAsyncDisposable, IMovableRows
{
    private readonly CancellationTokenSource ending = new();
    private readonly ReignWork work = new();
    private SqlEngine? engine;
    private BucketMover? mover;
    private Task moving = Task.CompletedTask, marking = Task.CompletedTask, sweeping = Task.CompletedTask;

    public Coordinator Coordinator => coordinator;

    public required Settlement Settlement { get; init; }

    public required HomeRows Rows { get; init; }

    public required StraySweeper Strays { get; init; }

    /// <inheritdoc cref="BucketMover.Obstacles"/>
    public IReadOnlyList<string> Obstacles => mover?.Obstacles ?? [];

    /// <inheritdoc cref="BucketMover.ForgetObstacles"/>
    public void ForgetObstacles() => mover?.ForgetObstacles();

    /// <inheritdoc cref="SqlEngine.SpreadObstacles"/>
    public IReadOnlyList<SpreadObstacle> SpreadObstacles => engine?.SpreadObstacles ?? [];

    public IReadOnlyList<SpreadTable> Tables => engine!.SpreadTables;

    public bool HasPlacements => engine!.HasPlacements;

    public IReadOnlyList<(int Last, string Owner)> RangesOf(SpreadTable table) => coordinator.RangesOf(table);

    public long EstimateRows(SpreadTable table) => coordinator.RowsToMove(table.SpaceId);

    public async Task<MovedBuckets> MoveAsync(
        SpreadTable table, IReadOnlyCollection<int> buckets, IEnumerable<int> next, string target, CancellationToken cancel)
    {
        // Old rows of these buckets would count again there.
        await Strays.SweepAsync(target, cancel);
        return await coordinator.MoveAsync(table, buckets, next, target, cancel);
    }

    public void EndMoves() => coordinator.EndMoves();

    /// <inheritdoc cref="SqlEngine.BoundsOf"/>
    public Sql.Execution.BoundsSieve? BoundsOf(SpreadTable table) => engine!.BoundsOf(table.SpaceId);

    /// <inheritdoc cref="SqlEngine.HoldsRows"/>
    public bool HoldsRows(SpreadTable table) => engine!.HoldsRows(table.SpaceId);

    public TableShape? ShapeOf(SpreadTable table)
    {
        using DatabaseImage image = database.OpenImage();
        return TableShape.Of(image, table.SpaceId);
    }

    /// <summary>Runs work for a caller that is no session. The end of the reign cancels it, and waits for it.</summary>
    public Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancel) => work.RunAsync(async () =>
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, work.Life);
        return await call(either.Token);
    });

    public Marker Marks => coordinator.Marks;

    /// <summary>Where rows may be, as is acknowledged.</summary>
    public async ValueTask<Holdings> LookAsync(CancellationToken cancel)
    {
        long generation = database.Generation;
        IReadOnlyCollection<string> holders = Coordinator.OwnersIn(database, coordinator.Home);
        IReadOnlyList<SpreadTable> tables = Tables;
        IEnumerable<string> tiers = tables.Where(table => table.Replicaset is null).Select(table => table.Tier);
        var holdings = new Holdings(holders, [.. tiers.Distinct(StringComparer.Ordinal)])
        {
            Placements = [.. tables.Select(table => table.Replicaset).OfType<string>().Distinct(StringComparer.Ordinal)],
        };
        await database.ConfirmReadAsync(generation, cancel, waitsForReplicas: false);
        return holdings;
    }

    /// <summary>Keeps definitions from changing until the result is disposed of. No failover can undo the earlier changes then.</summary>
    public async ValueTask<IDisposable?> HoldTablesAsync(CancellationToken cancel)
    {
        IDisposable? held = await coordinator.HoldTablesAsync(cancel);
        try
        {
            await (held is null ? default : database.WaitReplicatedAsync(database.AppliedLsn, cancel));
            return held;
        }
        catch
        {
            held?.Dispose();
            throw;
        }
    }

    public void Begin(SqlEngine opened)
    {
        engine = opened;
        mover = new BucketMover(this, plan, time, log);
        moving = Task.Run(() => mover.RunAsync(ending.Token));
        marking = Task.Run(() => coordinator.Marks.RunAsync(ending.Token));
        sweeping = Task.Run(
            () => Supervision.RunAsync("deleting old rows", () => Strays.RunAsync(ending.Token), time, log, ending.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync();
        await Task.WhenAll(moving, marking, sweeping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await work.EndAsync();
        await Rows.DisposeAsync();
        await coordinator.DisposeAsync();
        await owners.DisposeAsync();
        ending.Dispose();
    }
}
