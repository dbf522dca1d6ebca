using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// A replica's rows of spread tables, for direct reads that may be stale (docs/internals/replica-reads.md). It needs no lease. Thread-safe.
/// </summary>
/// <param name="replicaset">This one, as maps name it.</param>
/// <param name="waitCurrent">Completes when the replica has all that the home had committed before the call.</param>
public sealed class ReplicaRows(Database database, string replicaset, Func<CancellationToken, ValueTask> waitCurrent, TimeProvider time)
    : IDirectRows, IAsyncDisposable
{
    private readonly ReignWork work = new();
    private volatile SettledMaps settled = SettledMaps.None;
    private int isSearching;

    /// <summary>Between looks at prepared parts, and at least between two searches for settled maps.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(50);

    public string Replicaset => replicaset;

    public bool IsHome => false;

    public IDirectTicket Begin() => new Ticket(this, settled);

    public ValueTask<(SequenceRange Value, long Version)?> DrawAsync(uint sequenceId, int most) => default;

    public IDirectBlock? Enter(Guid id, int statements, CancellationToken lost, bool keepsView) => null;

    public ValueTask DisposeAsync() => new(work.EndAsync());

    /// <summary>Replaces the maps that statements go by, unless rows move meanwhile.</summary>
    internal async Task SettleAsync() => settled =
        await SettledMaps.FindAsync(database, () => waitCurrent(work.Life), () => time.WaitAsync(Pause, work.Life)).ConfigureAwait(false)
        ?? settled;

    /// <summary>When the answer is false, newer maps are looked for in the background. The statement goes to the primary.</summary>
    private bool Check(SettledMaps maps, IReadOnlyList<uint> spaces)
    {
        bool holds = maps.StillHold(database, spaces);
        if (!holds && Interlocked.Exchange(ref isSearching, 1) == 0)
        {
            _ = work.Begin(SearchAsync);
        }

        return holds;
    }

    private async Task SearchAsync()
    {
        try
        {
            await SettleAsync().ConfigureAwait(false);
        }
        catch (DbException)
        {
            // The primary or the home is away. The next statement that is refused tries again.
        }
        finally
        {
            await time.WaitAsync(Pause, work.Life).ConfigureAwait(false);
            Volatile.Write(ref isSearching, 0);
        }
    }

    /// <summary>Admits reads alone. Used by one thread at a time.</summary>
    private sealed class Ticket(ReplicaRows rows, SettledMaps maps) : IDirectTicket
    {
        private readonly List<uint> admitted = [];
        private bool isSealed;

        public IDirectRows Rows => rows;

        /// <summary>It matters only for values of sequences, which a replica never draws.</summary>
        public long? Version => 0;

        public bool Holds => isSealed || rows.Check(maps, admitted);

        /// <summary>A replica that has lost its primary may never hear of an acknowledgement.</summary>
        public TimeSpan? Patience => TimeSpan.FromMilliseconds(100);

        public bool Has(SpreadTable table, bool writes) =>
            !writes && Note(table, maps.MapOf(table.SpaceId)?.BucketCount == table.BucketCount);

        public bool HasCopy(uint spaceId, bool locksKeys) => !locksKeys;

        public bool Seal() => isSealed = Holds;

        public void Unseal() => isSealed = false;

        public Task? WaitForChanges(uint[] spaces) => null;

        public Task? WaitForPrepared(uint[] spaces, int bucket) => null;

        public bool Admits(SpreadTable table, int bucket)
        {
            if (!Has(table, writes: false) || !Note(table, maps.MapOf(table.SpaceId)!.IsAt(rows.Replicaset, bucket)))
            {
                return false;
            }

            if (!admitted.Contains(table.SpaceId))
            {
                admitted.Add(table.SpaceId);
            }

            return true;
        }

        public ValueTask<long?> CommitAsync(Transaction transaction) =>
            new(!transaction.HasWrites && Holds ? transaction.Commit() : null);

        /// <summary>Rows that are not here by these maps may have arrived since.</summary>
        private bool Note(SpreadTable table, bool isHere)
        {
            if (!isHere)
            {
                rows.Check(maps, [table.SpaceId]);
            }

            return isHere;
        }
    }
}
