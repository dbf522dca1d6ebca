using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// Draws from the sequences whose definitions a transaction has written, and sets them.
///
/// Other transactions go on drawing from an altered sequence. So this one shares their position, and only its definition differs. It has
/// a position of its own if it has created or set the sequence, or if its next value may be a repeated one. That position replaces the
/// shared one at the commit.
/// </summary>
internal sealed class OwnSequences(Transaction transaction, Journal journal)
{
    private readonly OwnSequenceValues values = new();

    /// <summary>By the definition's row: the first value after a forward move. Nobody else may draw it before the commit.</summary>
    private readonly Dictionary<nint, (uint Sequence, SequenceDefinition Definition, long First)> advances = [];

    private Engine Engine => transaction.Engine;

    /// <summary>Draws the next value. Returns null if the transaction has not written the sequence's definition.</summary>
    /// <param name="statementStart">The journal position of the statement's first write.</param>
    public SequenceRange? Draw(uint id, int statementStart)
    {
        if (values.DrawAgain(id, statementStart) is { } again)
        {
            return again;
        }

        if (DefinitionOf(id) is not { } sequence)
        {
            return null;
        }

        lock (Engine.Gate)
        {
            if (!HasOwnPosition(id) && Engine.Sequences.DefinitionOf(id) is { } committed
                && sequence.Continues(committed, Engine.Sequences.LastOf(id)))
            {
                SequenceRange shared = Engine.Sequences.Next(id, 1, sequence);
                transaction.NoteReadOfSequences();
                return shared;
            }
        }

        long? last = LastOf(id);
        long value = sequence.After(last is not null, last ?? 0);
        Store(id, value);
        return new SequenceRange(id, value, sequence.Step, 1, 0);
    }

    /// <summary>The sequence as the transaction has defined it, or null if it has not written the definition.</summary>
    public SequenceDefinition? DefinitionOf(uint id) =>
        DefinitionRow(id) is not 0 and var row ? SequenceDefinition.Read(RowArena.Span(row)) : null;

    /// <summary>The last value that was drawn or set, or null if there is none.</summary>
    public long? LastOf(uint id)
    {
        lock (Engine.Gate)
        {
            transaction.NoteReadOfSequences();
            return transaction.OwnRow(SystemSpaces.SequenceData, OwnSequenceValues.Key(id)) switch
            {
                0 => Engine.Sequences.LastOf(id),
                var row when SpaceOverlay.IsTombstone(row) => null,
                var row => SequenceDefinition.ReadValue(RowArena.Span(row)),
            };
        }
    }

    /// <summary>Gives the transaction a position of its own. Call it under the gate.</summary>
    public void Set(uint id, SequenceDefinition sequence, long value, bool isCalled)
    {
        long last = sequence.Last(value, isCalled);
        long first = (long)Int128.Clamp((Int128)last + sequence.Step, long.MinValue, long.MaxValue);
        if (!sequence.HasReached(Engine.Sequences.LastOf(id), first))
        {
            bool hasLower = advances.TryGetValue(DefinitionRow(id), out var earlier) && sequence.HasReached(first, earlier.First);
            advances[DefinitionRow(id)] = hasLower ? earlier : (id, sequence, first);
        }

        Store(id, last);
    }

    /// <summary>Throws 40001 if others have drawn values that the commit would give out again. Call it under the gate.</summary>
    public void RequireNotOvertaken()
    {
        foreach ((uint id, SequenceDefinition sequence, long first) in advances.Values)
        {
            if (sequence.HasReached(Engine.Sequences.LastOf(id), first))
            {
                throw new DbException(
                    SqlStates.SerializationFailure,
                    $"sequence \"{sequence.Name}\" was set to continue at {first}, and another transaction has passed that value meanwhile",
                    hint: "Run the transaction again with a value further ahead, or lock the tables that use the sequence first.");
            }
        }
    }

    /// <summary>After a rollback to a savepoint, writes the last values of the sequences that the transaction still defines.</summary>
    public void KeepValues()
    {
        foreach ((uint id, long last) in values.Current(DefinitionRow))
        {
            if (!HasOwnPosition(id) || LastOf(id) != last)
            {
                Store(id, last);
            }
        }
    }

    /// <inheritdoc cref="OwnSequenceValues.NoteChange"/>
    public void NoteChange(uint spaceId, nint row) => values.NoteChange(spaceId, row);

    /// <inheritdoc cref="OwnSequenceValues.Forget"/>
    public void Forget(in JournalEntry entry)
    {
        values.Forget(entry);
        advances.Remove(entry.Row);
    }

    private bool HasOwnPosition(uint id) => transaction.OwnRow(SystemSpaces.SequenceData, OwnSequenceValues.Key(id)) != 0;

    private nint DefinitionRow(uint id) =>
        transaction.OwnRow(SystemSpaces.Sequence, OwnSequenceValues.Key(id)) is var row && !SpaceOverlay.IsTombstone(row) ? row : 0;

    private void Store(uint id, long last)
    {
        // The lock of the definition's row guards this one, which draws of others overwrite without any lock.
        if (transaction.Overwrite(SystemSpaces.SequenceData, OwnSequenceValues.DataRow(id, last)).Outcome != WriteOutcome.Done)
        {
            throw new DbException(SqlStates.LockNotAvailable, $"sequence {id} is being changed by another transaction");
        }

        values.Note(DefinitionRow(id), id, last, journal);
    }
}
