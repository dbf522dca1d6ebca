using Xunit;
using static Picodata.ClusterUnit.Models.CutRule;
using static Picodata.ClusterUnit.Models.CutScenario;
using static Picodata.ClusterUnit.Models.Outcomes;

namespace Picodata.ClusterUnit.Models;

public sealed class CutModelTests
{
    private static readonly CutRule[] Refinements = [.. Enum.GetValues<CutRule>().Where(rule => rule >= OpenNeedsItsHold)];

    private static readonly Dictionary<string, CutScenario> Small = new()
    {
        ["single"] = new(2, "A B") { Required = ViewShowsAll | ViewBetweenCommits | ReadDuringHold },
        ["wide"] = new(2, "BA A") { Required = ViewShowsAll | OpenAppliesPart | BucketClosed },
        ["failover"] = new(2, "BA") { SlowLogs = At("AB"), Failing = At("AB"), Required = ViewAfterFailover | PartRolledBack },
        ["three places"] = new(3, "CAB") { Failing = At("C"), Required = ViewShowsAll | BucketClosed },
        ["marks"] = new(2, "BA") { Marks = true, SlowLogs = At("A"), Required = RestoreAppliesPart },
        ["absent"] = new(2, "BA") { Marks = true, Expiring = At("B"), Failing = At("A"), Faults = 3, Required = MarkCompletedOnReturn },
        ["global"] = new(2, "*") { Marks = true, Expiring = At("B"), Required = ViewShowsAll | MarkCompletedOnReturn },
        ["two cuts"] = new(2, "AB") { Cuts = 2, Failing = At("A"), Required = SecondCutShowsMore | ViewAfterFailover },

        // Only marks need these two rules.
        ["views only"] = new CutScenario(2, "BA") { SlowLogs = At("B"), Failing = At("B"), Required = ViewAfterFailover }
            .Without(AnswerWaitsForWholeLog, HoldStopsPrepares),
    };

    private static readonly Dictionary<string, CutScenario> Large = new()
    {
        ["three deciders"] = Faulty(3, "AB BC CA") with { SlowLogs = default },
        ["three parts"] = Faulty(3, "CAB B") with { Faults = 2 },
        ["global and wide"] = Faulty(3, "* BC"),
        ["causal chain"] = Faulty(2, "BA A B") with { Faults = 2 },
        ["two cuts"] = Faulty(2, "BA B") with { Cuts = 2 },
        ["two cuts of three places"] = Faulty(3, "BC") with { Cuts = 2, SlowLogs = default },
        ["views only"] = (Faulty(3, "CAB B") with { Marks = false, SlowLogs = At("C"), Required = ViewAfterFailover | BucketClosed })
            .Without(Refinements.Where(rule => rule >= HoldStopsPrepares)),
    };

    public static TheoryData<string> SmallNames => [.. Small.Keys];

    public static TheoryData<string> LargeNames => [.. Large.Keys];

    public static TheoryData<CutRule> Rules => [.. Enum.GetValues<CutRule>()];

    [Theory]
    [MemberData(nameof(SmallNames))]
    public void The_rules_keep_the_invariants(string name) => CutModel.Explore(Small[name]).AssertHolds(Small[name].Required);

    [Theory]
    [MemberData(nameof(LargeNames))]
    [Trait("speed", "long")]
    [Trait("slice", "never")]
    public void The_rules_hold_within_larger_bounds(string name) => CutModel.Explore(Large[name]).AssertHolds(Large[name].Required);

    [Theory]
    [MemberData(nameof(Rules))]
    public void Dropping_a_rule_gives_a_counterexample(CutRule rule)
    {
        (string name, Anomaly anomaly) = CounterexampleOf(rule);
        CutModel.Explore(Small[name].Without(rule)).AssertFinds(anomaly);
    }

    [Fact]
    public void The_basic_protocol_is_not_enough()
    {
        CutModel.Explore(Small["single"].Without(Refinements)).AssertFinds(Anomaly.OutOfOrder);
        CutModel.Explore(Small["marks"].Without(Refinements)).AssertFinds(Anomaly.Torn);
    }

    private static CutScenario Faulty(int places, string transactions) => new(places, transactions)
    {
        Marks = true,
        JoinsUntilOpen = true,
        SlowLogs = Bits.Below(places),
        Failing = Bits.Below(places),
        Expiring = Bits.Below(places) - Home,
        Required = ViewShowsAll | ViewAfterFailover | OpenAppliesPart | BucketClosed | RestoreAppliesPart | MarkCompletedOnReturn,
    };

    private static (string Scenario, Anomaly Anomaly) CounterexampleOf(CutRule rule) => rule switch
    {
        VoteAfterAcknowledgement or ForgetAfterAcknowledgement or DeposedPrimaryIsSilent => ("failover", Anomaly.Stale),
        TellAfterAcknowledgement or ReadWaitsForAcknowledgement => ("failover", Anomaly.Undone),
        PartNeverGuesses or ReadWaitsForParts or SilentDeciderClosesBuckets or OpenAppliesParts => ("wide", Anomaly.Stale),
        SlowCutIsDropped or NoNewLeaseDuringCut => ("three places", Anomaly.Torn),
        ReadChecksAsItOpens => ("wide", Anomaly.OutOfOrder),
        HoldStopsParts or HoldStopsDecisions => ("wide", Anomaly.Torn),
        HoldStopsCommits or OpenNeedsItsHold or HoldIsTakenOnce => ("single", Anomaly.OutOfOrder),
        HoldExpires => ("single", Anomaly.Stuck),
        LateRequestTakesNextCut => ("single", Anomaly.Stale),
        AnswerWaitsForDecisions => ("views only", Anomaly.Undone),
        HoldStopsGlobalRows or RestoreAddsMissingGlobalRows or RestoreSkipsLaterGlobalRows => ("global", Anomaly.Torn),
        OpenAppliesGlobalRows => ("global", Anomaly.Stale),
        NewerHoldEndsOlder or CutNumberHasTerm => ("two cuts", Anomaly.Torn),
        RestoreAppliesDecidedParts or HoldStopsPrepares or AnswerWaitsForWholeLog => ("marks", Anomaly.Torn),
        MarkIncludesAllHolders or WritesNeedLease or ForgettingNeedsLease or ReturnIsLoggedBeforeLease => ("absent", Anomaly.Torn),
        ArchiveEndIsNoPosition or ReturnPositionIsFresh => ("absent", Anomaly.Stale),
        _ => throw new ArgumentOutOfRangeException(nameof(rule), rule, "the rule has no counterexample"),
    };
}
