using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Sequences: definitions in <c>_sequence</c>, last values in <c>_sequence_data</c>. All calls under the gate.
///
/// Q1 The value in the logged row is at or beyond every value that was given out: one row is logged for up to 32 values, so after a
/// crash up to 31 are skipped and none repeats. Q2 A value given out is never given out again by this process, even when the commit
/// of its row was taken back.
/// </summary>
internal sealed unsafe class SequenceTable(Engine engine)
{
    private const int LogAhead = 32;

    private readonly Dictionary<uint, State> states = [];
    private bool isLogging;
    private long lastVersion;

    /// <summary>Up to so many values in a row; fewer at the sequence's end.</summary>
    /// <param name="altered">The drawing transaction's own definition, if it has one.</param>
    public SequenceRange Next(uint id, int most, SequenceDefinition? altered = null)
    {
        State state = Find(id);
        SequenceDefinition sequence = altered ?? state.Definition;
        int steps = 0;
        long first = sequence.After(state.HasValue, state.Value), last = most == 1 ? first : sequence.Ahead(first, most - 1, out steps);
        if (state.Left <= steps || sequence != state.LoggedBy)
        {
            Log(id, sequence.Ahead(last, LogAhead - 1, out int count));
            (state.Left, state.LoggedBy) = (steps + 1 + count, sequence);
        }

        state.Left -= steps + 1;
        state.Value = last;
        state.HasValue = true;
        state.IsUncalled = false;
        return new SequenceRange(id, first, sequence.Step, steps + 1, state.Version);
    }

    /// <summary>False when the sequence was set or changed since the range was drawn, or its logged row may have been taken back.</summary>
    public bool IsCurrent(SequenceRange range) => states.GetValueOrDefault(range.SequenceId)?.Version == range.Version;

    /// <summary>The CACHE of a sequence's committed definition; 1 when it has none.</summary>
    public long CacheOf(uint id) => Math.Max(1, DefinitionOf(id)?.Cache ?? 1);

    /// <summary>The committed definition, or null if there is none.</summary>
    public SequenceDefinition? DefinitionOf(uint id) =>
        engine.Catalog.FindById(SystemSpaces.Sequence, id) is not 0 and var row ? SequenceDefinition.Read(RowArena.Span(row)) : null;

    /// <summary>The last value of a committed sequence, or null if there is none.</summary>
    public long? LastOf(uint id) =>
        DefinitionOf(id) is not null && (states.GetValueOrDefault(id) ?? Read(id)) is { HasValue: true } state ? state.Value : null;

    public void Set(uint id, long value, bool isCalled)
    {
        State state = Find(id);
        long last = state.Definition.Last(value, isCalled);
        Log(id, last);
        state.Value = last;
        state.HasValue = true;
        state.IsUncalled = !isCalled;
        (state.Left, state.Version) = (0, ++lastVersion);
    }

    /// <summary>Where the sequence stands. Keeps no state: on a replica that would fall behind.</summary>
    public SequenceValue Peek(uint id)
    {
        State state = states.GetValueOrDefault(id) ?? Read(id);
        return state.Definition.Position(state.HasValue, state.Value, state.IsUncalled);
    }

    /// <summary>Commits were taken back. They may have logged values ahead, changed a definition, or set a sequence back.</summary>
    public void FollowUndo()
    {
        foreach ((uint id, State state) in states)
        {
            if (DefinitionOf(id) is null)
            {
                states.Remove(id);
                continue;
            }

            State stored = Read(id);
            (state.Definition, state.Left, state.Version) = (stored.Definition, 0, ++lastVersion);
            if (stored.Logged != state.Logged && stored.HasValue
                && !stored.Definition.HasReached(state.HasValue ? state.Value : null, stored.Value))
            {
                (state.HasValue, state.Value, state.IsUncalled) = (true, stored.Value, false);
            }

            state.Logged = stored.Logged;
        }
    }

    /// <summary>Makes the versions of later ranges differ from those of other processes.</summary>
    public void CountVersionsFrom(long first) => lastVersion = first;

    /// <summary>Somebody else gives out values: what is known here may be behind.</summary>
    public void Forget() => states.Clear();

    public void LogExactValues()
    {
        foreach ((uint id, State state) in states)
        {
            if (state.Left > 0 && state.HasValue)
            {
                Log(id, state.Value);
                state.Left = 0;
            }
        }
    }

    /// <summary>A transaction is changing a sequence.</summary>
    public void Changed(in JournalEntry entry)
    {
        if (isLogging || entry.SpaceId is not (SystemSpaces.Sequence or SystemSpaces.SequenceData))
        {
            return;
        }

        RawTuple.ReadInteger(RawTuple.Field(RowArena.Data(entry.Row), 0), out ulong bits);
        if (!states.TryGetValue((uint)bits, out State? state))
        {
            return;
        }

        if (entry.SpaceId == SystemSpaces.SequenceData || entry.Kind == JournalKind.Delete)
        {
            states.Remove((uint)bits);
        }
        else
        {
            (state.Left, state.Version) = (0, ++lastVersion);
            state.Definition = SequenceDefinition.Read(RowArena.Span(entry.Row));
        }
    }

    private State Find(uint id)
    {
        if (!states.TryGetValue(id, out State? state))
        {
            states.Add(id, state = Read(id));
            state.Version = ++lastVersion;
        }

        return state;
    }

