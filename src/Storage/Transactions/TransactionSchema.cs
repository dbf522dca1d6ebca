using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Changes of the schema: rows of <c>_space</c>, <c>_index</c> and <c>_truncate</c> take effect for the transaction itself at once, for others at
/// commit. The table is locked first: Exclusive, or ShareWrite for a new index.
/// </summary>
public sealed unsafe partial class Transaction
{
    private OwnSequences? ownSequences;

    /// <summary>Versions of spaces that this transaction made; null for dropped ones.</summary>
    private Dictionary<uint, Space?>? pending;
    private DatabaseSchema? ownSchema;
    private Catalog? ownSchemaBase;

    private enum SchemaWrite { Insert, Update, Delete }

    /// <summary>True when the transaction has created, altered, emptied or dropped a space.</summary>
    public bool ChangesSchema => pending is not null;

    /// <summary>Schema as this transaction sees it: the view's, with its own DDL applied.</summary>
    public DatabaseSchema Schema
    {
        get
        {
            if (isolation != IsolationLevel.ReadCommitted)
            {
                EnsureView();
            }

            Catalog committed = view is not null ? View.Catalog : engine.Catalog;
            if (pending is null)
            {
                return committed.Schema;
            }

            if (ownSchema is null || !ReferenceEquals(ownSchemaBase, committed))
            {
                (ownSchema, ownSchemaBase) = (MakeSchema(committed), committed);
            }

            return ownSchema;
        }
    }

    /// <summary>All definitions that this transaction has given a space, in no order.</summary>
    public IEnumerable<SpaceDef> DefinitionsOf(uint spaceId) =>
        journal.SchemaSteps.Where(step => step.SpaceId == spaceId).Select(step => step.After?.Def).OfType<SpaceDef>();

    /// <summary>Throws 23502 or 42804 unless a row fits the newest definition of a locked table.</summary>
    public void CheckFormat(uint spaceId, ReadOnlySpan<byte> tuple) => CurrentSpace(spaceId)!.Format.Check(tuple);

    /// <summary>True when the statement's view, if it has one already, shows all that is committed in a table: for who has locked the table and goes by all of its rows.</summary>
    public bool SeesAll(uint spaceId) => view is null || engine.Catalog.Find(spaceId) is not { } space || space.State.LastLsn <= View.Lsn;

    /// <summary>False when no committed row of a locked table is long enough to have this field.</summary>
    public bool MayHaveField(uint spaceId, int field) => CurrentSpace(spaceId)?.State.MostFields > field;

    /// <summary>The newest value of a counter, or the transaction's own; 0 if it has no row.</summary>
    public uint ReadCounter(string key) =>
        TryGetLatest(SystemSpaces.Schema, SystemSpaces.SchemaKey(key), out ReadOnlySpan<byte> row) ? SharedCounters.NumberOf(row) : 0;

    /// <summary>Raises one of the <see cref="SharedCounters"/>. It never conflicts with another transaction.</summary>
    public WriteResult RaiseCounter(string key, uint number)
    {
        WriteResult result = Overwrite(SystemSpaces.Schema, SharedCounters.Row(key, number));
        if (result.Outcome == WriteOutcome.Done)
        {
            journal.NoteCounter();
        }

        return result;
    }

    /// <summary>Writes a system row without its lock. The commit replaces whatever version others have committed until then.</summary>
    public WriteResult Overwrite(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        MakeRoom();
        lock (engine.Gate)
        {
            BeginChange();
            if (OverlayToWrite(spaceId, out SpaceOverlay overlay) is { } wait)
            {
                return MustWait(wait);
            }

            Put(overlay, engine.Arena.AllocateRow(tuple), JournalKind.Put);
            return default;
        }
    }

    /// <summary>Empties a table (needs Exclusive); logged as Tarantool's TRUNCATE.</summary>
    public WriteResult Truncate(uint spaceId)
    {
        BeginChange();
        if (CurrentSpace(spaceId) is null)
        {
            throw new DbException(SqlStates.UndefinedTable, $"table {spaceId} does not exist");
        }

        var key = new MsgPackWriter(16);
        key.WriteArrayHead(1);
        key.WriteUInt64(spaceId);
        WriteResult locked;
        if ((locked = LockTable(spaceId, TableLockMode.Exclusive)).Outcome != WriteOutcome.Done
            || (locked = LockRow(SystemSpaces.Truncate, key.WrittenSpan)).Outcome is WriteOutcome.MustWait or WriteOutcome.Conflict)
        {
            return locked;
        }

        bool exists = TryGetLatest(SystemSpaces.Truncate, key.WrittenSpan, out ReadOnlySpan<byte> row);
        long count = exists ? SequenceDefinition.ReadValue(row) : 0;
        var tuple = new MsgPackWriter(24);
        tuple.WriteArrayHead(2);
        tuple.WriteUInt64(spaceId);
        tuple.WriteUInt64((ulong)count + 1);
        return exists
            ? Update(SystemSpaces.Truncate, key.WrittenSpan, tuple.WrittenSpan)
            : Insert(SystemSpaces.Truncate, tuple.WrittenSpan);
    }

