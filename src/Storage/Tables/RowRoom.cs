using Picodata.Core;

namespace Picodata.Storage;

/// <summary>Refuses writes that the memory for rows cannot take (docs/operate/sizing.md). Used under the gate.</summary>
/// <param name="freeReplaced">Frees the rows that commits have replaced, as far as nobody sees them.</param>
/// <param name="systemBytes">What the rows and indexes of system tables take.</param>
internal sealed class RowRoom(RowArena arena, Action freeReplaced, Func<long> systemBytes)
{
    /// <summary>The fewest gaps since the last snapshot began. Belongs to the thread of checkpoints.</summary>
    private long leastGaps;

    /// <summary>Bytes for rows and indexes. Any thread may change it.</summary>
    public long Limit
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>What system tables may use beyond the limit. Without them nobody could drop a table, or hear of the cluster.</summary>
    public long SystemMemory { get; set; }

    /// <summary>How far the gaps between rows may take the arena beyond the limit; 0 for any amount.</summary>
    public long GapLimit { get; set; }

    /// <inheritdoc cref="StorageOptions.LongestCommit"/>
    public long LongestCommit { get; set; } = long.MaxValue;

    /// <inheritdoc cref="Database.NameReplicaset"/>
    public string? Replicaset { get; set; }

    /// <summary>Bytes that deleted rows have left between others. Any thread may ask.</summary>
    public long Gaps => Math.Max(0, arena.TouchedBytes - arena.UsedBytes);

    /// <summary>True when gaps have used up half of the memory that they have beyond the limit. Any thread may ask.</summary>
    public bool HasManyGaps => GapLimit > 0 && arena.TouchedBytes - Limit > GapLimit / 2;

    /// <summary>Bytes that are left for blocks which use no gap. Any thread may ask.</summary>
    public long Free => Limit - (GapLimit == 0 ? arena.UsedBytes : Math.Max(arena.UsedBytes, arena.TouchedBytes - GapLimit));

    private string Place => Replicaset is null ? "" : $" at replicaset {Replicaset}";

    /// <summary>Throws 53200 unless so many bytes fit within the limit.</summary>
    public void Require(uint spaceId, long bytes)
    {
        bool isSystem = spaceId < SystemSpaces.FirstUserSpace;
        long limit = isSystem ? Limit + Math.Min(SystemMemory, long.MaxValue - Limit) : Limit;
        if (arena.UsedBytes + bytes <= limit)
        {
            return;
        }

        // After the limit was lowered, users' rows can exceed it by any amount. The statements that free them write system rows.
        freeReplaced();
        if (arena.UsedBytes + bytes > limit && !(isSystem && systemBytes() + bytes <= SystemMemory))
        {
            throw Full(
                limit,
                isSystem
                    ? "delete rows, or raise memtx_memory; for system tables --memtx-system-memory"
                    : "update fewer rows in one transaction, delete rows, or raise memtx_memory, whose default follows --memory-limit");
        }
    }

    /// <summary>Throws 53200 if a block would take the gaps beyond their memory. Gaps serve only blocks of their own size.</summary>
    public void RequireGap(int size)
    {
        if (Fits(size))
        {
            return;
        }

        freeReplaced();
        if (!Fits(size))
        {
            throw NoGap($"a row of {size} bytes");
        }
    }

    /// <summary>Throws 53200 unless a segment of a search index fits. Frees nothing, so any thread may ask.</summary>
    public void RequireSegment(int size)
    {
        if (arena.UsedBytes + size > Limit)
        {
            throw Full(Limit, "delete rows, or raise memtx_memory");
        }

        if (!Fits(size))
        {
            throw NoGap($"a search index of {size} bytes");
        }
    }

    /// <summary>True when a restart would replay many new gaps from the log. A snapshot is loaded without any.</summary>
    public bool WantsSnapshot()
    {
        long gaps = Gaps;
        leastGaps = Math.Min(leastGaps, gaps);
        return GapLimit > 0 && arena.TouchedBytes > Limit / 2 && gaps - leastGaps > GapLimit / 2;
    }

    /// <summary>Call it when a snapshot is complete.</summary>
    /// <param name="gapsBefore">The <see cref="Gaps"/> at its beginning.</param>
    public void NoteSnapshot(long gapsBefore) => leastGaps = gapsBefore;

    private bool Fits(int size) => GapLimit == 0 || arena.TouchedBytes + size - Limit <= GapLimit || arena.HasGapFor(size);

    private DbException Full(long limit, string hint) =>
        new(SqlStates.OutOfMemory, $"out of memory: rows and indexes use {arena.UsedBytes} bytes of {limit}{Place}", hint: hint);

    private DbException NoGap(string what) => new(
        SqlStates.OutOfMemory, $"out of memory: deleted rows have left {Gaps >> 20} MB of gaps{Place}, which {what} cannot use",
        hint: "restart the instance when it has finished its snapshot, which closes the gaps, or raise instance.memory_limit");
}
