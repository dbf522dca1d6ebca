using Picodata.Core;
using Picodata.Sql.Execution;

namespace Picodata.Sql.Functions;

/// <summary>
/// Memory that one statement holds for sorts, hash tables and kept rows; an estimate, checked against a limit, and taken from the
/// session's share in large portions.
/// </summary>
public sealed class StatementMemory
{
    /// <summary>Statements that hold less are not worth a look at what others have.</summary>
    private const long Portion = 64 << 10;

    private const long RowBytes = 32, FieldBytes = 24;

    private readonly MemoryShare share;
    private long taken;

    /// <param name="limit">Bytes; 0 or less means no limit.</param>
    /// <param name="share">Of the session; null: nobody counts.</param>
    public StatementMemory(long limit, MemoryShare? share = null)
    {
        Limit = limit;
        this.share = share ?? MemoryShare.Free;
    }

    /// <summary>Bytes; 0 or less means no limit.</summary>
    public long Limit { get; set; }

    /// <summary>The session's share, from which the memory is taken.</summary>
    internal MemoryShare Share => share;

    /// <summary>Bytes now held.</summary>
    public long Used { get; private set; }

    /// <summary>Most bytes held at once since the statement began.</summary>
    public long Peak { get; private set; }

    /// <summary>The bytes that can still be charged, under the limit and in the share.</summary>
    internal long Room => Math.Min(Limit > 0 ? Limit - Used : long.MaxValue, Math.Min(share.Room, 1L << 60) + taken - Used - (3 * Portion));

    /// <summary>True when three quarters of the memory are in use, and an operator that holds this much would do well to free it.</summary>
    internal bool IsShort(long held) => held > Portion / 4 && Room is var room && room < Used / 3 && held * 4 >= room;

    internal void Reset()
    {
        Used = 0;
        Peak = 0;
    }

    /// <summary>Between two calls of the session: what is not held any more goes back to the share.</summary>
    internal void Settle()
    {
        long held = Used <= Portion ? 0 : Used;
        if (taken > held)
        {
            share.GiveBack(taken - held);
            taken = held;
        }
    }

    /// <summary>The session is over.</summary>
    internal void End()
    {
        Reset();
        Settle();
    }

    /// <summary>Counts memory; 53200 when it would be over the limit, or more than the session's share has left.</summary>
    public void Charge(long bytes)
    {
        Used += bytes;
        if (Used <= Peak)
        {
            return;
        }

        Peak = Used;
        if (Limit > 0 && Used > Limit)
        {
            throw new DbException(SqlStates.OutOfMemory, $"statement needs more than its limit of {Limit} bytes of memory",
                hint: "reduce the rows that are sorted, grouped, joined or kept, or raise sql_statement_memory_max");
        }

        if (Used > taken + Portion)
        {
            long more = Math.Max(Used - taken, 4 * Portion);
            share.Take(more);
            taken += more;
        }
    }

    /// <summary>Counts memory that was given back.</summary>
    public void Release(long bytes) => Used -= bytes;

    /// <summary>Stops counting rows that outlive the statement, so that their new owner can take the bytes from the same share.</summary>
    internal void HandOver(long bytes)
    {
        Peak = Used = Math.Max(0, Used - bytes);
        Settle();
    }

    /// <summary>After a large value was computed, throws 53200 if the heap is nearly exhausted, and 57014 for a cancel.</summary>
    internal static void CheckHeapAfter(in Datum value)
    {
        // Measuring a nested value would cost more than the check.
        long bytes = value.Kind is DatumKind.Array or DatumKind.Record or DatumKind.Custom ? Portion : ReferencedBytes([value]);
        if (bytes > Portion)
        {
            RunningStatement.ThrowIfCancelled();
        }
        else if (bytes > Portion / 16)
        {
            RunningStatement.YieldIfLong();
        }
    }

    /// <summary>The bytes of the objects that these values refer to.</summary>
    internal static long ReferencedBytes(ReadOnlySpan<Datum> values) => SizeOf(values) - RowBytes - (values.Length * FieldBytes);

    /// <summary>Estimate of the bytes that a kept row takes.</summary>
    internal static long SizeOf(ReadOnlySpan<Datum> row)
    {
        long size = RowBytes + (row.Length * FieldBytes);
        foreach (ref readonly Datum value in row)
        {
            size += value.Kind switch
            {
                DatumKind.Text => 24 + (2L * value.AsText.Length),
                DatumKind.Bytes => 24 + value.AsBytes.Length,
                DatumKind.Numeric => 64,
                DatumKind.Custom => value.As<CustomValue>().Size,
                DatumKind.Uuid or DatumKind.Interval => 32,
                DatumKind.Array => 64 + SizeOf(value.AsArray.Elements),
                DatumKind.Record => SizeOf(value.AsRecord),
                _ => 0,
            };
        }

        return size;
    }
}

/// <summary>What one operator holds of the statement's memory, so that it can give back exactly that.</summary>
internal class MemoryAccount(StatementMemory memory)
{
    public long Charged { get; private set; }

    /// <param name="bytes">Negative for memory that is given back.</param>
    public virtual void Charge(long bytes)
    {
        Charged += bytes;
        memory.Charge(bytes);
    }

    public void ReleaseAll()
    {
        memory.Release(Charged);
        Charged = 0;
    }
}