    /// <summary>
    /// Next value of a sequence. As <see cref="Database.NextSequenceValue"/>, but by this transaction's definition if it
    /// has created or altered the sequence (<see cref="OwnSequences"/>).
    /// </summary>
    public long NextSequenceValue(uint sequenceId) => NextSequenceValues(sequenceId, 1, default).Next;

    /// <summary>As <see cref="NextSequenceValue"/>, with up to so many values; one of a sequence of the transaction's own.</summary>
    /// <param name="left">Of an earlier range: it is given back as it is while it has values and is current.</param>
    public SequenceRange NextSequenceValues(uint sequenceId, int most, SequenceRange left)
    {
        BeginChange();
        if (Own?.Draw(sequenceId, statementStart) is { } own)
        {
            return own;
        }

        lock (engine.Gate)
        {
            SequenceRange next = left.Count > 0 && engine.Sequences.IsCurrent(left) ? left : engine.Sequences.Next(sequenceId, most);
            NoteReadOfSequences();
            return next;
        }
    }

    /// <summary>Where a sequence stands now, whatever moment the transaction reads; 42P01 when it is gone. On a replica it may be up to 31 values ahead.</summary>
    public SequenceValue PeekSequence(uint sequenceId)
    {
        CheckNotOver();
        if (Own?.DefinitionOf(sequenceId) is { } sequence)
        {
            long? last = Own.LastOf(sequenceId);
            return sequence.Position(last is not null, last ?? 0, isUncalled: false);
        }

        lock (engine.Gate)
        {
            NoteReadOfSequences();
            return engine.Sequences.Peek(sequenceId);
        }
    }

    /// <summary>setval, as <see cref="Database.SetSequenceValue"/>, also for a sequence of this transaction's own.</summary>
    /// <param name="mayGoBack">If false, a position before the last value is not set, and the result is false.</param>
    public bool SetSequenceValue(uint sequenceId, long value, bool isCalled, bool mayGoBack = true)
    {
        lock (engine.Gate)
        {
            BeginChange();
            SequenceDefinition? own = Own?.DefinitionOf(sequenceId);
            if (!mayGoBack && (own ?? engine.Sequences.DefinitionOf(sequenceId)) is { } sequence
                && (own is null ? engine.Sequences.LastOf(sequenceId) : Own!.LastOf(sequenceId)) is { } last
                && !sequence.HasReached(sequence.Last(value, isCalled), last))
            {
                return false;
            }

            if (own is null)
            {
                engine.Sequences.Set(sequenceId, value, isCalled);
                NoteReadOfSequences();
            }
            else
            {
                Own!.Set(sequenceId, own, value, isCalled);
            }

            return true;
        }
    }

    /// <inheritdoc cref="OwnSequences.KeepValues"/>
    public void KeepSequenceValues() => ownSequences?.KeepValues();

    internal void NoteReadOfSequences() => NoteRead(engine.Catalog.Find(SystemSpaces.SequenceData)!.State);

    /// <summary>The row or tombstone that this transaction has written last under a primary key; 0 if there is none.</summary>
    internal nint OwnRow(uint spaceId, ReadOnlySpan<byte> key)
    {
        if (overlays?.GetValueOrDefault(spaceId) is not { } overlay)
        {
            return 0;
        }

        fixed (byte* bytes = key)
        {
            FullKey(overlay.Space, key, bytes, out Probe probe);
            return overlay.Touched.Find(in probe);
        }
    }

    /// <summary>Null unless the transaction has written the definition of a sequence.</summary>
    private OwnSequences? Own => overlays?.ContainsKey(SystemSpaces.Sequence) == true ? ownSequences ??= new(this, journal) : null;

    private static bool IsSchemaSpace(uint spaceId) => spaceId is SystemSpaces.Space or SystemSpaces.Index or SystemSpaces.Truncate;

    /// <summary>The newest version of a space: this transaction's, else the committed one.</summary>
    private Space? CurrentSpace(uint spaceId) =>
        pending is not null && pending.TryGetValue(spaceId, out Space? own) ? own : engine.Catalog.Find(spaceId);

    private WriteResult WriteSchemaRow(uint systemSpace, ReadOnlySpan<byte> keyOrTuple, ReadOnlySpan<byte> tuple, SchemaWrite write)
    {
        uint target = SchemaRow.Target(keyOrTuple);
        CheckNotInUse(target);
        int before = journal.Count;
        byte[] changed;
        lock (engine.Gate)
        {
            BeginChange();
            TableLockMode mode = systemSpace == SystemSpaces.Index && write == SchemaWrite.Insert ? TableLockMode.ShareWrite : TableLockMode.Exclusive;
            if (CurrentSpace(target) is { } space && LockTable(space.State, mode) is { } wait)
            {
                return MustWait(wait);
            }

            changed = write == SchemaWrite.Delete ? CopyOfLatest(systemSpace, keyOrTuple) : tuple.ToArray();
            if (changed.Length == 0)
            {
                return new WriteResult(WriteOutcome.Gone);
            }

            WriteResult result = write switch
            {
                SchemaWrite.Insert => InsertRow(systemSpace, tuple),
                SchemaWrite.Update => UpdateRow(systemSpace, keyOrTuple, tuple),
                _ => DeleteRow(systemSpace, keyOrTuple),
            };
            if (result.Outcome != WriteOutcome.Done)
            {
                return result;
            }
        }

        try
        {
            ChangeSchema(systemSpace, changed, write == SchemaWrite.Delete);
            return default;
        }
        catch
        {
            int statement = statementStart;
            RollbackTo(before);
            statementStart = statement;
            throw;
        }
    }

