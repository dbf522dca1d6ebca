using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// Transactions of a primary, applied on a replica: the same rows in the same order, without locks, because nobody else writes shared rows
/// meanwhile (<see cref="SharedRefusal"/>).
/// </summary>
internal sealed unsafe partial class Engine
{
    private Func<DbException>? sharedRefusal;
    private bool touchesAll;
    private long foreignCatalogChanges;
    private byte[]? news;

    /// <summary>Counts the changes of the catalog that came from elsewhere, and those that were taken back.</summary>
    internal long ForeignCatalogChanges => Volatile.Read(ref foreignCatalogChanges);

    /// <summary>See <see cref="Database.ListenToNews"/>. Set under the gate.</summary>
    internal Action<byte[], long>? NewsListener { get; set; }

    /// <summary>When set, commits that write anything but replica-local and temporary spaces get this error. Set under the gate.</summary>
    internal Func<DbException>? SharedRefusal
    {
        get => Volatile.Read(ref sharedRefusal);
        set => Volatile.Write(ref sharedRefusal, value);
    }

    /// <summary>
    /// Under the gate: transactions that are open now cannot commit writes any more (40001): what they checked and locked was checked against rows
    /// that somebody else has changed without locks.
    /// </summary>
    internal void InvalidateOpenTransactions()
    {
        Volatile.Write(ref generation, generation + 1);
        Sequences.Forget();
    }

    /// <summary>
    /// The first row of a reign, as a commit of its own, under the gate. Whoever reads shared rows from now on waits for it: what recovery and an older
    /// primary left is committed no earlier than the first commit of the new reign.
    /// </summary>
    internal long CommitReign(ReadOnlySpan<byte> tuple)
    {
        touchesAll = true;
        try
        {
            return CommitRow(SystemSpaces.Schema, tuple);
        }
        finally
        {
            touchesAll = false;
        }
    }

    private void TouchShared()
    {
        foreach (Space space in catalog.Spaces)
        {
            if (!space.Def.IsLocal && !space.Def.IsTemporary)
            {
                Touch(space.State);
            }
        }
    }

    /// <summary>
    /// Applies one transaction of the primary under the gate: all of it, or nothing with a <see cref="RowApplyException"/>. <paramref name="append"/> hands it
    /// to the log.
    /// </summary>
    internal long CommitShipped(ReadOnlySpan<RecoveredRow> rows, Func<CommitUndo, long> append)
    {
        log!.EnsureWritable();
        BeginApplying();
        try
        {
            foreach (ref readonly RecoveredRow row in rows)
            {
                if (row.Operation != RecoveredOperation.Nop && catalog.Find(row.SpaceId) is not { Def.Engine: "blackhole" })
                {
                    ApplyShipped(in row);
                }
            }

            long lsn = append(applying.Finish(epochs.WriteEpoch));
            Note(applying, lsn);
            Volatile.Write(ref appliedLsn, lsn);
            TellNews(lsn);
            return lsn;
        }
        catch
        {
            TakeBack(applying, buriesRows: true);
            throw;
        }
    }

    /// <summary>
    /// Under the gate: applies rows of another replicaset's log as a commit of this one's own, with its own LSNs. Nobody else writes these rows, so there are no locks;
    /// all of it or nothing, with a <see cref="RowApplyException"/>.
    /// </summary>
    internal long CommitForeign(IEnumerable<RecoveredRow> rows)
    {
        log!.EnsureWritable();
        if (SharedRefusal is { } refuse)
        {
            throw refuse();
        }

        BeginApplying();
        try
        {
            foreach (RecoveredRow row in rows)
            {
                if (catalog.Find(row.SpaceId) is not { Def.Engine: "blackhole" })
                {
                    ApplyShipped(in row);
                }
            }

            long lsn = FinishCommit();
            TellNews(lsn);
            return lsn;
        }
        catch
        {
            TakeBack(applying, buriesRows: true);
            throw;
        }
    }

    private void TellNews(long lsn)
    {
        if (news is { } words)
        {
            news = null;
            NewsListener?.Invoke(words, lsn);
        }
    }

    private void RefuseShared(Journal journal)
    {
        if (SharedRefusal is not { } refuse)
        {
            return;
        }

        foreach (JournalEntry entry in journal.Entries)
        {
            if (catalog.Find(entry.SpaceId) is not { Def: { IsLocal: true } or { IsTemporary: true } })
            {
                throw refuse();
            }
        }
    }

    private void ApplyShipped(in RecoveredRow row)
    {
        Space space = SpaceForRow(row.SpaceId);
        if (space.Def.IsLocal)
        {
            throw new RowApplyException("rows that the replicaset shares", $"a row of replica-local table {space.Id} (\"{space.Def.Name}\")");
        }

        bool isNews = space.Id == SystemSpaces.Schema && TakeNews(row.Tuple.Span);
        if (!isNews && IsOfCatalog(space, row.Key.IsEmpty ? row.Tuple.Span : row.Key.Span))
        {
            Volatile.Write(ref foreignCatalogChanges, foreignCatalogChanges + 1);
        }

        if (row.Operation == RecoveredOperation.Delete)
        {
            ShippedDelete(space, in row);
        }
        else if (ShippedTuple(space, in row) is { IsEmpty: false } tuple)
        {
            ShippedPut(space, tuple, row.Operation == RecoveredOperation.Insert);
            if (space.Id == SystemSpaces.Schema && Database.TryReadReign(tuple, out _))
            {
                EmptyTemporary();
            }
        }
    }

