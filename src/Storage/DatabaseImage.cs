using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// The shared rows of a database at one commit, or the global ones among them, in the order of a snapshot. While it is open, nobody waits for it; rows that are replaced meanwhile are
/// kept. Used by one thread.
/// </summary>
public sealed class DatabaseImage : IDisposable
{
    private readonly ReadView view;
    private readonly GlobalRows? global;
    private Func<uint, bool>? wanted;

    /// <summary>Null until rows are read. The image of a mark has no use for the list.</summary>
    private IEnumerator<SpaceDef>? spaces;
    private IndexCursor? cursor;
    private long passedBytes;

    internal DatabaseImage(ReadView view, VClock clock, int component, long lsn, bool isGlobal = false)
    {
        this.view = view;
        global = isGlobal ? new GlobalRows(view) : null;
        Clock = clock.With(0, 0);
        Component = component;
        Lsn = lsn;
    }

    /// <summary>Vector clock, without the component of replica-local rows.</summary>
    public VClock Clock { get; }

    /// <summary>The log's component.</summary>
    public int Component { get; }

    /// <summary>The log's LSN.</summary>
    public long Lsn { get; }

    /// <summary>Number of the newest commit in it (<see cref="Database.WaitSyncedAsync"/>).</summary>
    public long Number => view.Lsn;

    /// <summary>
    /// Set when some rows are elsewhere: gives a cursor over those of a space that are here and there, in the given order, from one over those that are here. Called once for each space, in order.
    /// </summary>
    public Func<uint, IndexOrder, IndexCursor, IndexCursor>? Complete { get; set; }

    /// <summary>What its rows may have at most, about; for who writes them somewhere and has to prepare for that.</summary>
    public long MostBytes { get; set; }

    /// <summary>Bytes of the rows that were read. Any thread.</summary>
    public long PassedBytes => Volatile.Read(ref passedBytes);

    /// <summary>The definitions at its commit.</summary>
    public DatabaseSchema Schema => view.Catalog.Schema;

    /// <summary>Space of the current row.</summary>
    public uint SpaceId { get; private set; }

    /// <summary>The current row.</summary>
    public ReadOnlySpan<byte> Tuple => cursor!.Current;

    /// <summary>The rows of one space within a range of its primary key. It does not move the image's own position.</summary>
    public IndexCursor OpenCursor(uint spaceId, in KeyRange range) => view.OpenCursor(spaceId, 0, in range, descending: false);

    /// <summary>The order of a space's primary key; null if there is no such space.</summary>
    public IndexOrder? OrderOf(uint spaceId) => view.Catalog.Find(spaceId)?.Primary is { } primary ? new IndexOrder(primary.Key) : null;

    /// <summary>The users' tables of which each replicaset has its own rows.</summary>
    public IReadOnlyList<SpaceDef> ShardedSpaces()
    {
        var rows = new GlobalRows(view);
        return [.. view.Spaces.Where(space => space is { IsSystem: false, IsLocal: false, IsTemporary: false, IsView: false, Primary: not null }
            && !rows.MayInclude(space.Id))];
    }

    /// <summary>How far the global rows have followed the home; null at the home itself.</summary>
    public GlobalPosition? HomePosition() => GlobalCopy.Read(view);

    /// <summary>From now on <see cref="MoveNext"/> passes over the spaces that are not wanted.</summary>
    public void Restrict(Func<uint, bool> isWanted) => wanted = isWanted;

    public bool MoveNext()
    {
        while (MoveNextShared())
        {
            if (global?.Includes(SpaceId, Tuple) == false)
                continue;
            Volatile.Write(ref passedBytes, passedBytes + Tuple.Length);
            return true;
        }
        return false;
    }

    private bool MoveNextShared()
    {
        while (cursor is null || !cursor.MoveNext())
        {
            cursor?.Dispose();
            cursor = null;
            spaces ??= view.Spaces.Where(space => space is { IsLocal: false, IsTemporary: false, IsView: false, Primary: not null }
                && global?.MayInclude(space.Id) != false).ToList().GetEnumerator();
            if (!spaces.MoveNext())
                return false;
            if (wanted?.Invoke(spaces.Current.Id) == false)
                continue;
            SpaceId = spaces.Current.Id;
            cursor = view.OpenCursor(SpaceId);
            if (Complete is not null && view.Catalog.Find(SpaceId)?.Primary is { } primary)
                cursor = Complete(SpaceId, new IndexOrder(primary.Key), cursor);
        }
        return true;
    }

    public void Dispose()
    {
        cursor?.Dispose();
        spaces?.Dispose();
        view.Dispose();
    }
}
