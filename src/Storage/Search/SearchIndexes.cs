using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// The search indexes of a database (docs/internals/search-indexes.md). They are derived from the rows, and exist only in memory. One
/// background thread builds and updates them in turns, and runs only while there is work. Thread-safe.
/// </summary>
public sealed class SearchIndexes
{
    /// <summary>After so many builds that writers have outrun, <see cref="Build"/> leaves the index to the background.</summary>
    private const int MostAttempts = 3;

    private readonly Lock gate = new();
    private readonly Dictionary<(object Identity, RowTree Table), SearchIndex> indexes = [];

    /// <summary>The indexes that no committed catalog has yet, with the sessions that have built them.</summary>
    private readonly Dictionary<SearchIndex, int> uncommitted = [];
    private readonly Queue<SearchIndex> waiting = [];
    private readonly Engine engine;
    private readonly StorageEnvironment environment;
    private Task? working;
    private volatile bool hasUncommitted;
    private bool isClosed;

    internal SearchIndexes(Engine engine, StorageEnvironment environment) => (this.engine, this.environment) = (engine, environment);

    /// <summary>True when some session has to call <see cref="DropUncommitted"/>.</summary>
    public bool HasUncommitted => hasUncommitted;

    /// <summary>Completes when the background thread has nothing to do.</summary>
    public Task Idle
    {
        get
        {
            lock (gate)
            {
                return working ?? Task.CompletedTask;
            }
        }
    }

    /// <summary>Makes the indexes those of the committed catalog. New ones are built in the background.</summary>
    public void Follow(IEnumerable<ITermSource> sources)
    {
        lock (gate)
        {
            HashSet<SearchIndex> wanted = [];
            foreach (ITermSource source in sources)
            {
                if (FindOrAdd(source, out bool isNew) is { } index && wanted.Add(index))
                {
                    index.Source = source;
                    if (uncommitted.Remove(index) || isNew)
                    {
                        RequestStep(index);
                    }
                }
            }

            Drop(index => !wanted.Contains(index) && !uncommitted.ContainsKey(index));
        }
    }

    /// <summary>
    /// Builds an index on this thread from the committed rows, before its definition is committed. Writers go on. Throws 53200 and 57014.
    /// </summary>
    /// <param name="session">Names the caller for <see cref="DropUncommitted"/>.</param>
    public void Build(ITermSource source, int session)
    {
        SearchIndex? index;
        lock (gate)
        {
            if ((index = FindOrAdd(source, out bool isNew)) is not null && isNew)
            {
                uncommitted[index] = session;
                hasUncommitted = true;
            }
        }

        // Later updates are left to the background, because under steady writes one is always due.
        for (bool isDue = true; isDue && index is { IsBuilt: false, OutdatedUpdates: < MostAttempts };)
        {
            isDue = Step(index);
        }
    }

    /// <summary>Drops what a session has built for a transaction that has ended. Call <see cref="Follow"/> first after a commit.</summary>
    public void DropUncommitted(int session)
    {
        lock (gate)
        {
            Drop(index => uncommitted.TryGetValue(index, out int builder) && builder == session && uncommitted.Remove(index));
        }
    }

    /// <summary>The bytes of an index at this instance; 0 until it is built.</summary>
    public long SizeOf(uint spaceId, object identity) => engine.Catalog.Find(spaceId)?.Primary?.FindSearchIndex(identity)?.Size ?? 0;

    /// <summary>The bytes of all search indexes of a space at this instance.</summary>
    public long SizeOf(uint spaceId) => engine.Catalog.Find(spaceId)?.Primary?.SearchIndexes.Sum(index => index.Size) ?? 0;

    internal Task CloseAsync()
    {
        lock (gate)
        {
            Drop(_ => true);
            isClosed = true;
            return Idle;
        }
    }

    private SearchIndex? FindOrAdd(ITermSource source, out bool isNew)
    {
        isNew = false;
        if (isClosed || engine.Catalog.Find(source.SpaceId)?.Primary is not { } table)
        {
            return null;
        }

        if (isNew = !indexes.TryGetValue((source.Identity, table), out SearchIndex? index))
        {
            indexes[(source.Identity, table)] = index = new SearchIndex(engine, table, source, environment.Time, RequestStep);
        }

        return index;
    }

    private void Drop(Func<SearchIndex, bool> isUnwanted)
    {
        foreach (((object Identity, RowTree Table) key, SearchIndex index) in indexes.Where(entry => isUnwanted(entry.Value)).ToArray())
        {
            indexes.Remove(key);
            index.Drop();
        }

        hasUncommitted = uncommitted.Count > 0;
    }

    private void RequestStep(SearchIndex index)
    {
        lock (gate)
        {
            try
            {
                if (!isClosed && !index.IsQueued)
                {
                    waiting.Enqueue(index);
                    index.IsQueued = true;
                }

                if (working is null && waiting.Count > 0)
                {
                    // The thread must not belong to the statement that happens to start it.
                    using AsyncFlowControl apart = ExecutionContext.SuppressFlow();
                    working = environment.Threads.RunAsync("search indexes", Work);
                }
            }
            catch (OutOfMemoryException)
            {
                // The heap is full, or no thread could be started. The next search or change asks again.
            }
        }
    }

    private void Work()
    {
        while (TakeNext() is { } index)
        {
            try
            {
                if (Step(index))
                {
                    RequestStep(index);
                }
            }
            catch (Exception failure)
            {
                Report(index, failure);
            }
        }
    }

    private void Report(SearchIndex index, Exception failure)
    {
        try
        {
            environment.Log.LogWarning(
                failure is DbException ? null : failure,
                "index \"{Index}\" is not built, so queries scan its table: {Reason}; it is built when there is more free memory",
                index.Source.Name, failure.Message);
        }
        catch (OutOfMemoryException)
        {
            // The other indexes still need this thread.
        }
    }

    private bool Step(SearchIndex index)
    {
        engine.Arena.AddReader();
        try
        {
            return index.Step();
        }
        finally
        {
            engine.Arena.RemoveReader();
        }
    }

    private SearchIndex? TakeNext()
    {
        lock (gate)
        {
            if (waiting.TryDequeue(out SearchIndex? index))
            {
                index.IsQueued = false;
            }
            else
            {
                working = null;
            }

            return index;
        }
    }
}