    private State Read(uint id)
    {
        nint definition = engine.Catalog.FindById(SystemSpaces.Sequence, id);
        if (definition == 0)
        {
            throw new DbException(SqlStates.UndefinedTable, $"sequence {id} does not exist");
        }

        nint data = engine.Catalog.FindById(SystemSpaces.SequenceData, id);
        long? logged = data == 0 ? null : SequenceDefinition.ReadValue(RowArena.Span(data));
        return new State(SequenceDefinition.Read(RowArena.Span(definition))) { HasValue = data != 0, Value = logged ?? 0, Logged = logged };
    }

    private void Log(uint id, long value)
    {
        isLogging = true;
        try
        {
            engine.CommitRow(SystemSpaces.SequenceData, SequenceDefinition.DataRow(id, value));
            states[id].Logged = value;
        }
        finally
        {
            isLogging = false;
        }
    }

    private sealed class State(SequenceDefinition definition)
    {
        public SequenceDefinition Definition { get; set; } = definition;

        public bool HasValue { get; set; }

        /// <summary>Last value given out.</summary>
        public long Value { get; set; }

        /// <summary>The value is the one before that which setval has named. The files do not tell this.</summary>
        public bool IsUncalled { get; set; }

        /// <summary>The value of its row, when that was last read or written here.</summary>
        public long? Logged { get; set; }

        /// <summary>Values that may be given out before a row must be logged.</summary>
        public int Left { get; set; }

        /// <summary>The definition whose steps <see cref="Left"/> counts.</summary>
        public SequenceDefinition? LoggedBy { get; set; }

        /// <summary>Of the ranges that may still be used.</summary>
        public long Version { get; set; }
    }
}

/// <summary>A row of <c>_sequence</c>: [id, owner, name, step, min, max, start, cache, cycle].</summary>
internal sealed record SequenceDefinition(string Name, long Step, long Min, long Max, long Start, long Cache, bool Cycle)
{
    public static SequenceDefinition Read(ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        reader.ReadArrayHead();
        reader.Skip();
        reader.Skip();
        string name = reader.ReadString();
        long step = reader.ReadInt64(), min = reader.ReadInt64(), max = reader.ReadInt64(), start = reader.ReadInt64();
        return new SequenceDefinition(name, step, min, max, start, reader.ReadInt64(), reader.ReadBoolean());
    }

    public static long ReadValue(ReadOnlySpan<byte> dataTuple)
    {
        var reader = new MsgPackReader(dataTuple);
        reader.ReadArrayHead();
        reader.Skip();
        return reader.ReadInt64();
    }

    public static byte[] DataRow(uint id, long value)
    {
        var writer = new MsgPackWriter(24);
        writer.WriteArrayHead(2);
        writer.WriteUInt64(id);
        writer.WriteInt64(value);
        return writer.ToArray();
    }

    /// <summary>True if the draw after a position repeats no value that the earlier definition would not repeat.</summary>
    public bool Continues(SequenceDefinition earlier, long? position)
    {
        Int128 next = position is { } last ? (Int128)last + Step : Start;
        bool wraps = Cycle && (Step > 0 ? next > Max : next < Min);
        return Math.Sign(Step) == Math.Sign(earlier.Step) && (!wraps || (earlier.Cycle && (Min, Max) == (earlier.Min, earlier.Max)));
    }

    /// <summary>True if a position is at a value or beyond it, in the sequence's direction.</summary>
    public bool HasReached(long? position, long value) => Step > 0 ? position >= value : position <= value;

    /// <summary>The value behind one; 2200H at the end of a sequence that does not cycle.</summary>
    public long After(bool hasValue, long value)
    {
        Int128 next = hasValue ? (Int128)value + Step : Start;
        if (next >= Min && next <= Max)
        {
            return (long)next;
        }

        // setval without is_called may stand before the beginning
        if ((Step > 0 && next < Min) || (Step < 0 && next > Max))
        {
            return Step > 0 ? Min : Max;
        }

        if (Cycle)
        {
            return Step > 0 ? Min : Max;
        }

        string end = Step > 0 ? $"maximum value of sequence \"{Name}\" ({Max})" : $"minimum value of sequence \"{Name}\" ({Min})";
        throw new DbException(SqlStates.SequenceGeneratorLimitExceeded, $"nextval: reached {end}");
    }

    /// <summary>The value up to <paramref name="steps"/> steps on, not beyond the end; how many steps that are.</summary>
    public long Ahead(long value, int steps, out int count)
    {
        Int128 room = Step > 0 ? ((Int128)Max - value) / Step : ((Int128)value - Min) / -(Int128)Step;
        count = room < steps ? (int)room : steps;
        return (long)(value + ((Int128)Step * count));
    }

    /// <summary>The stored value as setval would be given it. One that is out of bounds stands a step before the next.</summary>
    public SequenceValue Position(bool hasValue, long last, bool isUncalled) =>
        !hasValue ? new SequenceValue(Start, false)
        : isUncalled || (Step > 0 ? last < Min : last > Max) ? new SequenceValue((long)Int128.Clamp((Int128)last + Step, Min, Max), false)
        : new SequenceValue(last, true);

    /// <summary>The last value given out after setval; 22003 when it is out of bounds.</summary>
    public long Last(long value, bool isCalled)
    {
        if (value < Min || value > Max)
        {
            throw new DbException(SqlStates.NumericValueOutOfRange, $"setval: value {value} is out of bounds for sequence \"{Name}\" ({Min}..{Max})");
        }

        Int128 last = isCalled ? value : (Int128)value - Step;
        return last < long.MinValue ? long.MinValue : last > long.MaxValue ? long.MaxValue : (long)last;
    }
}
