using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// What a primary's planner knows of the rows elsewhere (docs/internals/fragments.md). Buckets share rows out by a hash, so the primary's
/// own rows stand for all. If it has too few, the other owners are asked in the background, when a plan needs the table and the last
/// answer is old. Thread-safe.
/// </summary>
/// <param name="here">The primary's replicaset, as maps name it.</param>
/// <param name="mapOf">Gives a recent map of a table; null when the table is not spread.</param>
/// <param name="ownerOf">Gives null while a member of the cluster does not know the question.</param>
internal sealed class OwnerSamples(
    Database database, TimeProvider time, string here, Func<uint, ShardMap?> mapOf, Func<string, Owner?> ownerOf, CancellationToken life)
    : ISpreadSizes
{
    /// <summary>Supposed until an owner has answered.</summary>
    public const long UnknownRows = 100_000;

    private const int SampleRows = 2000, LeastChanges = 20;

    /// <summary>In a larger cluster, the owners with the most buckets stand for all.</summary>
    private const int MostAsked = 8;

    private static readonly TimeSpan OldAfter = TimeSpan.FromSeconds(5), ForgottenAfter = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<uint, Known> tables = new();
    private long questions;

    /// <summary>A walk over all tables follows a sixteenth as many questions, so its cost for each question is constant.</summary>
    private int questionsUntilSweep;
    private long bytes;

    /// <summary>Once the samples take so much memory, further tables are planned without one.</summary>
    public long MostBytes { get; init; } = 32L << 20;

    public long Bytes => Volatile.Read(ref bytes);

    public long EstimateRows(uint spaceId)
    {
        if (mapOf(spaceId) is not { } map)
        {
            return 0;
        }

        long own = database.Statistics(spaceId).Rows;
        long? scaled = map.RowsBeside(here, own);
        if (HasOwnSample(map, own))
        {
            Forget(spaceId);
            return scaled ?? 0;
        }

        Known known = tables.GetOrAdd(spaceId, static _ => new Known());
        long askedAt = Volatile.Read(ref known.AskedAt);
        if ((askedAt == 0 || time.GetElapsedTime(askedAt) > OldAfter)
            && Interlocked.CompareExchange(ref known.AskedAt, time.GetTimestamp(), askedAt) == askedAt)
        {
            _ = AskAsync(spaceId, isForced: false, life);
        }

        return Volatile.Read(ref known.Rows) is >= 0 and var counted ? counted : scaled ?? UnknownRows;
    }

    public bool IsCounted(uint spaceId) => mapOf(spaceId) is not { } map || map.RowsBeside(here, 0) is not null
        || (tables.TryGetValue(spaceId, out Known? known) && Volatile.Read(ref known.Rows) >= 0);

    public IReadOnlyList<byte[]>? SampleOf(uint spaceId) =>
        tables.TryGetValue(spaceId, out Known? known) && known.Sample is { } sample
        && ReferenceEquals(sample.Definition, database.Schema.Space(spaceId))
            ? sample.Taken.Tuples
            : null;

    /// <summary>Counts the rows elsewhere, and takes a new sample when a fifth of them was written since the last. Never fails.</summary>
    public async Task AskAsync(uint spaceId, bool isForced, CancellationToken cancel)
    {
        if (mapOf(spaceId) is not { } map || HasOwnSample(map, database.Statistics(spaceId).Rows))
        {
            return;
        }

        long question = Interlocked.Increment(ref questions);
        await PoolThread.Anew;
        SweepIfDue();
        SpaceDef? definition = database.Schema.Space(spaceId);
        Answer?[] answers = await Task.WhenAll(map.Owners.Where(owner => owner != here).OrderByDescending(map.CountOf).Take(MostAsked)
            .Select(owner => TryAskAsync(owner, spaceId, sampled: 0, cancel))).ConfigureAwait(false);
        Answer[] counts = [.. answers.OfType<Answer>()];
        if (counts.MaxBy(count => count.Rows) is not { } most)
        {
            return; // Plans go by what was known before.
        }

        Known known = tables.GetOrAdd(spaceId, static _ => new Known());
        Interlocked.CompareExchange(ref known.AskedAt, time.GetTimestamp(), 0);
        long buckets = map.BucketCount - map.CountOf(here), counted = counts.Sum(count => map.CountOf(count.Owner));
        known.Note(question, () => Volatile.Write(ref known.Rows, counts.Sum(count => count.Rows) * buckets / counted));
        bool isWanted = known.Sample is not { } last ? Bytes < MostBytes
            : isForced || !ReferenceEquals(last.Definition, definition) || last.IsOutdatedBy(most);
        if (isWanted && await TryAskAsync(most.Owner, spaceId, SampleRows, cancel).ConfigureAwait(false) is { } taken)
        {
            known.Note(question, () => Replace(known, known.Sample is null && Bytes >= MostBytes ? null : new Sample(definition, taken)));
        }
    }

    private static List<byte[]> Split(ReadOnlyMemory<byte> tuples) => RowPages.Split(tuples.Span).ConvertAll(row => tuples[row].ToArray());

    /// <summary>A table without a definition was dropped, unless its CREATE is still open. Such a table has no sample yet.</summary>
    private bool IsUnused(uint spaceId, Known known) =>
        (known.AskedAt != 0 && time.GetElapsedTime(known.AskedAt) > ForgottenAfter)
        || (known.Sample?.Definition is not null && database.Schema.Space(spaceId) is null);

    private bool HasOwnSample(ShardMap map, long rows) =>
        map.Owners.Contains(here) && (map.Owners.Count == 1 || rows >= ISpreadSizes.LeastRows);

    private void SweepIfDue()
    {
        if (Interlocked.Decrement(ref questionsUntilSweep) >= 0)
        {
            return;
        }

        Volatile.Write(ref questionsUntilSweep, tables.Count / 16);
        foreach ((uint id, _) in tables.Where(other => IsUnused(other.Key, other.Value)))
        {
            Forget(id);
        }
    }

    private void Forget(uint spaceId)
    {
        if (tables.ContainsKey(spaceId) && tables.TryRemove(spaceId, out Known? known))
        {
            known.Note(question: long.MaxValue, () => Replace(known, null));
        }
    }

    /// <summary>Call this from <see cref="Known.Note"/>.</summary>
    private void Replace(Known known, Sample? sample)
    {
        Interlocked.Add(ref bytes, (sample?.Bytes ?? 0) - (known.Sample?.Bytes ?? 0));
        known.Sample = sample;
    }

    /// <summary>Returns null when the owner is away.</summary>
    /// <param name="sampled">The number of tuples that are wanted.</param>
    private async Task<Answer?> TryAskAsync(string name, uint spaceId, int sampled, CancellationToken cancel)
    {
        Place? place = null;
        try
        {
            if (cancel.IsCancellationRequested || ownerOf(name) is not { } owner)
            {
                return null;
            }

            place = await owner.BeginAsync(IsolationLevel.ReadCommitted, cancel).ConfigureAwait(false);
            place.BeginStatement(statement: 1, keepsView: false, cancel);
            return await place.AskAsync(async branch =>
            {
                BranchSample now = await branch.SampleAsync(spaceId, sampled).ConfigureAwait(false);
                return new Answer(name, now.Rows, now.Writes, Split(now.Tuples));
            }).ConfigureAwait(false);
        }
        catch (Exception away) when (away is DbException or OperationCanceledException)
        {
            return null;
        }
        finally
        {
            _ = place?.RollbackAsync();
        }
    }

    /// <param name="Rows">At the owner, as <paramref name="Writes"/>.</param>
    private sealed record Answer(string Owner, long Rows, long Writes, List<byte[]> Tuples);

    private sealed record Sample(SpaceDef? Definition, Answer Taken)
    {
        private const int BytesOfArray = 40;

        public long Bytes { get; } = Taken.Tuples.Sum(tuple => (long)tuple.Length + BytesOfArray);

        /// <summary>Owners of about the same size may take turns in having the most rows. That alone outdates nothing.</summary>
        public bool IsOutdatedBy(Answer now) =>
            Math.Abs(now.Owner == Taken.Owner ? now.Writes - Taken.Writes : now.Rows - Taken.Rows) >= LeastChanges + (Taken.Rows / 5);
    }

    private sealed class Known
    {
        /// <summary>A timestamp; 0 before the first question.</summary>
        public long AskedAt;

        /// <summary>Those elsewhere; negative before the first answer.</summary>
        public long Rows = -1;

        public volatile Sample? Sample;

        private long newestQuestion;

        /// <summary>Stores an answer, unless it would replace that of a later question, such as the one of ANALYZE.</summary>
        public void Note(long question, Action store)
        {
            lock (this)
            {
                if (question >= newestQuestion)
                {
                    newestQuestion = question;
                    store();
                }
            }
        }
    }
}
