using Picodata.Core;

namespace Picodata.Storage;

/// <summary>What a space takes.</summary>
/// <param name="Rows">Committed rows.</param>
/// <param name="RowBytes">Bytes of its rows, headers and rounding included.</param>
/// <param name="IndexBytes">Bytes of its trees.</param>
/// <param name="Writes">Rows that were put or deleted since the instance started.</param>
public readonly record struct SpaceStatistics(long Rows, long RowBytes, long IndexBytes, long Writes);

public sealed partial class Database
{
    internal Engine Engine { get; private init; } = null!;

    public SearchIndexes SearchIndexes { get; }

    /// <summary>A place in the directory where statements keep rows that do not fit in their memory.</summary>
    public Files.ScratchSpace NewScratchSpace(Func<bool> mayOpen) => new(environment.Files, Options.Directory, () => UsedMemory, mayOpen);

    /// <inheritdoc cref="StorageEnvironment.WorkMemory"/>
    public Core.MemoryShare WorkMemory => Engine.WorkMemory;

    /// <summary>The newest committed schema.</summary>
    public DatabaseSchema Schema => Engine.Schema;

    /// <summary>LSN of the newest commit that is applied in memory; not necessarily durable.</summary>
    public long AppliedLsn => Engine.AppliedLsn;

    /// <summary>Grows whenever commits are taken back, which a later wait for <see cref="AppliedLsn"/> would miss.</summary>
    public long Generation => Engine.Generation;

    /// <summary>Bytes of rows and indexes in use, of <see cref="StorageOptions.MemtxMemory"/>.</summary>
    public long UsedMemory => Engine.UsedMemory;

    /// <summary>Bytes that deleted rows have left between others. Only rows of their size can use them.</summary>
    public long GapMemory => Engine.Room.Gaps;

    /// <inheritdoc cref="RowRoom.HasManyGaps"/>
    public bool HasManyGaps => Engine.Room.HasManyGaps;

    /// <summary>The error for full memory names this replicaset: the client may be connected to another one.</summary>
    public void NameReplicaset(string name) => Engine.Room.Replicaset = name;

    /// <summary>Begins a transaction; it costs nothing until it reads or writes.</summary>
    public Transaction BeginTransaction(IsolationLevel isolation, bool readOnly) => new(Engine, isolation, readOnly);

    /// <summary>
    /// Next value of a sequence (a row of <c>_sequence</c>); not part of any transaction, never given out twice, not even
    /// after a crash: the advanced <c>_sequence_data</c> row precedes in the log every commit that could use the value.
    /// 2200H at its end. For sequences that the transaction itself made, see <see cref="Transaction.NextSequenceValue"/>.
    /// </summary>
    public long NextSequenceValue(uint sequenceId)
    {
        lock (Engine.Gate)
        {
            return Engine.Sequences.Next(sequenceId, 1).Next;
        }
    }

    /// <summary>The CACHE of a sequence's committed definition; 1 when it has none.</summary>
    public long CacheOfSequence(uint sequenceId)
    {
        lock (Engine.Gate)
        {
            return Engine.Sequences.CacheOf(sequenceId);
        }
    }

    /// <summary>Draws for another replicaset: as many values as CACHE says, or more if more are wanted at once.</summary>
    /// <param name="left">Of its last range. It is given back while it has values and is current.</param>
    /// <returns>The range, and the commit that must be durable before it is used.</returns>
    public (SequenceRange Range, long Number) NextSequenceRange(int wanted, SequenceRange left)
    {
        using Transaction drawing = BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        lock (Engine.Gate)
        {
            int most = (int)Math.Clamp(Engine.Sequences.CacheOf(left.SequenceId), wanted, SequenceRange.Longest);
            return (drawing.NextSequenceValues(left.SequenceId, most, left), drawing.ReadLsn);
        }
    }

    /// <summary>Call this with a random number before ranges leave the process, so that no other process takes them for its own.</summary>
    public void CountSequenceVersionsFrom(long first)
    {
        lock (Engine.Gate)
        {
            Engine.Sequences.CountVersionsFrom(first);
        }
    }

    /// <summary>setval: the next value will be behind <paramref name="value"/> (or it itself when not <paramref name="isCalled"/>).</summary>
    public void SetSequenceValue(uint sequenceId, long value, bool isCalled)
    {
        lock (Engine.Gate)
        {
            Engine.Sequences.Set(sequenceId, value, isCalled);
        }
    }

    /// <summary>Rows and bytes of a space; zero when there is none.</summary>
    public SpaceStatistics Statistics(uint spaceId) => Engine.Statistics(spaceId);

    /// <summary>Shows up to <paramref name="count"/> committed tuples from all over a space, each valid during its call; none when there is no such space.</summary>
    public void Sample(uint spaceId, int count, Action<ReadOnlySpan<byte>> take)
    {
        using ReadView view = Engine.OpenReadView();
        foreach (nint row in TreeSample.Take(view.Catalog.Find(spaceId)?.Primary is { } tree ? view.RootOf(tree) : 0, count))
        {
            take(RowArena.Span(row));
        }
    }
}
