using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// What the planner knows of tables that have no buckets at home. Buckets share rows out by a hash, so the owner with most of them stands for all.
/// It is asked in the background, when a plan needs a table and the last answer is old. Thread-safe.
/// </summary>
/// <param name="mayAsk">False while a member of the cluster does not know the question.</param>
internal sealed class OwnerSamples(Coordinator coordinator, Func<bool> mayAsk, CancellationToken life)
{
    /// <summary>Supposed until an owner has answered.</summary>
    public const long UnknownRows = 100_000;

    private const int SampleRows = 2000, LeastChanges = 20;

    private static readonly TimeSpan OldAfter = TimeSpan.FromSeconds(5), ForgottenAfter = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<uint, Known> tables = new();

    /// <summary>Once the samples take so much memory, further tables are planned without one.</summary>
    public long MostBytes { get; init; } = 32L << 20;

    public long Bytes => tables.Sum(table => table.Value.Sample?.Bytes ?? 0);

    /// <summary>Rows of the whole table. Never waits.</summary>
    public long EstimateRows(uint spaceId, ShardMap map)
    {
        Known known = tables.GetOrAdd(spaceId, static _ => new Known());
        long askedAt = Volatile.Read(ref known.AskedAt);
        if ((askedAt == 0 || coordinator.Time.GetElapsedTime(askedAt) > OldAfter) && Interlocked.CompareExchange(ref known.AskedAt, coordinator.Time.GetTimestamp(), askedAt) == askedAt)
        {
            _ = AskAsync(spaceId, map, isForced: false, life);
        }

        return Volatile.Read(ref known.Rows);
    }

    /// <inheritdoc cref="Sql.ISpreadSizes.SampleOf"/>
    public IReadOnlyList<byte[]>? Of(uint spaceId) =>
        tables.TryGetValue(spaceId, out Known? known) && known.Sample is { } sample && ReferenceEquals(sample.Definition, coordinator.Database.Schema.Space(spaceId)) ? sample.Tuples : null;

    /// <summary>The home has buckets of the table, or it is not spread any more.</summary>
    public void Forget(uint spaceId)
    {
        if (tables.ContainsKey(spaceId))
        {
            tables.TryRemove(spaceId, out _);
        }
    }

    /// <summary>Counts the rows, and takes a new sample when a fifth of them was written since the last. Never fails.</summary>
    public async Task AskAsync(uint spaceId, ShardMap map, bool isForced, CancellationToken cancel)
    {
        await PoolThread.Anew;
        foreach ((uint id, _) in tables.Where(other => IsUnused(other.Key, other.Value)))
        {
            Forget(id);
        }

        Place? place = null;
        try
        {
            if (!cancel.IsCancellationRequested && mayAsk())
            {
                string owner = map.Owners.MaxBy(map.CountOf)!;
                place = await coordinator.Owner(owner).BeginAsync(IsolationLevel.ReadCommitted, cancel).ConfigureAwait(false);
                place.BeginStatement(statement: 1, keepsView: false, cancel);
                await TakeAsync(place, spaceId, (double)map.BucketCount / map.CountOf(owner), isForced).ConfigureAwait(false);
            }
        }
        catch (Exception away) when (away is DbException or OperationCanceledException)
        {
            // plans go by what was known before
        }
        finally
        {
            _ = place?.RollbackAsync();
        }
    }

    private static List<byte[]> Split(ReadOnlyMemory<byte> tuples) => RowPages.Split(tuples.Span).ConvertAll(row => tuples[row].ToArray());

    /// <summary>A table without a definition was dropped, unless its CREATE is still open. Such a table has no sample yet.</summary>
    private bool IsUnused(uint spaceId, Known known) =>
        (known.AskedAt != 0 && coordinator.Time.GetElapsedTime(known.AskedAt) > ForgottenAfter)
        || (known.Sample?.Definition is not null && coordinator.Database.Schema.Space(spaceId) is null);

    /// <param name="scale">All buckets against those of the owner.</param>
    private async Task TakeAsync(Place place, uint spaceId, double scale, bool isForced)
    {
        Known known = tables.GetOrAdd(spaceId, static _ => new Known());
        Interlocked.CompareExchange(ref known.AskedAt, coordinator.Time.GetTimestamp(), 0);
        SpaceDef? definition = coordinator.Database.Schema.Space(spaceId);
        BranchSample now = await place.AskAsync(branch => branch.SampleAsync(spaceId, 0)).ConfigureAwait(false);
        Volatile.Write(ref known.Rows, (long)(now.Rows * scale));
        if (known.Sample is null && Bytes >= MostBytes)
        {
            return;
        }

        if (isForced || known.Sample is not { } last || !ReferenceEquals(last.Definition, definition) || Math.Abs(now.Writes - last.Writes) >= LeastChanges + (last.Rows / 5))
        {
            List<byte[]> tuples = await place.AskAsync(async branch => Split((await branch.SampleAsync(spaceId, SampleRows).ConfigureAwait(false)).Tuples)).ConfigureAwait(false);
            known.Sample = known.Sample is null && Bytes >= MostBytes ? null : new Sample(definition, now.Rows, now.Writes, tuples);
        }
    }

    /// <param name="Rows">At the owner, as <paramref name="Writes"/>.</param>
    private sealed record Sample(SpaceDef? Definition, long Rows, long Writes, List<byte[]> Tuples)
    {
        private const int BytesOfArray = 40;

        public long Bytes { get; } = Tuples.Sum(tuple => (long)tuple.Length + BytesOfArray);
    }

    private sealed class Known
    {
        /// <summary>A timestamp; 0 before the first question.</summary>
        public long AskedAt;

        public long Rows = UnknownRows;

        public volatile Sample? Sample;
    }
}
