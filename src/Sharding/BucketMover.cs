using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>Neighbouring buckets, both ends included, from 1.</summary>
public readonly record struct BucketRange(int First, int Last, string Owner)
{
    public int Count => Last - First + 1;
}

/// <summary>Where the buckets of a tier should be.</summary>
/// <param name="Wanted">All of them, in order.</param>
/// <param name="OnlyFrom">Not null: only what is at this replicaset is moved, and the rest stays where it is.</param>
public sealed record TierBuckets(IReadOnlyList<BucketRange> Wanted, string? OnlyFrom = null);

/// <summary>What a move did.</summary>
/// <param name="Rows">Rows that have another place now.</param>
/// <param name="KeptOut">How long nobody could write to the table while they were carried; what a commit takes, few rows or many, is not in it.</param>
public readonly record struct MovedBuckets(long Rows, TimeSpan KeptOut);

/// <summary>Spread tables as the mover sees them: the coordinator, and the tables of the SQL catalog.</summary>
public interface IMovableRows
{
    /// <summary>Tables that can be spread now.</summary>
    IReadOnlyList<SpreadTable> Tables { get; }

    /// <inheritdoc cref="Coordinator.RangesOf"/>
    IReadOnlyList<(int Last, string Owner)> RangesOf(SpreadTable table);

    /// <summary>True when a database or schema is placed. It costs less than <see cref="Tables"/>.</summary>
    bool HasPlacements { get; }

    /// <summary>Rows of a table, wherever they are, roughly.</summary>
    long EstimateRows(SpreadTable table);

    /// <inheritdoc cref="Coordinator.MoveAsync(SpreadTable, IReadOnlyCollection{int}, IEnumerable{int}, string, CancellationToken)"/>
    Task<MovedBuckets> MoveAsync(SpreadTable table, IReadOnlyCollection<int> buckets, IEnumerable<int> next, string target, CancellationToken cancel);

    /// <inheritdoc cref="Coordinator.EndMoves"/>
    void EndMoves();
}

/// <summary>The cluster's word about who should own which bucket.</summary>
public interface IBucketPlan : ITierPlaces, IPlacements
{
    /// <summary>By tier; those of which nothing is to be moved are missing.</summary>
    IReadOnlyDictionary<string, TierBuckets> Wanted { get; }

    /// <summary>True while a replicaset other than the home counts as holding rows. Only <see cref="NoteAsync"/> ends that.</summary>
    bool HasOtherHolders { get; }

    /// <summary>Completes when the word may be another one.</summary>
    Task Changed { get; }

    /// <summary>Takes down how far it is; called again and again, mostly with nothing new.</summary>
    /// <param name="arrived">By tier, buckets whose rows are where they are wanted, those of all tables.</param>
    /// <returns>Why something could not be recorded, or null.</returns>
    ValueTask<string?> NoteAsync(IReadOnlyDictionary<string, IReadOnlyList<BucketRange>> arrived, CancellationToken cancel);
}

/// <summary>
/// Brings rows to the replicasets that should own them (docs/internals/buckets.md): runs at the home's primary as long as its reign lasts. Remembers nothing: each step compares what is with what should be.
///
/// V1 A move keeps writers of its table out for about <see cref="MoveTime"/> and the commit, and the mover rests for several times as long as all of it took.
///    A whole table moves at once, however long that takes.
/// V2 A table that somebody writes to for long is left for a while, and others go first.
/// V3 Whatever fails is looked at again later. An owner that is away holds up what concerns it only.
/// </summary>
public sealed class BucketMover(IMovableRows rows, IBucketPlan plan, TimeProvider time, ILogger log)
{
    /// <summary>How long a move may keep writers out; the number of rows is fitted to it.</summary>
    private static readonly TimeSpan MoveTime = TimeSpan.FromMilliseconds(50);

    /// <summary>Between looks when nothing is to be done, after a failure, and between notes.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A move that is still wanted is tried again within this time, also when its owner is silent.</summary>
    private static readonly TimeSpan ObstacleLife = TimeSpan.FromSeconds(30);

