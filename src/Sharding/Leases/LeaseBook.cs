using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The home's record of who has a lease, and of the claims that stand, for one reign (docs/internals/leases.md). Thread-safe.
///
/// 1. A claim is confirmed when each replicaset that had a lease at its opening has confirmed it or lost that lease.
/// 2. A later lease comes with all standing claims, so a confirmed claim stays confirmed.
/// </summary>
/// <param name="life">How long a lease counts after its renewal.</param>
/// <param name="firstNumber">A random number. Claims and versions count from it.</param>
internal sealed class LeaseBook(TimeProvider time, TimeSpan life, long firstNumber)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, Holder> holders = [];
    private readonly List<OpenClaim> claims = [];
    private long lastClaim = firstNumber, version = firstNumber, period = firstNumber;

    /// <summary>Null until the home runs direct statements itself.</summary>
    private (string Replicaset, OwnLease Lease)? own;

    private bool isOwnOver, keepsClaims;

    public bool HasClaims
    {
        get
        {
            lock (gate)
            {
                return claims.Count > 0;
            }
        }
    }

    /// <summary>Keeps the home's own lease current from now on. A second call does nothing.</summary>
    public void KeepCurrent(string home, OwnLease lease)
    {
        lock (gate)
        {
            if (own is null && !isOwnOver)
            {
                own = (home, lease);
                TellOwn();
            }
        }
    }

    /// <summary>Ends the home's own lease for good.</summary>
    public void DropOwn()
    {
        lock (gate)
        {
            own?.Lease.Drop();
            (own, isOwnOver) = (null, true);
        }
    }

    /// <summary>Counts a replicaset as having a full lease from now on.</summary>
    public void Renew(string replicaset)
    {
        lock (gate)
        {
            Holder holder = HolderOf(replicaset);
            holder.RenewedAt = time.GetTimestamp();
            holder.Expiry ??= time.CreateTimer(_ => EndIfOver(holder), null, life, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Begins a stream, which replaces the replicaset's earlier one. Returns null for a primary that has a successor.</summary>
    public Visit? Join(string replicaset, long term)
    {
        lock (gate)
        {
            Holder holder = HolderOf(replicaset);
            if (term < holder.Visit?.Term)
            {
                return null;
            }

            holder.Visit?.Wake();
            return holder.Visit = new Visit(replicaset, term);
        }
    }

    /// <summary>Ends a stream. The lease stays.</summary>
    public void Leave(Visit visit)
    {
        lock (gate)
        {
            holders[visit.Replicaset].Visit = IsPresent(visit) ? null : holders[visit.Replicaset].Visit;
        }
    }

    /// <summary>Completes when a stream has something to do. Throws <see cref="TimeoutException"/> after the life of a lease.</summary>
    public Task WaitAsync(Visit visit, Task frame, CancellationToken cancel) =>
        Task.WhenAny(frame, visit.Changed).WaitAsync(life, time, cancel);

    /// <summary>Returns null when the stream was replaced. <see cref="Visit.Changed"/> then waits for the next change.</summary>
    public LeaseState? StateFor(Visit visit, long? granted)
    {
        lock (gate)
        {
            visit.Reset();
            return IsPresent(visit) ? StateOf(visit.Replicaset, granted) : null;
        }
    }

    /// <summary>A holder confirms the claims up to one, except those that wait.</summary>
    public void Confirm(Visit visit, long last, IReadOnlySet<long> waiting)
    {
        lock (gate)
        {
            Excuse(visit.Replicaset, claim => IsPresent(visit) && claim.Id <= last && !waiting.Contains(claim.Id));
        }
    }

    public void Return(Visit visit)
    {
        lock (gate)
        {
            if (IsPresent(visit))
            {
                End(holders[visit.Replicaset]);
            }
        }
    }

    /// <param name="concerns">Tells the replicasets that get the claim; null for all.</param>
    /// <param name="endsPeriod">False when its end changes nothing for statements on other tables.</param>
    public OpenClaim Open(ClaimKind kind, uint spaceId, Predicate<string>? concerns = null, bool endsPeriod = true) =>
        Open(new Claim(0, kind, spaceId), concerns ?? (_ => true), endsPeriod);

    /// <param name="claim">It gets its id here.</param>
    public OpenClaim Open(Claim claim, Predicate<string> concerns, bool endsPeriod)
    {
        lock (gate)
        {
            var open = new OpenClaim(this, claim with { Id = ++lastClaim }, concerns) { EndsPeriod = endsPeriod };
            claims.Add(open);
            TellOwn();
            open.Missing.AddRange(Wake(open).Where(holder => holder.Expiry is not null).Select(holder => holder.Replicaset));
            open.Excuse(null);
            return open;
        }
    }

    /// <summary>The holders that have not confirmed a claim yet.</summary>
    public string[] MissingOf(OpenClaim open)
    {
        lock (gate)
        {
            return [.. open.Missing];
        }
    }

    /// <summary>No claim ends for the rest of the reign.</summary>
    public void KeepClaims()
    {
        lock (gate)
        {
            keepsClaims = true;
        }
    }

    /// <summary>Stops the timers. The next reign assumes that everyone has a lease.</summary>
    public void Close()
    {
        lock (gate)
        {
            holders.Values.ToList().ForEach(holder => holder.Expiry?.Dispose());
        }
    }

    private LeaseState StateOf(string replicaset, long? granted) =>
        new(granted, version, period, lastClaim, [.. claims.Where(open => open.Concerns(replicaset)).Select(open => open.Claim)]);

    private void TellOwn() => own?.Lease.Follow(StateOf(own.Value.Replicaset, null));

    private bool IsPresent(Visit visit) => holders[visit.Replicaset].Visit == visit;

    private Holder HolderOf(string replicaset) => holders.GetValueOrDefault(replicaset) ?? (holders[replicaset] = new Holder(replicaset));

    private List<Holder> Wake(OpenClaim open)
    {
        List<Holder> concerned = [.. holders.Values.Where(holder => open.Concerns(holder.Replicaset))];
        concerned.ForEach(holder => holder.Visit?.Wake());
        return concerned;
    }

    private void Excuse(string replicaset, Predicate<Claim> isMeant)
    {
        foreach (OpenClaim open in claims.Where(open => isMeant(open.Claim)))
        {
            open.Excuse(replicaset);
        }
    }

    private void EndIfOver(Holder holder)
    {
        lock (gate)
        {
            if (life - time.GetElapsedTime(holder.RenewedAt) is { Ticks: > 0 } left)
            {
                holder.Expiry?.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
            }
            else
            {
                End(holder);
            }
        }
    }

    private void End(Holder holder)
    {
        holder.Expiry?.Dispose();
        holder.Expiry = null;
        Excuse(holder.Replicaset, _ => true);
    }

    private void Remove(OpenClaim open)
    {
        lock (gate)
        {
            if (!keepsClaims && claims.Remove(open))
            {
                (version, period) = (version + 1, open.EndsPeriod ? period + 1 : period);
                TellOwn();
                open.Missing.Clear();
                open.Excuse(null);
                Wake(open);
            }
        }
    }

    /// <summary>A claim that stands until it is disposed of.</summary>
    public sealed class OpenClaim(LeaseBook book, Claim claim, Predicate<string> concerns) : ITableClaim
    {
        private readonly TaskCompletionSource confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Claim Claim => claim;

        public Predicate<string> Concerns => concerns;

        public Task Confirmed => confirmed.Task;

        internal bool EndsPeriod { get; init; }

        internal List<string> Missing { get; } = [];

        public void Dispose() => book.Remove(this);

        internal void Excuse(string? replicaset)
        {
            Missing.RemoveAll(name => name == replicaset);
            if (Missing.Count == 0)
            {
                confirmed.TrySetResult();
            }
        }
    }

    /// <summary>One stream of a holder's primary.</summary>
    public sealed class Visit(string replicaset, long term)
    {
        private volatile TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Replicaset => replicaset;

        public long Term => term;

        /// <summary>Completes when the last state is outdated.</summary>
        public Task Changed => changed.Task;

        internal void Wake() => changed.TrySetResult();

        internal void Reset() => changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Holder(string replicaset)
    {
        public string Replicaset => replicaset;

        /// <summary>A timestamp.</summary>
        public long RenewedAt { get; set; }

        /// <summary>Null while it has no lease.</summary>
        public ITimer? Expiry { get; set; }

        public Visit? Visit { get; set; }
    }
}
