namespace Picodata.Sql.Plans;

/// <summary>What a node did in one execution.</summary>
public sealed class NodeStatistics
{
    /// <summary>How many times it was started.</summary>
    public long Loops { get; internal set; }

    /// <summary>Rows that it gave, over all loops.</summary>
    public long Rows { get; internal set; }

    /// <summary>Time spent in it and below it, in ticks of the statistics' clock.</summary>
    public long Ticks { get; internal set; }

    /// <summary>Rows that its filter or join condition dropped.</summary>
    public long Removed { get; internal set; }

    /// <summary>Of a scan with a lookup: the loops in which it read only the lookup's candidates.</summary>
    public long Lookups { get; internal set; }

    /// <summary>Of an exchange: bytes of the rows that the places have sent, also to themselves. Else 0.</summary>
    public long Bytes { get; internal set; }

    /// <summary>Where batches become rows: how many threads have read them. Else 0.</summary>
    public int Threads { get; internal set; }

    /// <summary>For the threads that read batches.</summary>
    internal void Add(long rows = 0, long ticks = 0, long removed = 0)
    {
        lock (this)
        {
            (Rows, Ticks, Removed) = (Rows + rows, Ticks + ticks, Removed + removed);
        }
    }
}

/// <summary>Statistics of all nodes of a plan, for EXPLAIN ANALYZE.</summary>
public sealed class PlanStatistics
{
    private readonly Dictionary<PlanNode, NodeStatistics> nodes = new(ReferenceEqualityComparer.Instance);

    /// <param name="time">Clock.</param>
    public PlanStatistics(TimeProvider time) => Time = time;

    internal TimeProvider Time { get; }

    /// <summary>False with TIMING OFF, whose output is the same for every run.</summary>
    public bool ShowsTimes { get; init; } = true;

    /// <summary>The size of the execution's temporary file.</summary>
    public long SpilledBytes { get; internal set; }

    /// <summary>What the node did; all zero when it never ran.</summary>
    public NodeStatistics Of(PlanNode node)
    {
        if (!nodes.TryGetValue(node, out NodeStatistics? statistics))
        {
            nodes.Add(node, statistics = new NodeStatistics());
        }

        return statistics;
    }

    /// <summary>Milliseconds spent in a node and below it.</summary>
    public double Milliseconds(NodeStatistics statistics) => Time.GetElapsedTime(0, statistics.Ticks).TotalMilliseconds;
}