    /// <summary>Another reign begins elsewhere: what this instance has in temporary spaces from a reign of its own is in no log, and would be old when it rules again.</summary>
    private void EmptyTemporary()
    {
        foreach (Space space in catalog.Spaces.Where(space => space is { Def.IsTemporary: true, Primary.Count: > 0 }).ToArray())
        {
            ApplySchema(new SchemaStep(space.Id, space, Alteration.Empty(space), DropsRows: true));
        }
    }

    private bool TakeNews(ReadOnlySpan<byte> tuple)
    {
        if (tuple.IsEmpty || !GlobalRows.TryReadNews(tuple, out ReadOnlySpan<byte> words))
        {
            return false;
        }

        news = words.ToArray();
        return true;
    }

    /// <summary>The row as it is afterwards; empty when the request changes nothing. UPDATE and UPSERT stand in logs that Tarantool wrote.</summary>
    private static ReadOnlySpan<byte> ShippedTuple(Space space, in RecoveredRow row)
    {
        if (row.Operation is RecoveredOperation.Insert or RecoveredOperation.Replace)
        {
            return row.Tuple.Span;
        }

        bool isUpsert = row.Operation == RecoveredOperation.Upsert;
        nint old;
        if (isUpsert)
        {
            RowTree primary = CheckedPrimary(space, row.Tuple.Span);
            fixed (byte* tuple = row.Tuple.Span)
            {
                old = primary.FindRow(tuple);
            }
        }
        else
        {
            old = FindRecovered(space, in row);
        }

        return old != 0 ? UpdateOps(space, RowArena.Span(old), in row, isUpsert) : isUpsert ? row.Tuple.Span : default;
    }

    private void ShippedPut(Space space, ReadOnlySpan<byte> tuple, bool mustBeNew)
    {
        RowTree primary = CheckedPrimary(space, tuple);
        nint row = Arena.AllocateRow(tuple);
        if (mustBeNew && primary.FindRow(RowArena.Data(row)) != 0)
        {
            Arena.FreeRow(row);
            throw new RowApplyException($"a new primary key for an INSERT into table {space.Id} (\"{space.Def.Name}\")", "a row with that key");
        }

        Sequences.Changed(new JournalEntry(JournalKind.Put, space.Id, row, 0, null));
        TouchRows(space.State);
        ApplyPut(space, row);
        if (space.Id is SystemSpaces.Space or SystemSpaces.Index or SystemSpaces.Truncate)
        {
            ShippedSchema(space.Id, tuple, isDelete: false);
        }
    }

    private void ShippedDelete(Space space, in RecoveredRow row)
    {
        nint old = FindRecovered(space, in row);
        if (old == 0)
        {
            return;
        }

        Sequences.Changed(new JournalEntry(JournalKind.Delete, space.Id, old, 0, null));
        TouchRows(space.State);
        ApplyDelete(space, old);
        if (space.Id is SystemSpaces.Space or SystemSpaces.Index)
        {
            ShippedSchema(space.Id, RowArena.Span(old), isDelete: true);
        }
    }

    private void ShippedSchema(uint systemSpace, ReadOnlySpan<byte> tuple, bool isDelete)
    {
        SchemaStep? step;
        try
        {
            step = SchemaRow.Interpret(Alteration, systemSpace, tuple, isDelete, catalog.Find);
            if (step is { Before: { } before, After: { } after, DropsRows: false })
            {
                SpaceAlteration.Fill(after, before, view: null);
            }
        }
        catch (DbException e)
        {
            throw new RowApplyException("a definition that can be applied", e.Message);
        }

        if (step is not null)
        {
            ApplySchema(step);
        }
    }

    /// <summary>True for a row that statements are planned with. What a replicaset writes about itself is none.</summary>
    private static bool IsOfCatalog(Space space, ReadOnlySpan<byte> tupleOrKey) => space.Def is { IsSystem: true, IsLocal: false }
        && space.Id != SystemSpaces.SequenceData && !(space.Id == SystemSpaces.Schema && GlobalRows.IsOwnKey(tupleOrKey));

    private static bool ChangesCatalog(CommitUndo undo)
    {
        for (int i = 0; i < undo.Count; i++)
        {
            if (undo[i] is { Kind: CommitUndo.StepKind.Put or CommitUndo.StepKind.Delete } step
                && IsOfCatalog(step.Space!, RowArena.Span(step.Kind == CommitUndo.StepKind.Put ? step.New : step.Old)))
            {
                return true;
            }
        }

        return false;
    }
}
