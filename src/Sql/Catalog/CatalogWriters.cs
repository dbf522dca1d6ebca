using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Knows the transactions that change the catalog side by side under the <see cref="CatalogLocks"/>. It tells each one which commits its
/// catalog must show, and gives it ids that no other gets. Thread-safe.
/// </summary>
/// <param name="newestSince">Returns the newest committed catalog, loaded at an LSN or later.</param>
internal sealed class CatalogWriters(Database database, Func<long, CatalogState> newestSince)
{
    /// <summary>Stand in the place of a database's oid: the whole catalog, and temporary tables that depend on nothing.</summary>
    public const uint Whole = uint.MaxValue, Private = uint.MaxValue - 1;

    private readonly Lock guard = new();
    private readonly List<(Transaction Transaction, uint Part)> open = [];
    private readonly Dictionary<uint, long> lastCommits = [];

    /// <summary>The highest id of each kind that was given out since the last moment without an open writer.</summary>
    private readonly Dictionary<IdKind, uint> given = [];

    /// <summary>The version of the newest committed spaces.</summary>
    public long SchemaVersion => database.Schema.Version;

    /// <summary>Notes a transaction that holds the lock of a part. Returns the last commit of others that concerns the part.</summary>
    public long Enter(Transaction transaction, uint part)
    {
        lock (guard)
        {
            ForgetEnded();
            if (!open.Contains((transaction, part)))
            {
                open.Add((transaction, part));
            }

            return part == Whole ? LastOfAll() : Math.Max(LastOf(Whole), part == Private ? 0 : LastOf(part));
        }
    }

    /// <summary>Makes the sessions' shared catalog show a commit.</summary>
    public void Refresh(long lsn) => newestSince(lsn);

    /// <summary>Reserves consecutive ids for a transaction that has entered, and returns the first.</summary>
    /// <param name="highest">The highest id in use, given the newest committed catalog.</param>
    public uint Reserve(IdKind kind, int count, Func<CatalogSnapshot, uint> highest)
    {
        lock (guard)
        {
            uint first = Math.Max(given.GetValueOrDefault(kind), highest(newestSince(LastOfAll()).Catalog)) + 1;
            given[kind] = first + (uint)count - 1;
            return first;
        }
    }

    private long LastOfAll() => lastCommits.Keys.Select(LastOf).DefaultIfEmpty().Max();

    /// <summary>A commit is taken back if the log cannot be written.</summary>
    private long LastOf(uint part) => Math.Min(lastCommits.GetValueOrDefault(part), database.AppliedLsn);

    private void ForgetEnded()
    {
        for (int i = open.Count - 1; i >= 0; i--)
        {
            if (open[i].Transaction.EndLsn is { } lsn)
            {
                lastCommits[open[i].Part] = Math.Max(LastOf(open[i].Part), lsn);
                open.RemoveAt(i);
            }
        }

        if (open.Count == 0)
        {
            given.Clear();
        }
    }
}

/// <summary>Objects that are numbered together, across all databases.</summary>
internal enum IdKind { Space, Sequence, View, Type, Function, Procedure, Trigger, Schema }