    /// <summary>The newest version of a row, empty when there is none.</summary>
    private byte[] CopyOfLatest(uint spaceId, ReadOnlySpan<byte> key)
    {
        fixed (byte* bytes = key)
        {
            Space space = CurrentSpace(spaceId)!;
            FullKey(space, key, bytes, out Probe probe);
            nint row = Latest(space, overlays?.GetValueOrDefault(spaceId), in probe);
            return row == 0 ? [] : RowArena.Span(row).ToArray();
        }
    }

    /// <summary>Makes the new version of the space, with its trees filled, outside of the gate: the table is locked.</summary>
    private void ChangeSchema(uint systemSpace, byte[] tuple, bool isDelete)
    {
        SchemaStep? step = SchemaRow.Interpret(engine.Alteration, systemSpace, tuple, isDelete, CurrentSpace);
        if (step is null)
        {
            return;
        }

        SpaceOverlay? overlay = overlays?.GetValueOrDefault(step.SpaceId);
        SpaceOverlay? moved = null;
        try
        {
            if (step is { Before: { } before, After: { } after, DropsRows: false })
            {
                CheckRows(after, before, overlay);
                using ReadView source = engine.OpenReadView();
                SpaceAlteration.Fill(after, before, source, overlay);
            }

            moved = new OverlayMove(engine.Arena, Versions).Move(step, overlay);
            LockNew(step);
        }
        catch
        {
            moved?.Free(engine.Arena);
            if (step.After is not null)
            {
                engine.Alteration.FreeOwnTrees(step.After, step.Before);
            }

            throw;
        }

        Adopt(step, overlay, moved);
    }

    private void Adopt(SchemaStep step, SpaceOverlay? overlay, SpaceOverlay? moved)
    {
        bool wasPending = pending?.ContainsKey(step.SpaceId) == true;
        (pending ??= [])[step.SpaceId] = step.After;
        ownSchema = null;
        if (moved is not null)
        {
            overlays![step.SpaceId] = moved;
        }
        else
        {
            overlays?.Remove(step.SpaceId);
        }

        journal.NoteChange(new PendingChange(step, wasPending, overlay));
    }

    /// <summary>A table that is new is this transaction's alone.</summary>
    private void LockNew(SchemaStep step)
    {
        if (step is { Before: null, After: { } after })
        {
            lock (engine.Gate)
            {
                Register();
                engine.Locks.Give(this, after.State, TableLock.Bit(TableLockMode.Exclusive));
            }
        }
    }

    private void TakeBack(PendingChange change)
    {
        SchemaStep step = change.Step;
        if (overlays is not null && overlays.Remove(step.SpaceId, out SpaceOverlay? moved))
        {
            moved.Free(engine.Arena);
        }

        if (change.Overlay is not null)
        {
            overlays![step.SpaceId] = change.Overlay;
        }

        if (change.WasPending)
        {
            pending![step.SpaceId] = step.Before;
        }
        else
        {
            pending!.Remove(step.SpaceId);
            pending = pending.Count == 0 ? null : pending;
        }

        ownSchema = null;
        if (step.After is not null)
        {
            engine.Alteration.FreeOwnTrees(step.After, step.Before);
        }
    }

    /// <summary>Rows must fit a format that became narrower.</summary>
    private void CheckRows(Space after, Space before, SpaceOverlay? overlay)
    {
        if (!after.Format.IsNarrowerThan(before.Format, int.MaxValue) || before.Primary is not { } primary)
        {
            return;
        }

        using ReadView source = engine.OpenReadView();
        nint committed = after.Format.IsNarrowerThan(before.Format, before.State.MostFields) ? source.RootOf(primary) : 0;
        using var rows = new MergedCursor(primary.Key, committed, overlay?.Touched.Root ?? 0, null, 0, KeyRange.All, descending: false);
        int[] narrowed = [.. after.Format.NarrowedFields(before.Format)];
        while (rows.MoveNext())
        {
            after.Format.CheckStored(rows.Current, narrowed);
        }
    }

    private DatabaseSchema MakeSchema(Catalog committed)
    {
        Dictionary<uint, Space?> own = pending!;
        IEnumerable<SpaceDef> others = committed.Spaces.Where(space => !own.ContainsKey(space.Id)).Select(space => space.Def);
        IEnumerable<SpaceDef> changed = own.Values.OfType<Space>().Select(space => space.Def);
        return new DatabaseSchema(committed.Version, others.Concat(changed));
    }
}
