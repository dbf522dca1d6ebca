using Xunit;
using static Picodata.ClusterUnit.Models.LeaseRule;
using static Picodata.ClusterUnit.Models.Outcomes;

namespace Picodata.ClusterUnit.Models;

public sealed class LeaseModelTests
{
    private static readonly LeaseRule[] Refinements = [.. Enum.GetValues<LeaseRule>().Where(rule => rule >= LeaseCountsFromRequest)];

    private static readonly Dictionary<string, LeaseScenario> Small = new()
    {
        ["change"] = new() { Required = ChangeSeen | ChangeWithAllHolders | ChangeWithoutSilentHolder | RenewalDuringChange },
        ["two attempts"] = new() { Ticks = 1, Attempts = 2, Required = ChangeSeen | ChangeAfterCallOff },
        ["home failover"] = new() { Ticks = 1, HomeFailovers = 1, Required = ChangeSeen | ChangeAfterFailover },
        ["holder failover"] = new() { Ticks = 1, HolderFailovers = 1, Required = ChangeSeen | ChangeAfterFailover },
        ["sharded part"] = new() { Ticks = 1, ChangeHasPart = true, Required = ChangeSeen },
        ["ddl"] = new() { Ticks = 1, IsDdl = true, Writes = true, Required = LockInherited | WriteAfterChange | WriteAfterPause },
        ["prepared"] = new() { Ticks = 1, IsDdl = true, Writes = true, Prepares = true, Required = WriteAfterChange },
        ["marks"] = new() { Attempts = 0, Marks = true, Writes = true, HomeFailovers = 1, Required = MarkWithoutHolder },
    };

    private static readonly LeaseScenario Faulty = new()
    {
        Attempts = 2,
        HomeFailovers = 1,
        HolderFailovers = 1,
        Required = ChangeSeen | ChangeWithAllHolders | ChangeAfterFailover | RenewalDuringChange,
    };

    private static readonly Dictionary<string, LeaseScenario> Large = new()
    {
        ["three attempts"] = Faulty with { Attempts = 3, HomeFailovers = 2, ChangeHasPart = true },
        ["ddl"] = Faulty with { Ticks = 3, IsDdl = true, Writes = true, Marks = true },
        ["prepared"] = Faulty with { IsDdl = true, Writes = true, Prepares = true, HomeFailovers = 2, HolderFailovers = 2 },
        ["two holders"] = Faulty with { Holders = 2, Attempts = 1 },
        ["ddl at two holders"] = Faulty with { Holders = 2, Attempts = 1, Ticks = 1, IsDdl = true, Writes = true },
    };

    public static TheoryData<string> SmallNames => [.. Small.Keys];

    public static TheoryData<string> LargeNames => [.. Large.Keys];

    public static TheoryData<LeaseRule> Rules => [.. Enum.GetValues<LeaseRule>()];

    [Theory]
    [MemberData(nameof(SmallNames))]
    public void The_rules_keep_the_invariants(string name) => LeaseModel.Explore(Small[name]).AssertHolds(Small[name].Required);

    [Theory]
    [MemberData(nameof(LargeNames))]
    [Trait("speed", "long")]
    [Trait("slice", "never")]
    public void The_rules_hold_within_larger_bounds(string name) => LeaseModel.Explore(Large[name]).AssertHolds(Large[name].Required);

    [Theory]
    [MemberData(nameof(Rules))]
    public void Dropping_a_rule_gives_a_counterexample(LeaseRule rule)
    {
        (string name, Anomaly anomaly) = CounterexampleOf(rule);
        LeaseModel.Explore(Small[name].Without(rule)).AssertFinds(anomaly);
    }

    [Fact]
    public void A_statement_that_waited_for_a_lock_must_repeat_its_checks() =>
        LeaseModel.Explore(Small["ddl"].Without(ViewRepeatsChecks)).AssertFinds(Anomaly.OldDefinition);

    [Fact]
    public void The_basic_protocol_is_not_enough()
    {
        LeaseModel.Explore(Small["home failover"].Without(Refinements)).AssertFinds(Anomaly.Stale);
        LeaseModel.Explore(Small["ddl"].Without(Refinements)).AssertFinds(Anomaly.LockIgnored);
    }

    private static (string Scenario, Anomaly Anomaly) CounterexampleOf(LeaseRule rule) => rule switch
    {
        StatementNeedsLease or LeaseNeedsCurrentCopy or GrantCarriesAnnouncements or ChangeWaitsForHolders => ("change", Anomaly.Stale),
        StatementWaitsForChange or LeaseCountsFromRequest or WaitsOutliveLease => ("change", Anomaly.Stale),
        BranchComparesPositions => ("change", Anomaly.Torn),
        GrantNamesEndedAttempts => ("change", Anomaly.Stuck),
        ConfirmationNamesAttempt or CallOffNamesAttempt or CommitNamesAttempt => ("two attempts", Anomaly.Stale),
        NewHomeCommitsLogFirst or NewHomeAssumesLeases => ("home failover", Anomaly.Stale),
        DeposedHomeIsSilent or FailoverEndsOnlyOlderWaits => ("home failover", Anomaly.Stale),
        DeposedHolderIsSilent => ("holder failover", Anomaly.Stale),
        ViewRepeatsChecks => ("sharded part", Anomaly.Torn),
        GapAbortsTransactions or LockWaitsForHolders or GrantCarriesLocks => ("ddl", Anomaly.LockIgnored),
        CheckAndWriteAreOneTurn => ("ddl", Anomaly.OldDefinition),
        LockWaitsForOwners => ("prepared", Anomaly.OldDefinition),
        CommitNeedsLease or MarkIncludesAllHolders => ("marks", Anomaly.ChangedWhileAbsent),
        _ => throw new ArgumentOutOfRangeException(nameof(rule), rule, "the rule has no counterexample"),
    };
}
