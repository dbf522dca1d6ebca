using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>Keeps the <see cref="SearchContent"/> of one index up to date with one primary tree. Thread-safe.</summary>
/// <param name="requestStep">Has <see cref="Step"/> called soon, on another thread. It does not throw.</param>
internal sealed unsafe class SearchIndex(
    Engine engine, RowTree table, ITermSource source, TimeProvider time, Action<SearchIndex> requestStep)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);

    private readonly Lock stepping = new();
    private readonly int[] fields = [.. source.Fields];
    private readonly MsgPackWriter key = new(64);
    private volatile SearchContent? content;
    private volatile bool isDropped;
    private SegmentUpdate? update;

    /// <summary>After a failure, the free bytes from which another attempt is made.</summary>
    private long memoryForRetry = long.MinValue;

    /// <summary>The time of a failure that more <c>memtx_memory</c> would not cure, such as a full heap; otherwise 0.</summary>
    private long failedAt;

    /// <summary>True while it waits for the background thread. Guarded by the lock of <see cref="SearchIndexes"/>.</summary>
    public bool IsQueued { get; set; }

    /// <summary>Updates that were given up because the key log overflowed meanwhile.</summary>
    public int OutdatedUpdates { get; private set; }

    /// <summary>Replace it by the equal source of each new catalog, so that no old catalog stays in memory.</summary>
    public ITermSource Source { get; set; } = source;

    public long Size => content?.Size ?? 0;

    public bool IsBuilt => content?.IsBuilt == true;

    private long FreeMemory => engine.Room.Free;

    /// <summary>Called under the engine's lock in the middle of each change of the tree, so it must not throw.</summary>
    /// <param name="before">0 for a new row.</param>
    /// <param name="after">0 for a removed row.</param>
    public void Note(nint before, nint after, long epoch)
    {
        try
        {
            if ((before == 0 || after == 0 || DiffersInFields(before, after))
                && content!.Add(table.Key.KeyRow(after == 0 ? before : after, key), epoch, replacesRow: before != 0))
            {
                RequestUpdate();
            }
        }
        catch (Exception full) when (full is OutOfMemoryException or DbException)
        {
            content!.Lose(epoch);
        }
    }

    /// <inheritdoc cref="SearchContent.Match"/>
    public TermMatch? Match(ReadView view, TermQuery query, long most)
    {
        TermMatch? match = content!.Match(view, query, most, out bool needsUpdate);
        if (needsUpdate)
        {
            RequestUpdate();
        }

        return match;
    }

    public void Drop()
    {
        isDropped = true;
        requestStep(this);
    }

    /// <summary>Does a limited amount of work, and returns true when more is due. After an exception the index serves no search.</summary>
    public bool Step()
    {
        lock (stepping)
        {
            try
            {
                return isDropped ? Detach() : Advance();
            }
            catch (Exception failure)
            {
                EndUpdate();
                content?.Clear();
                if (failure is not DbException { SqlState: SqlStates.QueryCanceled })
                {
                    Volatile.Write(ref failedAt, failure is DbException { SqlState: SqlStates.OutOfMemory } ? 0 : time.GetTimestamp() | 1);
                    Volatile.Write(ref memoryForRetry, (Math.Clamp(FreeMemory, 0, long.MaxValue / 4) * 3 / 2) + (1 << 20));
                }

                throw;
            }
        }
    }

    private void RequestUpdate()
    {
        if (FreeMemory >= Volatile.Read(ref memoryForRetry)
            || (Volatile.Read(ref failedAt) is not 0 and var since && time.GetElapsedTime(since) >= RetryAfter))
        {
            requestStep(this);
        }
    }

    private bool DiffersInFields(nint before, nint after)
    {
        foreach (int field in fields)
        {
            if (!FieldOf(before, field).SequenceEqual(FieldOf(after, field)))
            {
                return true;
            }
        }

        return false;
    }

    private static ReadOnlySpan<byte> FieldOf(nint row, int field)
    {
        byte* start = RawTuple.Field(RowArena.Data(row), field);
        return start == null ? [] : new ReadOnlySpan<byte>(start, (int)(RawTuple.Skip(start) - start));
    }

    private bool Advance()
    {
        SearchContent known = content ?? Attach();
        if ((update ??= PlanUpdate(known)) is not { } running)
        {
            return false;
        }

        if (!known.IsOutdated(running) && !running.Step(Source))
        {
            return true;
        }

        bool isOutdated = known.IsOutdated(running), isDue = isOutdated || Publish(known, running);
        OutdatedUpdates += isOutdated ? 1 : 0;
        EndUpdate();
        Volatile.Write(ref memoryForRetry, long.MinValue);
        return isDue;
    }

    private SegmentUpdate? PlanUpdate(SearchContent known)
    {
        ReadView view = engine.OpenReadView();
        SegmentUpdate? planned = view.Catalog.Find(Source.SpaceId)?.Primary == table ? known.PlanUpdate(engine, view) : null;
        if (planned is null)
        {
            view.Dispose();
        }

        return planned;
    }

    private bool Publish(SearchContent known, SegmentUpdate complete)
    {
        long oldestEpoch;
        lock (engine.Gate)
        {
            oldestEpoch = complete.OldestOpenEpoch;
        }

        return known.Take(complete, oldestEpoch);
    }

    private SearchContent Attach()
    {
        lock (engine.Gate)
        {
            content = new SearchContent(table, table.WriteEpoch);
            table.SearchIndexes = [.. table.SearchIndexes, this];
            return content;
        }
    }

    private bool Detach()
    {
        lock (engine.Gate)
        {
            table.SearchIndexes = Array.FindAll(table.SearchIndexes, other => other != this);
        }

        EndUpdate();
        content?.Clear();
        return false;
    }

    private void EndUpdate()
    {
        update?.Dispose();
        update = null;
    }
}
