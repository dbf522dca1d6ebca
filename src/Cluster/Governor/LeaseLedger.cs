namespace Picodata.Cluster;

/// <summary>What the leader answers to a primary that wants a lease.</summary>
/// <param name="Span">What it gets; zero: nothing now.</param>
/// <param name="ComeAgainIn">Above zero: others may still hold a lease for so long; asking then is asking in time.</param>
public readonly record struct LeaseAnswer(TimeSpan Span, TimeSpan ComeAgainIn);

/// <summary>
/// The leader's book of leases (invariant C4). Thread-safe; time is what is passed in (timestamps of one <see cref="TimeProvider"/>).
///
/// E1 A lease ends <see cref="ClusterTimings.LeaseDuration"/> after the beginning of a round to a majority that succeeded. Rounds of a deposed leader
///    fail, so its leases end at the latest that long after its successor's election.
/// E2 The first lease of a term is granted when nobody can hold one of a lower term any more: those of this book have run out, and, for what a
///    predecessor gave, duration and margin have passed since the own election. It is proved by a primary that has held a lease of the term already. From the
///    moment at which a term asks, lower ones get nothing. So a new primary may be chosen, and begin its term, while the old one can still answer: it answers nobody itself.
/// E3 While a replicaset is barred (a primary is being deposed) nothing is granted on it: its leases run out meanwhile.
/// E4 Nothing is granted before the governor's own row is in the catalog (<see cref="GovernorLoop"/>): proposals of a deposed governor, which
///    knows nothing of leases granted here, expect the row as it was before and fail.
/// </summary>
public sealed class LeaseLedger(ClusterTimings timings, TimeProvider time)
{
    private sealed class Account
    {
        /// <summary>The highest term that has asked.</summary>
        public long Term;

        /// <summary>Nobody holds a lease of a lower term from then on.</summary>
        public long ClearAt = long.MinValue;

        /// <summary>When the last lease of <see cref="Term"/> has run out, with margin.</summary>
        public long Until = long.MinValue;

        public bool IsBarred;
    }

    /// <summary>Spans that the book is kept by.</summary>
    public ClusterTimings Timings => timings;

    private readonly Lock gate = new();

    /// <summary>By UUID: a new replicaset may take a removed one's name, and begins with term 1.</summary>
    private readonly Dictionary<Guid, Account> accounts = [];

    private long predecessorsEnd = long.MaxValue;
    private bool isOpen;

    /// <summary>The own election, no later than which no predecessor's round can have begun; forgets what an earlier leadership granted.</summary>
    public void BeginLeadership()
    {
        lock (gate)
        {
            isOpen = false;
            accounts.Clear();
            predecessorsEnd = time.GetTimestamp() + Ticks(timings.LeaseDuration + timings.LeaseMargin);
        }
    }

    /// <summary>The governor's row is in the catalog: leases may be granted (E4).</summary>
    public void Open()
    {
        lock (gate)
        {
            isOpen = true;
        }
    }

    /// <summary>The leadership ended.</summary>
    public void Close()
    {
        lock (gate)
        {
            isOpen = false;
        }
    }

    /// <summary>
    /// A lease that begins with a successful round to a majority, or when to ask again. The caller has checked, in an image
    /// that is at least as new as the round, that the instance is the replicaset's primary.
    /// </summary>
    /// <param name="term">Of the primary's reign.</param>
    /// <param name="isProved">No predecessor's lease of a lower term can last: the primary has held one of this term, or it is the replicaset's first.</param>
    /// <param name="roundStart">Timestamp before the round began.</param>
    public LeaseAnswer Grant(Guid replicaset, long term, bool isProved, long roundStart)
    {
        lock (gate)
        {
            Account account = Of(replicaset);
            if (!isOpen || account.IsBarred || term < account.Term)
            {
                return default;
            }

            if (term > account.Term)
            {
                account.ClearAt = Math.Max(Math.Max(account.ClearAt, account.Until), isProved ? long.MinValue : predecessorsEnd);
                account.Term = term;
                account.Until = long.MinValue;
            }

            long now = time.GetTimestamp();
            if (account.ClearAt > now)
            {
                return new LeaseAnswer(TimeSpan.Zero, Span(account.ClearAt - now));
            }

            long until = roundStart + Ticks(timings.LeaseDuration);
            if (until <= now)
            {
                return default;
            }

            account.Until = Math.Max(account.Until, until + Ticks(timings.LeaseMargin));
            return new LeaseAnswer(Span(until - now), TimeSpan.Zero);
        }
    }

    /// <summary>Grants nothing on the replicaset from now on.</summary>
    public void Bar(Guid replicaset)
    {
        lock (gate)
        {
            Of(replicaset).IsBarred = true;
        }
    }

    /// <summary>Grants again.</summary>
    public void Unbar(Guid replicaset)
    {
        lock (gate)
        {
            Of(replicaset).IsBarred = false;
        }
    }

    /// <summary>The primary of this term has promised to answer nothing any more: its lease counts no longer, the next term need not wait for it.</summary>
    public void GiveUp(Guid replicaset, long term)
    {
        lock (gate)
        {
            Account account = Of(replicaset);
            if (account.Term == term)
            {
                account.Term = term + 1;
                account.Until = long.MinValue;
            }
        }
    }

    private Account Of(Guid replicaset)
    {
        if (!accounts.TryGetValue(replicaset, out Account? account))
        {
            accounts[replicaset] = account = new Account();
        }

        return account;
    }

    private long Ticks(TimeSpan span) => (long)Math.Ceiling(span.TotalSeconds * time.TimestampFrequency);

    private TimeSpan Span(long ticks) => TimeSpan.FromSeconds((double)ticks / time.TimestampFrequency);
}
