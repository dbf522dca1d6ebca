using System.Buffers.Binary;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// Sorts entries by their keys, then by their places. It turns one key at a time into numbers that keep its order, sorts by these, and goes
/// on with the entries that are still tied. Comparing the entries themselves would miss the processor's cache at each step.
/// </summary>
internal readonly struct KeySort(SortOrder order, ExecutionContext context)
{
    /// <summary>Fewer entries are compared directly, and so are those that are still tied after this many rounds.</summary>
    private const int FewEntries = 24, MostRounds = 16;

    private const ulong SignBit = 1UL << 63;

    public static void Sort(Span<SortEntry> entries, SortOrder order, ExecutionContext context) =>
        new KeySort(order, context).Sort(entries, key: 0, round: 0);

    private void Sort(Span<SortEntry> entries, int key, int round)
    {
        StackGuard.Check();
        if (entries.Length < FewEntries || round == MostRounds || NumbersOf(entries, key) is not { } numbers)
        {
            Compare(entries);
            return;
        }

        int[] places = [.. Enumerable.Range(0, entries.Length)];
        Array.Sort(numbers, places);
        SortEntry[] unsorted = entries.ToArray();
        for (int i = 0; i < entries.Length; i++)
        {
            entries[i] = unsorted[places[i]];
        }

        for (int start = 0, end = 0; start < entries.Length && key < order.Keys.Length; start = end)
        {
            context.CheckCancelled();
            while (end < entries.Length && numbers[end] == numbers[start])
            {
                end++;
            }

            Span<SortEntry> tied = entries[start..end];
            if (tied.Length > 1)
            {
                Sort(tied, tied.Length >= FewEntries && AreEqual(tied, key) ? key + 1 : key, round + 1);
            }
        }
    }

    private bool AreEqual(Span<SortEntry> entries, int key)
    {
        foreach (SortEntry entry in entries)
        {
            if (SortOrder.Compare(entry.Keys[key], entries[0].Keys[key], order.Keys[key]) != 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// A lower number means an earlier entry, and equal numbers say nothing. Returns null when the values have no such numbers.
    /// </summary>
    private ulong[]? NumbersOf(Span<SortEntry> entries, int key)
    {
        ulong[] numbers = new ulong[entries.Length];
        if (key == order.Keys.Length)
        {
            for (int i = 0; i < entries.Length; i++)
            {
                numbers[i] = (ulong)entries[i].Place;
            }

            return numbers;
        }

        (Datum first, int shared) = CommonStart(entries, key);
        SortKeyShape shape = order.Keys[key];
        for (int i = 0; i < entries.Length; i++)
        {
            RunningStatement.ThrowIfCancelled(i + 1);
            ref readonly Datum value = ref entries[i].Keys[key];
            ulong number = 0;
            if (!value.IsNull && !TryNumber(value, first, shared, out number))
            {
                return null;
            }

            numbers[i] = value.IsNull ? (shape.NullsFirst ? 0 : ulong.MaxValue) : shape.Descending ? ~number : number;
        }

        return numbers;
    }

    /// <summary>The first value that is not NULL, and for texts the length of the beginning that all share.</summary>
    private static (Datum First, int Shared) CommonStart(Span<SortEntry> entries, int key)
    {
        (Datum first, int shared) = (Datum.Null, int.MaxValue);
        foreach (SortEntry entry in entries)
        {
            Datum value = entry.Keys[key];
            first = first.IsNull ? value : first;
            if (!first.IsNull && (first.Kind != DatumKind.Text || shared == 0))
            {
                break;
            }

            shared = value.Kind == DatumKind.Text ? Math.Min(shared, value.AsText.AsSpan().CommonPrefixLength(first.AsText)) : shared;
        }

        bool splitsCharacter = first.Kind == DatumKind.Text && shared > 0 && char.IsHighSurrogate(first.AsText[shared - 1]);
        return (first, splitsCharacter ? shared - 1 : shared);
    }

    private static bool TryNumber(in Datum value, in Datum first, int shared, out ulong number)
    {
        number = (ulong)value.AsInt ^ SignBit;
        switch (value.Kind == first.Kind ? value.Kind : DatumKind.Null)
        {
            case DatumKind.Int or DatumKind.Bool or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp:
                return true;
            case DatumKind.Double:
                ulong bits = BitConverter.DoubleToUInt64Bits(value.AsDouble + 0.0);
                number = double.IsNaN(value.AsDouble) ? ulong.MaxValue : value.AsDouble < 0 ? ~bits : bits | SignBit;
                return true;
            case DatumKind.Numeric:
                bool isSmall = value.AsNumeric.TryGetSmall(out Int128 unscaled) && value.AsNumeric.IsFinite;
                number = (ulong)unscaled ^ SignBit;
                return isSmall && unscaled == (long)unscaled && value.AsNumeric.Scale == first.AsNumeric.Scale;
            case DatumKind.Text:
                Span<byte> start = stackalloc byte[sizeof(ulong) + 4];
                start.Clear();
                ReadOnlySpan<char> rest = value.AsText.AsSpan(shared);
                System.Text.Unicode.Utf8.FromUtf16(rest[..Math.Min(rest.Length, start.Length)], start, out _, out _);
                number = BinaryPrimitives.ReadUInt64BigEndian(start);
                return true;
            default:
                return false;
        }
    }

    private void Compare(Span<SortEntry> entries)
    {
        (SortOrder by, ExecutionContext running) = (order, context);
        try
        {
            entries.Sort((x, y) =>
            {
                running.CheckCancelled();
                return by.Compare(x, y);
            });
        }
        catch (InvalidOperationException failed) when (failed.InnerException is DbException inner)
        {
            throw new DbException(inner.SqlState, inner.Message, inner.Detail, inner.Hint, inner.Position, failed);
        }
    }
}
