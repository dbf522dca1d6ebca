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

    /// <summary>Bytes now held.</summary>
    public long Used { get; private set; }

    /// <summary>Most bytes held at once since the statement began.</summary>
    public long Peak { get; private set; }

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
                hint: "reduce the rows that are sorted, grouped, joined or kept, or raise the limit");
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

    /// <summary>Estimate of the bytes that a kept row takes.</summary>
    internal static long SizeOf(ReadOnlySpan<Datum> row)
    {
        long size = 32 + (row.Length * 24L);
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
internal sealed class MemoryAccount(StatementMemory memory)
{
    private long charged;

    public void Charge(long bytes)
    {
        charged += bytes;
        memory.Charge(bytes);
    }

    public void ReleaseAll()
    {
        memory.Release(charged);
        charged = 0;
    }
}
