using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// Statements that run inside of a running one: those of functions and triggers.
///
/// 1. They see all that the transaction has written, also by the suspended statement. That one goes on seeing what it saw, and its cursors and spans stay valid.
/// 2. They are part of it: <see cref="RollbackStatement"/> of the suspended statement takes their writes back too.
/// 3. Each has a number above all earlier ones, so the nodes that a suspended statement reads are copied and not changed. They are freed when it ends.
/// </summary>
public sealed partial class Transaction
{
    private SuspendedStatement? suspended;
    private int lastStatement = 1;

    /// <summary>True between <see cref="Suspend"/> and its <see cref="Resume"/>.</summary>
    public bool IsSuspended => suspended is not null;

    /// <summary>True when the running statement was suspended. It does not see what the statements inside of it have written.</summary>
    public bool IsResumed => Statement < lastStatement;

    public bool SharesView => suspended is { SharesView: true };

    /// <summary>Sets the running statement aside. Others may begin and end until <see cref="Resume"/>.</summary>
    /// <param name="spaces">Those that it reads or writes: changing their definitions, or truncating them, is 55006 meanwhile. Null for all.</param>
    /// <param name="sharesView">The statements inside write nothing, and read just what the suspended one reads.</param>
    public void Suspend(uint[]? spaces, bool sharesView = false)
    {
        if (sharesView)
        {
            EnsureView();
        }

        suspended = new SuspendedStatement(suspended, spaces, sharesView)
        {
            Statement = Statement,
            Start = statementStart,
            Deletions = statementDeletions,
            DeletedMeanwhile = deletedMeanwhile,
            View = view,
            Scans = scans,
            LatestCopy = latestCopy,
            Retired = Versions.Exchange([]),
            Roots = overlays?.Values.ToDictionary(overlay => overlay, overlay => overlay.RootsFor(Statement)),
        };
        (scans, latestCopy, deletedMeanwhile) = (null, [], null);
        (statementStart, statementDeletions) = (journal.Count, deletions?.Count ?? 0);
        view = sharesView || KeepsView ? view : null;
        NextStatement();
    }

    /// <summary>
    /// Gives the statements inside a suspended one views of their own, from the running one on. That one must not have read anything.
    /// </summary>
    public void StopSharingView()
    {
        if (SharesView)
        {
            (suspended, view) = (suspended! with { SharesView = false }, KeepsView ? view : null);
            NextStatement();
        }
    }

    /// <summary>The statement that was suspended last runs again.</summary>
    public void Resume()
    {
        SuspendedStatement outer = suspended!;
        FinishStatement();
        StopWaiting();
        suspended = outer.Outer;
        (Statement, statementStart, statementDeletions) = (outer.Statement, outer.Start, outer.Deletions);
        (scans, latestCopy, deletedMeanwhile) = (outer.Scans, outer.LatestCopy, outer.DeletedMeanwhile);
        view = KeepsView ? view : outer.View;
        Versions.Exchange(outer.Retired);
        foreach (SpaceOverlay overlay in overlays?.Values ?? Enumerable.Empty<SpaceOverlay>())
        {
            overlay.ShowAgain(Statement, outer.Roots?.GetValueOrDefault(overlay));
        }
    }

    private void NextStatement() => Statement = SharesView ? Statement : ++lastStatement;

    private void FreeRetiredNodes()
    {
        if (suspended is null)
        {
            versions?.FreeRetired();
        }
        else
        {
            Versions.FreeRetired(suspended.Statement, suspended.Retired);
        }
    }

    /// <summary>Cursors of suspended statements stand in the trees that a new version of the space would free.</summary>
    private void CheckNotInUse(uint spaceId)
    {
        for (SuspendedStatement? outer = suspended; outer is not null; outer = outer.Outer)
        {
            if (outer.Spaces?.Contains(spaceId) != false && CurrentSpace(spaceId) is { } space)
            {
                throw new DbException(SqlStates.ObjectInUse, $"cannot change table \"{space.Def.Name}\" because it is being used by active queries in this session");
            }
        }
    }
}
