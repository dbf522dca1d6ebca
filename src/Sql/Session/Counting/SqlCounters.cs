using Picodata.Core;

namespace Picodata.Sql;

/// <summary>What <see cref="SqlCounters"/> counts.</summary>
public enum SqlEvent
{
    PlanFound,
    PlanMade,
    PlanAdded,
    PlanEvicted,
    FragmentFound,
    FragmentMissed,
    FragmentStale,
    FragmentAdded,
    FragmentEvicted,
    StatementOpened,
    StatementClosed,
    PortalOpened,
    PortalClosed,
    GlobalWrite,
    DirectRun,
    DirectBlock,
    WideBlock,
    BlockTakenOver,
    ReplicaRead,
}

/// <summary>Statements, as their durations are told apart.</summary>
public enum StatementSort
{
    /// <summary>Neither reads nor writes rows, or does so in a spread table.</summary>
    Other,

    /// <summary>Reads rows of this instance only.</summary>
    LocalRead,

    /// <summary>Writes rows of this instance only.</summary>
    LocalWrite,
}

/// <summary>
/// Counts of SQL for monitoring. They outlive engines. Sessions count in different stripes, so that cores seldom write to one cache line; who reads adds the stripes up. Thread-safe.
/// </summary>
public sealed class SqlCounters
{
    private readonly SqlStripe?[] stripes = new SqlStripe?[16];
    private readonly long[] atHome = new long[Enum.GetValues<HomeReason>().Length];

    public StatementTotals Statements { get; } = new();

    /// <summary>Counts what <c>pg_prepared_xacts</c> lists. Null while this instance is not the home's primary.</summary>
    public Func<int>? CountPrepared { get; internal set; }

    public long this[SqlEvent what] => stripes.Sum(stripe => stripe?[what] ?? 0);

    /// <summary>The transactions of this instance's clients that have needed the home of a sharded cluster.</summary>
    public long this[HomeReason reason] => Volatile.Read(ref atHome[(int)reason]);

    public void Count(HomeReason reason) => Interlocked.Increment(ref atHome[(int)reason]);

    /// <summary>Durations of the statements of one sort that have failed, or have not.</summary>
    public DurationHistogram Durations(StatementSort sort, bool hasFailed) =>
        DurationHistogram.Merge([new DurationHistogram(), .. stripes.OfType<SqlStripe>().Select(stripe => stripe.Durations(sort, hasFailed))]);

    /// <summary>Where the session with this process id counts. 0 is for what belongs to no session.</summary>
    internal SqlStripe For(int processId) => LazyInitializer.EnsureInitialized(ref stripes[(uint)processId % stripes.Length], static () => new SqlStripe());
}

/// <summary>The counts of some sessions. Counting neither allocates nor locks.</summary>
internal sealed class SqlStripe
{
    private readonly long[] events = new long[(int)SqlEvent.ReplicaRead + 1];
    private readonly DurationHistogram[] durations = [new(), new(), new(), new(), new(), new()];

    public long this[SqlEvent what] => Volatile.Read(ref events[(int)what]);

    public void Count(SqlEvent what, long times = 1) => Interlocked.Add(ref events[(int)what], times);

    public DurationHistogram Durations(StatementSort sort, bool hasFailed) => durations[((int)sort * 2) + (hasFailed ? 1 : 0)];
}
