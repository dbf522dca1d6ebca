using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

/// <summary>The state of a session before one run of a statement.</summary>
/// <param name="Stamp">Nothing earlier waits for the commit under this stamp. Null when the run calls no stored code.</param>
/// <param name="Cursors">Each portal that has rows, with its position.</param>
internal readonly record struct RunMark(
    int Settings, int Audited, CurrentValues Drawn, long? Stamp, (Portal Portal, int At)[] Cursors);

/// <summary>
/// A statement that has waited for a lock runs again. This class takes back what the abandoned run has left in the session besides rows:
/// settings, currval and lastval, cursors, deferred checks and triggers, audit events, and the session's advisory locks.
/// </summary>
internal sealed class RunEffects(
    SessionTransaction transaction, SessionSettings settings, Portals portals, DeferredKeys deferred, TriggerQueue triggers,
    SessionSequences sequences, AdvisoryJournal advisory)
{
    /// <summary>Encloses all runs of one statement.</summary>
    public AdvisoryJournal.Scope Open() => advisory.Open();

    /// <param name="callsRoutines">False: only built-in functions run, which reach neither cursors nor deferred work.</param>
    public RunMark Mark(bool callsRoutines) => new(
        settings.Mark, transaction.AuditMark, sequences.Current,
        !callsRoutines ? null : deferred.IsEmpty && !triggers.HasDeferred ? transaction.Stamp : transaction.NextStamp(),
        callsRoutines ? portals.Positions() : []);

    /// <summary>Call this after the wait: the run's settings, such as lock_timeout, hold until then.</summary>
    public void TakeBack(in RunMark mark)
    {
        settings.TakeBack(mark.Settings);
        advisory.Abandon();
        transaction.ForgetAudited(mark.Audited);
        sequences.Current = mark.Drawn;
        if (mark.Stamp is { } stamp)
        {
            deferred.RollBack(stamp);
            triggers.RollBack(stamp);
            portals.ReturnTo(mark.Cursors);
        }
    }

    public sealed class Attempts(RunEffects effects) : IAttempts
    {
        private readonly AdvisoryJournal.Scope scope = effects.Open();
        private RunMark? last;

        public void Begin()
        {
            if (last is { } mark)
            {
                effects.TakeBack(mark);
            }

            last = effects.Mark(callsRoutines: true);
        }

        public void Dispose() => scope.Dispose();
    }
}
