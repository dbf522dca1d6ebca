namespace Picodata.ClusterUnit.Models;

/// <summary>The bounds and rules of one search of <see cref="LeaseModel"/>. The holders are named A and B; neither is the home.</summary>
internal sealed record LeaseScenario
{
    public int Holders { get; init; } = 1;

    /// <summary>The length of a lease. A renewal can extend a lease only if this is at least 2.</summary>
    public byte Ticks { get; init; } = 2;

    /// <summary>How often the home can announce a change. Each attempt is committed or called off.</summary>
    public int Attempts { get; init; } = 1;

    public int HomeFailovers { get; init; }

    public int HolderFailovers { get; init; }

    /// <summary>The change replaces a table's definition under an exclusive lock.</summary>
    public bool IsDdl { get; init; }

    /// <summary>The change also writes sharded rows at A.</summary>
    public bool ChangeHasPart { get; init; }

    /// <summary>Transactions at A write the table. Otherwise they only read.</summary>
    public bool Writes { get; init; }

    /// <summary>Transactions at A can be prepared, and the DDL depends on the rows at A.</summary>
    public bool Prepares { get; init; }

    public bool Marks { get; init; }

    public Outcomes Required { get; init; }

    private long Dropped { get; init; }

    public bool Follows(LeaseRule rule) => (Dropped & (1L << (int)rule)) == 0;

    public LeaseScenario Without(params IEnumerable<LeaseRule> rules) =>
        this with { Dropped = rules.Aggregate(Dropped, (mask, rule) => mask | (1L << (int)rule)) };
}
