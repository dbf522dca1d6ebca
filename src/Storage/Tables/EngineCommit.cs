using Picodata.Core;

namespace Picodata.Storage;

/// <summary>Applying commits to the tables and taking them back. All under the gate.</summary>
internal sealed unsafe partial class Engine
{
    private CommitUndo applying = new();

    /// <summary>
    /// Applies what a transaction wrote and hands it to the log: all of it or, when an exception leaves, nothing. Rows of the journal
    /// belong to the tables afterwards.
    /// </summary>
    /// <param name="fork">Holds a range of the writes already. If it cannot be published, they are applied here like the others.</param>
    internal long Commit(Journal journal, CommitFork? fork = null)
    {
        log!.EnsureWritable();
        RefuseShared(journal);
        fork = fork?.TryFollowNewest(out _) == true ? fork : null;
        BeginApplying();
        try
        {
            // Readers plan by the system tables without any lock, so there is no loan while a commit changes those.
            if (fork?.Writes.Count == journal.Count)
            {
                BeginLoan();
            }

            if (fork is not null)
            {
                Apply(journal, 0, fork.Writes.Start);
                Publish(fork);
            }

            Apply(journal, fork?.Writes.End ?? 0, journal.Count);
            return FinishCommit();
        }
        catch
        {
            // the rows stay the caller's: nobody has seen them
            StopLending();
            TakeBack(applying, buriesRows: false);
            throw;
        }
        finally
        {
            EndLoan();
        }
    }

    /// <summary>A commit of its own with one row, for sequences.</summary>
    internal long CommitRow(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        nint row = Arena.AllocateRow(tuple);
        try
        {
            var journal = new Journal();
            journal.Add(spaceId, row, previous: 0);
            return Commit(journal);
        }
        catch
        {
            Arena.FreeRow(row);
            throw;
        }
    }

    private void BeginApplying()
    {
        DrainReleased(DrainAtOnce);
        long attempt = applying.Attempt + 1;
        applying = spareUndo.TryPop(out CommitUndo? spare) ? spare : new CommitUndo();
        applying.PreviousLsn = appliedLsn;
        applying.Attempt = attempt;
    }

    private void Publish(CommitFork fork)
    {
        fork.Publish(applying, epochs);
        foreach (SpaceState state in fork.Touched)
        {
            TouchRows(state);
        }
    }

    private long FinishCommit()
    {
        long lsn = appliedLsn;
        CommitUndo undo = applying.Finish(epochs.WriteEpoch);
        bool isLocal = undo is { SharedRows: 0, LocalRows: > 0 };
        if (touchesAll)
        {
            TouchShared();
        }

        if (undo.SharedRows + undo.LocalRows > 0)
        {
            lsn = log!.Append(undo);
        }
        else
        {
            log!.Follow(lsn, undo);
        }

        StopLending();
        if (!isLocal)
        {
            Note(undo, lsn);
        }

        Volatile.Write(ref appliedLsn, lsn);
        return lsn;
    }

    /// <summary>Notes which keys the commit changed, for DDL and large commits the tables as wholes; and the tables' last.</summary>
    private void Note(CommitUndo undo, long lsn)
    {
        bool isWhole = touchesAll || undo.Count > KeyLsns.MostChanges;
        for (int i = 0; i < undo.Count && !isWhole; i++)
        {
            CommitUndo.Step step = undo[i];
            if (step.Kind == CommitUndo.StepKind.Schema)
            {
                isWhole = true;
                continue;
            }

            bool cameOrWent = step.Kind == CommitUndo.StepKind.Delete || step.Old == 0;
            nint row = step.Kind == CommitUndo.StepKind.Delete ? step.Old : step.New;
            KeyLsns.Note(step.Space!.Id, step.Space.Primary!.Key.HashRow(RowArena.Data(row)), lsn, cameOrWent);
        }

        foreach ((SpaceState space, _) in undo.Touched)
        {
            space.WholeLsn = isWhole ? lsn : space.WholeLsn;
            space.LastLsn = lsn;
        }
    }

