using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Numbers different keys from 0, in the order in which they come. NULL equals NULL. Many threads may look while none adds.</summary>
internal sealed class KeyTable((DatumKind Kind, ColumnForm Form)[] keys)
{
    private const ulong Mix = 0x9e3779b97f4a7c15, HashPart = 0xffffffff00000000;
    private const int FirstSlots = 64, SparseUpTo = 1 << 14, RowsAhead = 8;

    private static readonly ulong Seed = (ulong)string.GetHashCode("differs between processes");

    private readonly Part[] parts = Array.ConvertAll(keys, key => new Part(key.Kind, key.Form));

    /// <summary>The high half of a key's hash, and its number plus one; 0 is free. The hash's highest bits say where the search begins.</summary>
    private ulong[] slots = new ulong[FirstSlots];
    private int shift = 64 - int.Log2(FirstSlots);

    public KeyTable(BatchExpression[] keys)
        : this(Array.ConvertAll(keys, PartFor))
    {
    }

    public int Count { get; private set; }

    /// <summary>An estimate of the memory that it holds.</summary>
    public long Bytes => (8L * slots.Length) + parts.Sum(static part => part.Bytes);

    public static (DatumKind Kind, ColumnForm Form) PartFor(BatchExpression key) => (key.Kind, key.KeyForm);

    /// <summary>The keys of a batch, in the forms that this table keeps.</summary>
    public BatchColumn[] KeysOf(Batch batch, BatchExpression[] expressions)
    {
        var columns = new BatchColumn[expressions.Length];
        for (int part = 0; part < columns.Length; part++)
        {
            BatchColumn given = columns[part] = batch.Column(expressions[part]);
            if (given.Form != parts[part].Form)
            {
                columns[part] = batch.NewColumn(given.Kind);
                for (int i = 0; i < batch.Count; i++)
                {
                    columns[part].Set(i, given[i]);
                }
            }
        }

        return columns;
    }

    /// <summary>The keys with some numbers that follow each other.</summary>
    public BatchColumn[] Read(Batch room, int first, int count) => Array.ConvertAll(parts, part => part.Read(room, first, count));

    /// <summary>The number of each row's key. A new key gets the next one, or -1 when it is not to be added.</summary>
    [SkipLocalsInit]
    public void Find(BatchColumn[] columns, Span<int> numbers, bool adds)
    {
        Span<ulong> hashes = stackalloc ulong[Batch.Size];
        hashes = hashes[..numbers.Length];
        hashes.Fill(Seed);
        foreach (BatchColumn column in columns)
        {
            Hash(column, hashes);
        }

        for (int row = 0; row < hashes.Length; row++)
        {
            if (Sse.IsSupported && slots.Length > SparseUpTo && row + RowsAhead < hashes.Length)
            {
                Prefetch(ref slots[hashes[row + RowsAhead] >> shift]);
            }

            ulong hash = hashes[row] & HashPart, slot;
            int at = (int)(hash >> shift);
            while ((slot = slots[at]) != 0 && ((slot & HashPart) != hash || !IsSame(columns, row, (int)slot - 1)))
            {
                at = (at + 1) & (slots.Length - 1);
            }

            numbers[row] = slot != 0 || !adds ? (int)slot - 1 : Add(columns, row, hash, at);
        }
    }

    /// <summary>No harm is done when the collector moves the array meanwhile.</summary>
    private static unsafe void Prefetch(ref ulong slot) => Sse.Prefetch0(Unsafe.AsPointer(ref slot));