    private const int RestsAfterMove = 3, FirstRows = 1000, FewestRows = 100, MostRows = 1_000_000, MostTold = 100;

    /// <summary>The space of an obstacle that concerns all tables of a placement.</summary>
    private const uint NoTable = 0;

    /// <summary>The target of an obstacle that keeps a note out of the catalog.</summary>
    private const string Catalog = "";

    private static readonly Task Never = new TaskCompletionSource().Task;

    /// <summary>By table and place to go to: when the last move failed, and why.</summary>
    private readonly ConcurrentDictionary<(uint Space, string To), (long At, string Why)> refused = [];
    private readonly HashSet<string> told = [];

    /// <summary>By table: the most buckets of a move, after a larger one did not fit into memory or into a commit.</summary>
    private readonly Dictionary<uint, int> mostBuckets = [];
    private long rowsAtOnce = FirstRows;
    private int turn;
    private long notedAt;

    /// <summary>Why buckets do not move, one text for each table and target. Any thread may ask.</summary>
    public IReadOnlyList<string> Obstacles =>
        [.. refused.Values.Where(one => time.GetElapsedTime(one.At) < ObstacleLife).Select(one => one.Why).Order(StringComparer.Ordinal)];

    /// <summary>For a caller that has removed a cause. An obstacle that stays is noted again at the next try.</summary>
    public void ForgetObstacles() => refused.Clear();

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            Task changed = plan.Changed;
            TimeSpan rest;
            try
            {
                rest = await StepAsync(cancel).ConfigureAwait(false);
            }
            catch (Exception problem) when (!cancel.IsCancellationRequested)
            {
                // the root of the loop: whatever it was, nothing is half done, and the next look finds out how things are
                Tell($"rebalancing is delayed: {problem.Message}");
                rest = Pause;
            }

            // Only the pause between looks may be cut short. The rest after a move is owed to writers (V1).
            await WaitAsync(rest == Pause && refused.IsEmpty ? time.UntilTick(Pause) : rest, rest < Pause ? Never : changed, cancel)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Does one move, if there is any to be done; gives how long to rest.</summary>
    internal async Task<TimeSpan> StepAsync(CancellationToken cancel)
    {
        IReadOnlyDictionary<string, TierBuckets> wanted = plan.Wanted;
        SpreadTable[] tables = MovableTables(wanted);
        foreach ((uint, string) stale in refused.Keys.Where(key => key.Space != NoTable && !tables.Any(one => one.SpaceId == key.Space)))
        {
            refused.TryRemove(stale, out _);
        }

        for (int i = 0; i < tables.Length; i++)
        {
            SpreadTable table = tables[(turn + i) % tables.Length];
            TierBuckets places = table.Replicaset is { } placed ? new([new BucketRange(1, table.BucketCount, placed)]) : wanted[table.Tier];
            if (Next(table, places) is { } move)
            {
                // a table is finished before the next one begins, unless it has to be left
                turn = (turn + i) % tables.Length;
                TimeSpan took = await MoveAsync(table, move.Buckets, move.Next, move.From, move.To, cancel).ConfigureAwait(false);
                if (time.GetElapsedTime(notedAt) > Pause)
                {
                    await NoteAsync(wanted, cancel).ConfigureAwait(false);
                }

                return took * RestsAfterMove;
            }
        }

        rows.EndMoves();
        foreach (uint done in mostBuckets.Keys.Except(refused.Keys.Select(key => key.Space)).ToList())
        {
            mostBuckets.Remove(done);
        }

        if (wanted.Count > 0 || plan.HasOtherHolders)
        {
            await NoteAsync(wanted, cancel).ConfigureAwait(false);
        }

        return Pause;
    }