    private void Apply(Journal journal, int start, int end)
    {
        applying.EnsureCapacity(applying.Count + end - start);
        for (int i = start; i < end; i++)
        {
            Apply(journal[i]);
        }
    }

    private void Apply(in JournalEntry entry)
    {
        Sequences.Changed(in entry);
        Space space = catalog.Find(entry.SpaceId) ?? throw new DbException(SqlStates.UndefinedTable, $"table {entry.SpaceId} does not exist");
        TouchRows(space.State);
        if (entry.Kind == JournalKind.Put)
        {
            ApplyPut(space, entry.Row);
        }
        else
        {
            ApplyDelete(space, entry.Row);
        }

        if (entry.Change is { } change)
        {
            ApplySchema(change.Step);
        }
    }

    private void TouchRows(SpaceState state)
    {
        state.RowsTouchedIn = applying.Attempt;
        Touch(state);
    }

    private void Touch(SpaceState state)
    {
        if (state.TouchedIn != applying.Attempt)
        {
            state.TouchedIn = applying.Attempt;
            applying.Touched.Add((state, state.LastLsn));
        }
    }

    private void ApplyPut(Space space, nint row)
    {
        RowArena.SetBirth(row, epochs.WriteEpoch);
        applying.Add(space, SpaceRows.Put(space, row), row);
    }

    private void ApplyDelete(Space space, nint tombstone)
    {
        nint old = SpaceRows.Remove(space, RowArena.Data(tombstone));
        if (old != 0)
        {
            applying.Add(space, old, row: 0);
        }
    }

    private void ApplySchema(SchemaStep change)
    {
        if (change.After is { } after)
        {
            Touch(after.State);
            if (change.Before is { } before && !change.DropsRows && before.State.RowsTouchedIn == applying.Attempt)
            {
                // the new trees were built when the index was made; rows of this transaction came after
                Alteration.Refill(after, before);
            }
        }

        if (change.DropsRows && change.Before is { } dropped)
        {
            change.DroppedBytes = dropped.State.RowBytes;
            dropped.State.RowBytes = 0;
        }

        Adopt(change.SpaceId, change.After);
        applying.Add(change);
    }

    /// <summary>Undoes one commit; all later ones have been undone before.</summary>
    private void TakeBack(CommitUndo undo, bool buriesRows)
    {
        for (int i = undo.Count - 1; i >= 0; i--)
        {
            CommitUndo.Step step = undo[i];
            switch (step.Kind)
            {
                case CommitUndo.StepKind.Put:
                    TakeBackPut(step);
                    if (buriesRows)
                    {
                        Bury(step.New);
                    }

                    break;
                case CommitUndo.StepKind.Delete:
                    SpaceRows.Put(step.Space!, step.Old);
                    break;
                default:
                    TakeBack(step.Change!);
                    break;
            }
        }

        foreach ((SpaceState space, long lsn) in undo.Touched)
        {
            space.LastLsn = lsn;
            space.WholeLsn = Math.Min(space.WholeLsn, undo.PreviousLsn);
        }

        Volatile.Write(ref appliedLsn, undo.PreviousLsn);
        Recycle(undo);
    }

    private static void TakeBackPut(in CommitUndo.Step step)
    {
        if (step.Old != 0)
        {
            SpaceRows.Put(step.Space!, step.Old);
        }
        else
        {
            SpaceRows.Remove(step.Space!, RowArena.Data(step.New));
        }
    }

    private void TakeBack(SchemaStep change)
    {
        foreach (SpaceIndex index in change.After?.Indexes ?? [])
        {
            if (index.Tree is { } tree && change.Before?.Has(tree) != true)
            {
                Retire(tree, withRows: false, epochs.WriteEpoch);
            }
        }

        if (change.DropsRows && change.Before is { } before)
        {
            before.State.RowBytes = change.DroppedBytes;
        }

        Adopt(change.SpaceId, change.Before);
    }

    /// <summary>A row that was committed and taken back: transactions that are open may still hold it.</summary>
    private void Bury(nint row) => graveyard.Enqueue((row, holderSequence));
}
