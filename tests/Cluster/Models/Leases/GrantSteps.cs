using static Picodata.ClusterUnit.Models.LeaseState;

namespace Picodata.ClusterUnit.Models;

/// <summary>Leases are requested, granted and renewed. They expire, and then marks can leave their holders out.</summary>
internal sealed class GrantSteps(LeaseScenario scenario)
{
    public void Add(in LeaseState state, Steps<LeaseState> steps)
    {
        Tick(state, steps);
        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            Ask(state, holder, steps);
            LeaveOut(state, holder, steps);
            if (state.Holders[holder].Request.Phase == RequestPhase.Sent)
            {
                Grant(state, holder, steps);
            }
            else if (state.Holders[holder].Request.Phase == RequestPhase.Granted)
            {
                Accept(state, holder, steps);
            }
        }
    }

    /// <summary>Returns true if no time remains.</summary>
    private static bool CountDown(ref byte ticks) => ticks == 0 || --ticks == 0;

    private void Tick(LeaseState state, Steps<LeaseState> steps)
    {
        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            ref Holder own = ref state.Holders[holder];
            CountDown(ref state.Accounts[holder].Ticks);
            if (own.Ticks > 0 && CountDown(ref own.Ticks) && !scenario.Follows(LeaseRule.WaitsOutliveLease))
            {
                own.Waits = default;
            }

            if (scenario.Follows(LeaseRule.LeaseCountsFromRequest) && CountDown(ref own.Request.Ticks))
            {
                own.Request = default;
            }
        }

        steps.Add(state, "a tick passes");
    }

    private void Ask(LeaseState state, int holder, Steps<LeaseState> steps)
    {
        state.Holders[holder].Request = new Request { Phase = RequestPhase.Sent, Ticks = scenario.Ticks };
        steps.Add(state, "{0} asks for a lease", holder);
    }

    private void Grant(LeaseState state, int holder, Steps<LeaseState> steps)
    {
        if (state.Change == ChangePhase.Inherited && scenario.Follows(LeaseRule.NewHomeCommitsLogFirst))
        {
            return;
        }

        // The home does not wait for a holder that had no lease when a claim was opened, or has lost it since.
        ref Account account = ref state.Accounts[holder];
        bool isRenewal = account.Ticks > 0;
        Bits standing = state.Sent - state.Ended, excused = isRenewal ? default : scenario.Prepares ? standing - TableLock : standing;
        account = new Account { Ticks = scenario.Ticks, Confirmed = account.Confirmed + excused };
        standing = scenario.Follows(LeaseRule.GrantCarriesLocks) ? standing : standing - TableLock;
        standing = scenario.Follows(LeaseRule.GrantCarriesAnnouncements) ? standing : standing - Bits.Below(TableLock);
        ref Request request = ref state.Holders[holder].Request;
        request = request with { Phase = RequestPhase.Granted, Committed = state.Committed, Ended = state.Ended, Standing = standing };
        request.HomeTerm = state.HomeFailovers;
        steps.Reach(Outcomes.RenewalDuringChange, state.Change is ChangePhase.Announced or ChangePhase.Written);
        steps.Add(state, isRenewal ? "the home renews the lease of {0}" : "the home grants {0} a new lease", holder);
    }

    private void Accept(LeaseState state, int holder, Steps<LeaseState> steps)
    {
        ref Holder own = ref state.Holders[holder];
        Request grant = own.Request;
        if (!own.Copy.Includes(grant.Committed) && scenario.Follows(LeaseRule.LeaseNeedsCurrentCopy))
        {
            if (own.Ticks > 0)
            {
                own = own with { Waits = own.Waits + (grant.Standing - own.Copy), Ticks = grant.Ticks };
                steps.Maybe(state, "{0} extends its lease before its copy is current", holder);
            }

            return;
        }

        if (holder == ClientSteps.Place && own.Ticks == 0 && state.Client.Phase <= ClientPhase.Open
            && scenario.Follows(LeaseRule.GapAbortsTransactions))
        {
            state.Client = default;
        }

        steps.Reach(Outcomes.LockInherited, grant.Standing[TableLock] && state.IsLockHeld && !own.Waits[TableLock]);
        own = own with { Waits = WaitsAfterGrant(own), Ticks = grant.Ticks, HomeTerm = grant.HomeTerm, Request = default };
        steps.Add(state, "{0} starts to use the grant", holder);
    }

    private Bits WaitsAfterGrant(in Holder own)
    {
        bool isNewHome = own.Request.HomeTerm > own.HomeTerm;
        Bits waits = isNewHome && !scenario.Follows(LeaseRule.FailoverEndsOnlyOlderWaits) ? default : own.Waits;
        if (isNewHome || scenario.Follows(LeaseRule.GrantNamesEndedAttempts))
        {
            waits -= own.Request.Ended;
        }

        return waits + (own.Request.Standing - own.Copy);
    }

    private void LeaveOut(LeaseState state, int holder, Steps<LeaseState> steps)
    {
        if (scenario.Marks && (state.Accounts[holder].Ticks == 0 || !scenario.Follows(LeaseRule.MarkIncludesAllHolders)))
        {
            state.Accounts[holder].IsLeftOut = true;
            steps.Reach(Outcomes.MarkWithoutHolder, state.Client.Phase == ClientPhase.Open);
            steps.Maybe(state, "the home logs a mark without {0}", holder);
        }
    }
}
