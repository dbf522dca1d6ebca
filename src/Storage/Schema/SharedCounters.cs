using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Rows <c>[key, number]</c> of <c>_schema</c> that only rise, such as the last id of a space. Transactions raise them without a lock.
/// A commit stores the higher of its own number and the committed one.
/// </summary>
internal static unsafe class SharedCounters
{
    private const byte UInt32Head = 0xce;

    /// <summary>The number has a fixed width, so that the commit can replace it.</summary>
    public static byte[] Row(string key, uint number)
    {
        var row = new MsgPackWriter(32);
        row.WriteArrayHead(2);
        row.WriteString(key);
        Span<byte> value = [UInt32Head, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(value[1..], number);
        row.WriteRaw(value);
        return row.ToArray();
    }

    public static uint NumberOf(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        reader.Skip();
        return reader.ReadUInt32();
    }

    /// <summary>Under the gate, before a commit applies its writes.</summary>
    public static void KeepHighest(Journal journal, Engine engine)
    {
        foreach (int position in CollectionsMarshal.AsSpan(journal.Counters))
        {
            nint own = journal[position].Row;
            if (engine.Catalog.Find(SystemSpaces.Schema)!.Primary!.FindRow(RowArena.Data(own)) is not 0 and var other)
            {
                var number = new Span<byte>(RowArena.Data(own), RowArena.Length(own))[^sizeof(uint)..];
                BinaryPrimitives.WriteUInt32BigEndian(number, Math.Max(NumberOf(RowArena.Span(own)), NumberOf(RowArena.Span(other))));
            }
        }
    }
}
