using Picodata.ClusterUnit.Scheduling;
using Picodata.Sharding;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Planted bugs of the sharding path are found by what clients see: where one is not, the checks are blind. <c>PICODATA_PLANTED</c> names some of them.</summary>
[Collection(nameof(PlantsBugs))]
public sealed class SpreadPlantedBugTests
{
    /// <summary>Bugs that need an order of events which seeds do not bring, or do harm that no history shows. Each has a test that must fail with it.</summary>
    private static readonly Dictionary<string, Func<Task>> Scenes = new()
    {
        [nameof(PlantedBugs.ForgetsInheritedLeases)] = new LeaseTests().A_new_primary_of_the_home_waits_for_the_leases_of_the_old_one,
        [nameof(PlantedBugs.IgnoresGapOfLease)] = new LeaseTests().A_statement_does_not_commit_after_a_gap_in_the_lease,
        [nameof(PlantedBugs.IgnoresEndedClaims)] =
            new LeaseTests().A_statement_does_not_commit_when_a_table_lock_has_come_and_gone_before_its_own,
        [nameof(PlantedBugs.BlockOutlivesLease)] = new DirectBlockTests().A_block_whose_lease_has_run_out_is_neither_committed_nor_adopted,
        [nameof(PlantedBugs.ConfirmsWithoutLock)] = new DirectBlockTests().Who_wants_the_table_waits_for_an_open_block_and_no_new_one_begins,
        [nameof(PlantedBugs.AcceptsOldDefinitions)] = new LeaseTests().No_statement_begins_before_the_owner_has_what_was_announced,
        [nameof(PlantedBugs.WritesMovingTable)] = new LeaseTests().A_source_writes_all_buckets_but_those_whose_keys_the_mover_keeps,
        [nameof(PlantedBugs.MovesUnannounced)] = new LeaseTests().The_source_of_a_move_does_not_read_by_its_old_map,
        [nameof(PlantedBugs.GivesUnsyncedValues)] = new SharedSequenceTests().No_value_comes_again_after_the_home_has_lost_its_power,
        [nameof(PlantedBugs.KeepsOldRange)] = new SharedSequenceTests().A_range_outlasts_a_change_but_not_a_setval,
        [nameof(PlantedBugs.WritesOtherBucket)] = new LeaseTests().A_row_of_another_bucket_is_never_committed,
        [nameof(PlantedBugs.ReadsAnnouncedRows)] = new GlobalCopyTests().A_copy_is_not_read_until_the_announced_rows_have_arrived,
        [nameof(PlantedBugs.MissesLateAnnouncement)] =
            new GlobalCopyTests().A_statement_fails_when_rows_are_announced_before_its_view_opens,
        [nameof(PlantedBugs.FreesKeptLocks)] = new LeaseTests().Not_on_a_row_whose_lock_is_kept_behind_a_rollback_to_a_savepoint,
        [nameof(PlantedBugs.CommitsWithLostLocks)] = new LeaseTests().A_transaction_whose_kept_lock_is_lost_does_not_commit,
        [nameof(PlantedBugs.AdoptsWithoutLocks)] = new DirectBlockTests().The_home_has_the_table_locks_of_a_block_that_it_has_adopted,
        [nameof(PlantedBugs.KeepsDecisionInMemory)] = () => new WideBlockTests().A_decided_block_is_whole_whoever_loses_its_power_before_the_part_has_heard_of_it("east"),
        [nameof(PlantedBugs.PromisesUnsynced)] = new WideBlockTests().A_part_that_has_promised_keeps_that_when_its_power_goes,
        [nameof(PlantedBugs.DecidesRefused)] = new WideBlockTests().A_block_is_not_decided_behind_a_view_that_its_lease_has_not_kept_away,
        [nameof(PlantedBugs.LeavesLapsedPartOpen)] = new WideBlockTests().A_block_is_not_decided_behind_a_view_that_its_lease_has_not_kept_away,
        [nameof(PlantedBugs.IgnoresUnheardDecider)] = new WideBlockTests().A_cut_without_the_decider_does_not_serve_the_buckets_of_its_block,
        [nameof(PlantedBugs.OpensHomeFirst)] = new CutInstantTests().A_cut_with_an_owners_commit_has_the_homes_commit_before_it,
        [nameof(PlantedBugs.ServesBeforeOrphansEnd)] = new KeptLocksTests().A_parent_stays_locked_through_a_restart_of_its_owner,
        [nameof(PlantedBugs.LeavesNoTrace)] =
            new SettlementTests().A_part_that_another_place_has_applied_is_committed_and_cannot_be_rolled_back,
        [nameof(PlantedBugs.ForgetsUnansweredStatement)] =
            new DirectBlockTests().A_block_is_adopted_without_the_statement_that_its_client_has_not_heard_of,
        [nameof(PlantedBugs.TellsUnsyncedDecision)] =
            new WideBlockTests().A_block_whose_decider_is_lost_before_it_has_decided_is_rolled_back_and_frees_its_row,
        [nameof(PlantedBugs.PreparesLocksInMemory)] = new KeptLocksTests().A_parent_stays_locked_through_a_restart_of_its_owner,
        [nameof(PlantedBugs.RepeatsFailedBatch)] = new FailedBatchTests().A_failed_batch_does_not_meet_its_own_rows,
        [nameof(PlantedBugs.MissesMoveElsewhere)] = new OwnerCoordinatorTests().A_coordinator_does_not_read_by_its_old_map,
        [nameof(PlantedBugs.SealsFailedTicket)] = new OwnerCoordinatorTests().A_coordinator_does_not_read_by_its_old_map,
        [nameof(PlantedBugs.KeepsSeal)] = new SealedQueryTests().The_next_statement_of_its_round_notices_the_change,
        [nameof(PlantedBugs.DecidesWithoutBuckets)] = new OwnerCoordinatorTests().An_owner_without_buckets_decides_nothing,
        [nameof(PlantedBugs.ReadsOwnRowsPastParts)] =
            new OwnerCoordinatorTests().A_coordinator_does_not_miss_a_decided_part_of_its_own_rows,
        [nameof(PlantedBugs.LocksOwnRowsPastParts)] =
            () => new OwnerCoordinatorTests().A_statement_without_a_view_waits_for_a_decided_part_of_its_own_rows(locks: true),
        [nameof(PlantedBugs.ForgetsLocksOfPart)] = new OwnerCoordinatorTests().A_parent_stays_locked_through_a_restart_of_its_owner,
        [nameof(PlantedBugs.PartsParentAndChild)] = new OwnerCoordinatorTests().A_block_keeps_no_child_away_from_the_lock_of_its_global_parent,
        [nameof(PlantedBugs.LendsVoidCut)] = new OwnerCoordinatorTests().A_cut_whose_hold_has_run_out_is_not_lent,
        [nameof(PlantedBugs.LeavesStatementKept)] =
            new OwnerCoordinatorTests().A_statement_that_its_coordinator_cannot_keep_is_taken_back_where_it_was_kept,
        [nameof(PlantedBugs.ReadsSnapshotByNewMap)] = new BlockSnapshotTests().A_bucket_that_has_moved_is_read_where_the_snapshot_has_it,
        [nameof(PlantedBugs.TrustsCopyInSnapshot)] = new BlockSnapshotTests().A_copy_that_was_behind_at_the_cut_is_not_read_in_it,
        [nameof(PlantedBugs.IgnoresMissedRollback)] = new DirectBlockTests().A_part_that_has_missed_a_rollback_is_not_committed,
        [nameof(PlantedBugs.HidesWaiters)] = new DirectBlockTests().A_circle_that_began_at_the_owner_is_found_at_home,
        [nameof(PlantedBugs.HidesDirectWaits)] = new DirectWaitTests().The_younger_of_two_blocks_that_wait_at_different_owners_fails,
        [nameof(PlantedBugs.WaitsBeforeClaim)] = new DirectWaitTests().A_waiter_that_is_in_the_way_of_a_claim_is_left_to_the_home,
        [nameof(PlantedBugs.MissesSessionAtHome)] = new DirectWaitTests().A_block_fails_in_a_cycle_in_which_it_waits_for_a_row_of_the_home,
        [nameof(PlantedBugs.HomeReadsPastMove)] =
            new HomePartTests().A_statement_at_the_home_does_not_read_by_the_old_map_while_a_move_ends,
        [nameof(PlantedBugs.TrustsOldWaits)] =
            () => Task.Run(() => new DirectWaitTests().Only_waits_that_have_stood_together_are_a_deadlock(251, isDeadlock: false)),
    };

