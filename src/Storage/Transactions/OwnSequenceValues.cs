using System.Buffers.Binary;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// The last values of the sequences for which a transaction has a position of its own. They are rows of the transaction. A
/// rollback to a savepoint takes rows back, but it must not take values back. A value lives as long as the definition that it was drawn
/// under.
///
/// A statement writes one row of <c>_sequence_data</c> for its first value of a sequence, and stores later values in that same row.
/// </summary>
internal sealed unsafe class OwnSequenceValues
{
    private const int ValueSize = 1 + sizeof(long);

    /// <summary>By the address of the definition's row.</summary>
    private readonly Dictionary<nint, (uint Sequence, long Last)> values = [];

    /// <summary>By sequence. An entry exists while its two rows are the newest ones of the sequence.</summary>
    private readonly Dictionary<uint, NewestRow> newest = [];

    public static byte[] Key(uint sequence)
    {
        var writer = new MsgPackWriter(8);
        writer.WriteArrayHead(1);
        writer.WriteUInt64(sequence);
        return writer.ToArray();
    }

    /// <summary>A row of <c>_sequence_data</c>. Its value has a fixed width, so that another can replace it.</summary>
    public static byte[] DataRow(uint sequence, long value)
    {
        var writer = new MsgPackWriter(24);
        writer.WriteArrayHead(2);
        writer.WriteUInt64(sequence);
        WriteValue(writer.GetSpan(ValueSize), value);
        writer.Advance(ValueSize);
        return writer.ToArray();
    }

    /// <summary>Notes that the journal's newest write is a <see cref="DataRow"/> with this value.</summary>
    public void Note(nint definition, uint sequence, long last, Journal journal)
    {
        values[definition] = (sequence, last);
        int position = journal.Count - 1;
        newest[sequence] = new NewestRow(definition, SequenceDefinition.Read(RowArena.Span(definition)), journal[position].Row, position);
    }

    /// <summary>Draws the next value if the statement has written the sequence's newest row already; 2200H at the sequence's end.</summary>
    /// <param name="statementStart">The journal position of the statement's first write.</param>
    public SequenceRange? DrawAgain(uint sequence, int statementStart)
    {
        if (!newest.TryGetValue(sequence, out NewestRow? row) || row.Position < statementStart)
        {
            return null;
        }

        long value = row.Definition.After(hasValue: true, values[row.DefinitionRow].Last);
        values[row.DefinitionRow] = (sequence, value);
        WriteValue(new Span<byte>(RowArena.Data(row.Data), RowArena.Length(row.Data))[^ValueSize..], value);
        return new SequenceRange(sequence, value, row.Definition.Step, 1, 0);
    }

    /// <summary>The transaction writes a row or a tombstone, or takes one back.</summary>
    public void NoteChange(uint spaceId, nint row)
    {
        if (spaceId is SystemSpaces.Sequence or SystemSpaces.SequenceData)
        {
            RawTuple.ReadInteger(RawTuple.Field(RowArena.Data(row), 0), out ulong sequence);
            newest.Remove((uint)sequence);
        }
    }

    /// <summary>The write was taken back, and the address of its row may be used again.</summary>
    public void Forget(in JournalEntry entry)
    {
        NoteChange(entry.SpaceId, entry.Row);
        values.Remove(entry.Row);
    }

    /// <summary>The values whose definitions are the newest of their sequences.</summary>
    public List<(uint Sequence, long Last)> Current(Func<uint, nint> definitionOf) =>
        [.. values.Where(pair => definitionOf(pair.Value.Sequence) == pair.Key).Select(pair => pair.Value)];

    /// <summary>Tarantool takes MessagePack's signed forms for negative numbers only.</summary>
    private static void WriteValue(Span<byte> target, long value)
    {
        target[0] = value < 0 ? (byte)0xd3 : (byte)0xcf;
        BinaryPrimitives.WriteInt64BigEndian(target[1..], value);
    }

    /// <param name="Data">The row of <c>_sequence_data</c>.</param>
    /// <param name="Position">Its position in the journal.</param>
    private sealed record NewestRow(nint DefinitionRow, SequenceDefinition Definition, nint Data, int Position);
}
