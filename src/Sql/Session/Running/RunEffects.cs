using System.Runtime.CompilerServices;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

/// <summary>
/// A statement that has waited for a lock runs again. This class takes back what the abandoned run has left in the session besides rows:
/// settings, currval and lastval, cursors, deferred checks and triggers, audit events, and the session's advisory locks.
///
/// The marks are kept here and no method is inlined, because the callers' frames limit how deep functions can recurse.
/// </summary>
internal sealed class RunEffects(
    SessionTransaction transaction, SessionSettings settings, Portals portals, DeferredKeys deferred, TriggerQueue triggers,
    SessionSequences sequences, AdvisoryJournal advisory) : IAttempts
{
    private const int KeptCapacity = 8;

    /// <summary>The open statements, the innermost last. A mark is null before the statement's first run.</summary>
    private readonly List<(AdvisoryJournal.Scope Advisory, RunMark? Mark)> open = [];

    /// <summary>Begins a statement. Disposing of the result ends it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public IAttempts Open()
    {
        open.Add((advisory.Open(), null));
        return this;
    }

    /// <summary>Begins a run of the innermost statement.</summary>
    /// <param name="callsRoutines">False: only built-in functions run, which reach neither cursors nor deferred work.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Mark(bool callsRoutines) => open[^1] = (open[^1].Advisory, new RunMark(
        settings.Mark, transaction.AuditMark, sequences.Current,
        !callsRoutines ? null : deferred.IsEmpty && !triggers.HasDeferred ? transaction.Stamp : transaction.NextStamp(),
        callsRoutines ? portals.Positions() : []));

    /// <summary>Takes that run back. Call this after the wait: the run's settings, such as lock_timeout, hold until then.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void TakeBack()
    {
        RunMark mark = open[^1].Mark!.Value;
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

    void IAttempts.Begin()
    {
        if (open[^1].Mark is not null)
        {
            TakeBack();
        }

        Mark(callsRoutines: true);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    void IDisposable.Dispose()
    {
        open[^1].Advisory.Dispose();
        open.RemoveAt(open.Count - 1);
        if (open is { Count: 0, Capacity: > KeptCapacity })
        {
            open.Capacity = 0;
        }
    }

    /// <param name="Stamp">Nothing earlier waits for the commit under this stamp. Null when the run calls no stored code.</param>
    /// <param name="Cursors">Each portal that has rows, with its position.</param>
    private readonly record struct RunMark(int Settings, int Audited, CurrentValues Drawn, long? Stamp, (Portal Portal, int At)[] Cursors);
}