    /// <summary><see cref="KeptLocksTests"/> plants its bug itself.</summary>
    public static TheoryData<string> Bugs => [.. Chosen.Except([.. Scenes.Keys, nameof(PlantedBugs.FreesLocksEarly)])];

    public static TheoryData<string> BugsOfScenes => [.. Chosen.Intersect(Scenes.Keys)];

    private static IEnumerable<string> Chosen =>
        typeof(PlantedBugs).GetProperties().Select(bug => bug.Name).Where(name => Environment.GetEnvironmentVariable("PICODATA_PLANTED") is not { } only || only.Split(',').Contains(name));

    [Theory(SkipTestWithoutData = true)]
    [MemberData(nameof(BugsOfScenes))]
    [Trait("speed", "long")]
    public async Task Others_fail_their_tests(string name)
    {
        await Scenes[name]();
        typeof(PlantedBugs).GetProperty(name)!.SetValue(null, true);
        try
        {
            Console.WriteLine($"{name}: {(await Assert.ThrowsAnyAsync<Exception>(Scenes[name])).Message.ReplaceLineEndings(" ")}");
        }
        finally
        {
            typeof(PlantedBugs).GetProperty(name)!.SetValue(null, false);
        }
    }

    [Theory(SkipTestWithoutData = true)]
    [MemberData(nameof(Bugs))]
    [Trait("speed", "long")]
    public async Task Planted_bugs_are_found(string name)
    {
        var options = new ChaosOptions(Rounds: 2, PlantedBug: name, StaysOld: name == nameof(PlantedBugs.SkipsGate));
        SimulatedRun<ChaosCounts> last = (await Seeds.Chosen(2000).RunAsync(SpreadChaos.RunAsync, options))[^1];
        Assert.True(last.Failure is not null, $"{name} was not found up to seed {last.Seed}");
        Console.WriteLine($"{name}, seed {last.Seed}: {last.Failure.Split('\n')[0]}");

        // the seed must not fail for another reason
        await new Seeds(last.Seed, 1).PassAsync(SpreadChaos.RunAsync, options with { PlantedBug = null });
    }
}