    /// <summary>The tables that have a place to go to. A placement that cannot be met is noted as an obstacle.</summary>
    private SpreadTable[] MovableTables(IReadOnlyDictionary<string, TierBuckets> wanted)
    {
        IReadOnlyList<SpreadTable> tables = wanted.Count == 0 && !rows.HasPlacements ? [] : rows.Tables;
        var closed = new HashSet<string>();
        foreach (string replicaset in tables.Select(table => table.Replicaset).OfType<string>().Distinct())
        {
            if (plan.WhyNotAt(replicaset) is { } problem)
            {
                closed.Add(replicaset);
                NoteObstacle(NoTable, replicaset, $"tables that are placed at {replicaset} stay where they are: {problem.Message}; "
                    + "place their database or schema elsewhere, or RESET its REPLICASET");
            }
        }

        foreach ((uint, string) stale in refused.Keys.Where(key => key.Space == NoTable && key.To != Catalog && !closed.Contains(key.To)))
        {
            refused.TryRemove(stale, out _);
        }

        return [.. tables.Where(table => table.Replicaset is { } placed ? !closed.Contains(placed) : wanted.ContainsKey(table.Tier))];
    }

    /// <summary>The next buckets of a table that are elsewhere than they should be, all from one place to another, and all the others; null when there are none, or it is left alone.</summary>
    private (List<int> Buckets, IEnumerable<int> Next, string From, string To)? Next(SpreadTable table, TierBuckets wanted)
    {
        var buckets = new List<int>();
        (string From, string To)? way = null;
        List<(BucketRange Range, string From)> misplaced = [.. Misplaced(wanted.Wanted, rows.RangesOf(table)).Where(one => wanted.OnlyFrom is null || wanted.OnlyFrom == one.From)];
        if (misplaced.Count == 0)
        {
            return null; // The estimate would send a question to the table's owners.
        }

        int most = (int)Math.Clamp(rowsAtOnce * table.BucketCount / Math.Max(1, rows.EstimateRows(table)), 1, table.BucketCount);
        most = Math.Min(most, mostBuckets.GetValueOrDefault(table.SpaceId, most));
        foreach ((BucketRange range, string from) in misplaced)
        {
            if (way is null && !IsLeftAlone(table, range.Owner))
            {
                way = (from, range.Owner);
            }

            if (way == (from, range.Owner))
            {
                buckets.AddRange(Enumerable.Range(range.First, Math.Min(range.Count, most - buckets.Count)));
            }
        }

        return way is { } found
            ? (buckets, misplaced.SelectMany(one => Enumerable.Range(one.Range.First, one.Range.Count)), found.From, found.To) : null;
    }

    /// <summary>Ranges with the owner that they should have, and the other one that they have.</summary>
    private static IEnumerable<(BucketRange Range, string From)> Misplaced(IReadOnlyList<BucketRange> wanted, IReadOnlyList<(int Last, string Owner)> present)
    {
        int at = 0, first = 1;
        foreach (BucketRange range in wanted)
        {
            for (; first <= range.Last; at += present[at].Last < first ? 1 : 0)
            {
                int last = Math.Min(range.Last, present[at].Last);
                if (present[at].Owner != range.Owner)
                {
                    yield return (new BucketRange(first, last, range.Owner), present[at].Owner);
                }

                first = last + 1;
            }
        }
    }