    private static void Hash(BatchColumn column, Span<ulong> hashes)
    {
        long[] bits = column.Bits;
        if (column.Form == ColumnForm.Bits && column.Nulls.IsEmpty)
        {
            for (int i = 0; i < hashes.Length; i++)
            {
                hashes[i] = Join(hashes[i], (ulong)bits[i]);
            }

            return;
        }

        for (int i = 0; i < hashes.Length; i++)
        {
            hashes[i] = Join(hashes[i], column.Nulls.Has(i) ? Mix
                : column.Form == ColumnForm.Bits ? (ulong)bits[i]
                : column.Form == ColumnForm.Utf8 ? HashText(bits[i], column.Sizes[i])
                : (ulong)RowEquality.HashOf(column.Values.AsSpan(i, 1)));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Join(ulong hash, ulong value)
    {
        ulong product = (hash ^ value) * Mix;
        return (product ^ (product >> 32)) * Mix;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong HashText(long address, int length)
    {
        ulong hash = RowFields.Tail(address, length);
        for (length -= 8; length > 0; length -= 8)
        {
            hash = Join(hash, Seed) ^ RowFields.Tail(address, length);
        }

        return hash;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsSame(BatchColumn[] columns, int row, int number)
    {
        for (int i = 0; i < columns.Length; i++)
        {
            if (!parts[i].IsSame(columns[i], row, number))
            {
                return false;
            }
        }

        return true;
    }

    private int Add(BatchColumn[] columns, int row, ulong hash, int at)
    {
        for (int i = 0; i < parts.Length; i++)
        {
            parts[i].Add(columns[i], row, Count);
        }

        slots[at] = hash | (uint)++Count;

        // a small table stays sparse: most keys that it lacks then meet a free slot at once
        if (Count > slots.Length / (slots.Length < SparseUpTo ? 8 : 2))
        {
            Grow();
        }

        return Count - 1;
    }

    private void Grow()
    {
        ulong[] before = slots;
        (slots, shift) = (new ulong[before.Length * 2], shift - 1);
        foreach (ulong slot in before)
        {
            if (slot != 0)
            {
                int at = (int)(slot >> shift);
                while (slots[at] != 0)
                {
                    at = (at + 1) & (slots.Length - 1);
                }

                slots[at] = slot;
            }
        }
    }

    /// <summary>One column of all keys.</summary>
    private sealed class Part(DatumKind kind, ColumnForm form)
    {
        private const int Null = -1;

        private long[] bits = [];
        private int[] sizes = [];
        private Datum[] values = [];
        private long valueBytes;

        public ColumnForm Form => form;

        public long Bytes => (12L * sizes.Length) + valueBytes;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool IsSame(BatchColumn column, int row, int number)
        {
            int size = sizes[number];
            if (size == Null || column.Nulls.Has(row))
            {
                return size == Null && column.Nulls.Has(row);
            }

            return form switch
            {
                ColumnForm.Bits => bits[number] == column.Bits[row],
                ColumnForm.Utf8 => size == column.Sizes[row] && (size <= 8
                    ? RowFields.Tail(bits[number], size) == RowFields.Tail(column.Bits[row], size)
                    : bits[number] == column.Bits[row] || RowFields.Text(bits[number], size).SequenceEqual(column.Text(row))),
                _ => RowEquality.Same(values[number], column.Values[row]),
            };
        }

        public void Add(BatchColumn column, int row, int number)
        {
            if (number == sizes.Length)
            {
                int room = Math.Max(16, 2 * number);
                Array.Resize(ref sizes, room);
                Array.Resize(ref bits, form == ColumnForm.Values ? 0 : room);
                Array.Resize(ref values, form == ColumnForm.Values ? room : 0);
            }

            sizes[number] = column.Nulls.Has(row) ? Null : form == ColumnForm.Utf8 ? column.Sizes[row] : 0;
            if (form == ColumnForm.Values)
            {
                values[number] = column.Values[row];
                valueBytes += StatementMemory.SizeOf(values.AsSpan(number, 1));
            }
            else
            {
                bits[number] = column.Bits[row];
            }
        }

        public BatchColumn Read(Batch room, int first, int count)
        {
            BatchColumn column = room.NewColumn(kind, form);
            for (int i = 0; i < count; i++)
            {
                column.Nulls.Add(i, sizes[first + i] == Null);
            }

            if (form == ColumnForm.Values)
            {
                values.AsSpan(first, count).CopyTo(column.Values);
            }
            else
            {
                bits.AsSpan(first, count).CopyTo(column.Bits);
                sizes.AsSpan(first, count).CopyTo(column.Sizes);
            }

            return column;
        }
    }
}
