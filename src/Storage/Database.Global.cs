using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>Global rows (docs/internals/global-rows.md): the home replicaset picks them out of its log, others keep a <see cref="GlobalCopy"/>.</summary>
public sealed partial class Database
{
    private volatile DefinitionsMark definitions = new((-1, 0, 0), 0);
    private long notedDefinitions;
    private long positionNotes;

    /// <summary>On the home replicaset: an LSN of the log that is not before the newest change of a definition, and stays as it is until the next one.</summary>
    public long DefinitionsLsn
    {
        get
        {
            if (definitions.State != DefinitionsState)
            {
                lock (Engine.Gate)
                    definitions = new DefinitionsMark(DefinitionsState, pipeline.LogLsn);
            }
            return definitions.Lsn;
        }
    }

    /// <summary>A definition that is an ordinary row here, such as a type, has changed: <see cref="DefinitionsLsn"/> is not before it from now on.</summary>
    public void NoteDefinitions() => Interlocked.Increment(ref notedDefinitions);

    /// <summary>Up to where this replicaset has the global rows of another; null before it had any, and on the home replicaset.</summary>
    public GlobalPosition? GlobalPosition()
    {
        using ReadView view = Engine.OpenReadView();
        return GlobalCopy.Read(view);
    }

    /// <summary>On another replicaset than the home: goes on with the copy of global rows.</summary>
    public GlobalCopy ContinueGlobalCopy() => new(Engine, () => Interlocked.Increment(ref positionNotes));

    /// <summary>Changes with every commit, except with those that only note a position in the home's log.</summary>
    public long Activity => ActivityAt(LogLsn);

    /// <summary><see cref="Activity"/> at a recent LSN, or less.</summary>
    public long ActivityAt(long lsn) => lsn - Volatile.Read(ref positionNotes);

    /// <summary>On the home replicaset: appends the global rows out of rows of the log with an LSN above <paramref name="afterLsn"/> and not above <paramref name="lastLsn"/>.</summary>
    /// <returns>True when some of them define or truncate a table.</returns>
    public bool CopyGlobal(ReadOnlySpan<byte> rows, long afterLsn, long lastLsn, MsgPackWriter target)
    {
        using ReadView view = Engine.OpenReadView();
        return new GlobalRows(view).Copy(rows, afterLsn, lastLsn, target);
    }

    /// <summary>On the home replicaset: an image of the global rows at this moment; the caller disposes of it.</summary>
    public DatabaseImage OpenGlobalImage()
    {
        ReadView view;
        VClock clock;
        long lsn;
        lock (Engine.Gate)
            (view, clock, lsn) = (Engine.OpenReadView(), pipeline.AppliedClock, pipeline.LogLsn);
        return new DatabaseImage(view, clock, LogComponent, lsn, isGlobal: true);
    }

    /// <summary>The generation changes when commits are taken back. The log may then end before the mark.</summary>
    private (long, long, long) DefinitionsState => (Engine.Catalog.Version, Volatile.Read(ref notedDefinitions), Engine.Generation);

    /// <summary>What the log had when a version of the catalog was first asked about.</summary>
    private sealed record DefinitionsMark((long, long, long) State, long Lsn);
}
