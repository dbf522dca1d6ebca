using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Picodata.Sql.Execution;

/// <summary>One bit for each row of a batch.</summary>
internal struct RowMask(Vector512<ulong> bits)
{
    private Vector512<ulong> bits = bits;

    [UnscopedRef]
    public Span<ulong> Words => MemoryMarshal.CreateSpan(ref Unsafe.As<Vector512<ulong>, ulong>(ref bits), Batch.Size / 64);

    public readonly bool IsEmpty => bits == Vector512<ulong>.Zero;

    public int Count
    {
        get
        {
            int count = 0;
            foreach (ulong word in Words)
            {
                count += BitOperations.PopCount(word);
            }

            return count;
        }
    }

    public static RowMask operator &(RowMask left, RowMask right) => new(left.bits & right.bits);

    public static RowMask operator |(RowMask left, RowMask right) => new(left.bits | right.bits);

    /// <summary>The rows of the left that the right does not have.</summary>
    public static RowMask operator -(RowMask left, RowMask right) => new(left.bits & ~right.bits);

    /// <summary>The first rows.</summary>
    public static RowMask First(int count)
    {
        RowMask mask = default;
        for (int word = 0; count > 0; word++, count -= 64)
        {
            mask.Words[word] = count >= 64 ? ulong.MaxValue : (1UL << count) - 1;
        }

        return mask;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Has(int row) => ((Words[row >> 6] >> row) & 1) != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(int row, bool isIn = true) => Words[row >> 6] |= (isIn ? 1UL : 0) << row;

    /// <summary>Writes down the numbers of the rows, in order; gives how many they are.</summary>
    public int ListRows(Span<int> rows)
    {
        int count = 0, first = 0;
        foreach (ulong word in Words)
        {
            for (ulong rest = word; rest != 0; rest &= rest - 1)
            {
                rows[count++] = first + BitOperations.TrailingZeroCount(rest);
            }

            first += 64;
        }

        return count;
    }
}