    private async Task<TimeSpan> MoveAsync(
        SpreadTable table, List<int> buckets, IEnumerable<int> next, string from, string to, CancellationToken cancel)
    {
        long begun = time.GetTimestamp();
        string? obstacle = null;
        MovedBuckets moved = default;
        try
        {
            await (table.Replicaset is null ? plan.ClaimAsync(table.Tier, cancel) : plan.ClaimAtAsync(to, cancel)).ConfigureAwait(false);
            moved = await rows.MoveAsync(table, buckets, next, to, cancel).ConfigureAwait(false);
        }
        catch (DbException problem)
        {
            obstacle = problem.Hint is null ? problem.Message : $"{problem.Message} ({problem.Hint})";
            if (problem.SqlState is SqlStates.OutOfMemory or SqlStates.ProgramLimitExceeded)
            {
                mostBuckets[table.SpaceId] = Math.Max(1, buckets.Count / 4);
            }
        }

        TimeSpan took = time.GetElapsedTime(begun);
        if (obstacle is not null)
        {
            NoteObstacle(table.SpaceId, to, $"buckets of table {table.Name} cannot move from {from} to {to}: {obstacle}");
            turn++;
            return took;
        }

        refused.TryRemove((table.SpaceId, to), out _);
        if (mostBuckets.TryGetValue(table.SpaceId, out int most))
        {
            mostBuckets[table.SpaceId] = Math.Min(most * 2, table.BucketCount);
        }

        Fit(moved);
        log.LogDebug("{Count} buckets of table {Table} with {Rows} rows moved to {Owner} in {Milliseconds:F0} ms", buckets.Count, table.SpaceId, moved.Rows, to, took.TotalMilliseconds);
        return took;
    }

    /// <summary>Fits the number of rows to the time for which writers were kept out. To find the rows takes longer, and keeps nobody out.</summary>
    private void Fit(MovedBuckets moved)
    {
        if (moved.Rows < rowsAtOnce / 2)
        {
            return; // it tells nothing of moves that are full
        }

        if (moved.KeptOut < MoveTime / 2)
        {
            rowsAtOnce = Math.Min(rowsAtOnce * 2, MostRows);
        }
        else if (moved.KeptOut > MoveTime * 2)
        {
            rowsAtOnce = Math.Max(rowsAtOnce / 2, FewestRows);
        }
    }

    private void NoteObstacle(uint space, string to, string why)
    {
        refused[(space, to)] = (time.GetTimestamp(), why);
        Tell(why);
    }

    private bool IsLeftAlone(SpreadTable table, string to) =>
        refused.TryGetValue((table.SpaceId, to), out (long At, string) last) && time.GetElapsedTime(last.At) < Pause;

    private async ValueTask NoteAsync(IReadOnlyDictionary<string, TierBuckets> wanted, CancellationToken cancel)
    {
        notedAt = time.GetTimestamp();
        ILookup<string, SpreadTable> tables = rows.Tables.Where(table => table.Replicaset is null).ToLookup(table => table.Tier);
        var arrived = wanted.ToDictionary(pair => pair.Key, pair => Arrived(pair.Value.Wanted, tables[pair.Key]));
        if (await plan.NoteAsync(arrived, cancel).ConfigureAwait(false) is { } obstacle)
        {
            NoteObstacle(NoTable, Catalog, obstacle);
        }
        else
        {
            refused.TryRemove((NoTable, Catalog), out _);
        }
    }

    /// <summary>Ranges that are where they are wanted, of all tables.</summary>
    private IReadOnlyList<BucketRange> Arrived(IReadOnlyList<BucketRange> wanted, IEnumerable<SpreadTable> tables)
    {
        var isMissing = new bool[wanted[^1].Last + 1];
        foreach (SpreadTable table in tables)
        {
            foreach ((BucketRange range, _) in Misplaced(wanted, rows.RangesOf(table)))
            {
                isMissing.AsSpan(range.First, range.Count).Fill(true);
            }
        }

        var arrived = new List<BucketRange>();
        foreach (BucketRange range in wanted)
        {
            for (int first = range.First, last; first <= range.Last; first = last + 1)
            {
                last = first;
                while (last < range.Last && isMissing[last + 1] == isMissing[first])
                {
                    last++;
                }

                if (!isMissing[first])
                {
                    arrived.Add(range with { First = first, Last = last });
                }
            }
        }

        return arrived;
    }

    /// <summary>Each message once in the life of a reign: the same obstacle is met every second.</summary>
    private void Tell(string message)
    {
        if (told.Count < MostTold && told.Add(message))
        {
            log.LogInformation("{Message}", message);
        }
    }

    private async Task WaitAsync(TimeSpan rest, Task changed, CancellationToken cancel)
    {
        try
        {
            await changed.WaitAsync(rest, time, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // look again
        }
    }
}
