using System.Numerics;
using System.Runtime.InteropServices;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>
/// Recognizes stored rows whose key an earlier row had, so that a check of each key can skip them. It remembers the stored bytes of
/// short keys in a hash table of fixed size. So it may miss a repetition, but never reports a false one.
/// </summary>
internal sealed class SeenKeys
{
    private const int MostEntries = 1 << 18, MostProbes = 4;

    /// <summary>An entry has the key's length in its first byte. One word takes an integer of 32 bits, and four take a UUID.</summary>
    private const int NarrowWords = 1, WideWords = 4;

    private readonly int[] fields;
    private readonly int words;
    private readonly ulong[] entries;

    /// <param name="rows">An estimate.</param>
    public SeenKeys(TableDef table, IEnumerable<int> ordinals, long rows)
    {
        fields = [.. ordinals.Distinct().Order()];
        words = fields is [var only] && table.Columns[only].Type.Kind == DatumKind.Int ? NarrowWords : WideWords;
        entries = new ulong[BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(rows, MostProbes, MostEntries)) * words];
    }

    public bool IsRepeated(ReadOnlySpan<byte> tuple)
    {
        Span<ulong> key = stackalloc ulong[WideWords];
        key = key[..words];
        key.Clear();
        if (!TryWriteKey(tuple, MemoryMarshal.AsBytes(key)))
        {
            return false;
        }

        uint hash = 0;
        foreach (ulong word in key)
        {
            hash = BitOperations.Crc32C(hash, word);
        }

        Span<ulong> entry = default;
        for (int probe = 0; probe < MostProbes; probe++)
        {
            entry = entries.AsSpan((int)((hash + probe) * words & (entries.Length - 1)), words);
            if (entry.SequenceEqual(key))
            {
                return true;
            }

            if (entry[0] == 0)
            {
                break;
            }
        }

        key.CopyTo(entry);
        return false;
    }

    private bool TryWriteKey(ReadOnlySpan<byte> tuple, Span<byte> key)
    {
        var row = new TupleReader(tuple);
        int end = 1;
        foreach (int field in fields)
        {
            ReadOnlySpan<byte> value = row.Raw(field);
            if (value.IsEmpty || !value.TryCopyTo(key[end..]))
            {
                return false;
            }

            end += value.Length;
        }

        key[0] = (byte)end;
        return true;
    }
}
