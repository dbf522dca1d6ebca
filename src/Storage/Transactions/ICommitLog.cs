namespace Picodata.Storage;

/// <summary>What a logged row does; the values are the request types of the files.</summary>
public enum LoggedOperation : byte { Insert = 2, Replace = 3, Delete = 5 }

/// <summary>One row of a commit as the log must write it.</summary>
internal readonly ref struct LoggedRow(LoggedOperation operation, uint spaceId, bool isLocal, ReadOnlySpan<byte> bytes)
{
    public LoggedOperation Operation { get; } = operation;

    public uint SpaceId { get; } = spaceId;

    /// <summary>Row of a replica-local space (group 1).</summary>
    public bool IsLocal { get; } = isLocal;

    /// <summary>Insert, Replace: the tuple. Delete: the primary key. A MessagePack array.</summary>
    public ReadOnlySpan<byte> Bytes { get; } = bytes;
}

/// <summary>
/// The log as the engine sees it. All calls come under <see cref="Engine.Gate"/>, in commit order, and never block on the disk.
/// Lock order: gate first, then the log's own locks.
/// </summary>
internal interface ICommitLog
{
    /// <summary>Throws the error that a commit must get now (58030 after a failed sync, 53100 ...), before anything is applied.</summary>
    void EnsureWritable();

    /// <summary>
    /// Takes one applied transaction: assigns its LSNs, and queues its <see cref="LoggedRows"/>. Returns the number that
    /// <c>WaitDurableAsync</c> waits for (the LSN of its last row). Numbers only grow. The log hands
    /// <paramref name="undo"/> back to exactly one of <see cref="Engine.Release"/> (durable) or <see cref="Engine.Undo"/> (taken back).
    /// When it throws, the engine takes the commit back itself and the log keeps nothing.
    /// </summary>
    long Append(CommitUndo undo);

    /// <summary>
    /// Takes one applied transaction that has nothing to log. It may rest on the newest commit before it, whose number it shares, so it is durable or taken back with that one;
    /// <paramref name="undo"/> is handed back as by <see cref="Append"/>.
    /// </summary>
    void Follow(long number, CommitUndo undo);

    /// <summary>True when the log is idle, and leaves the next write to the calling thread. That must call <see cref="WriteTurn"/> then, whatever happens.</summary>
    bool TryTakeTurn() => false;

    /// <summary>Writes and syncs what was appended since <see cref="TryTakeTurn"/>. Called outside of the gate. Waiters hear of failures; it never throws.</summary>
    void WriteTurn()
    {
    }
}
