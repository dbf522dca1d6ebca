using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Knows the transactions that change the catalog side by side under the <see cref="CatalogLocks"/>. It tells each one which commits its
/// catalog must show, and gives it ids that no other gets. Thread-safe.
/// </summary>
/// <param name="newestSince">Returns the newest committed catalog, loaded at an LSN or later.</param>
internal sealed class CatalogWriters(Database database, Func<long, CatalogState> newestSince)
{
    /// <summary>Beyond this number, the older half of <see cref="lastCommits"/> is forgotten.</summary>
    internal const int MostParts = 16_384;

    private readonly Lock guard = new();

    /// <summary>The parts that each open transaction has locked; true for an exclusive lock.</summary>
    private readonly Dictionary<Transaction, Dictionary<CatalogPart, bool>> open = [];

    /// <summary>The last commit under an exclusive lock of a part, and under any lock of it.</summary>
    private readonly Dictionary<CatalogPart, (long Exclusive, long Any)> lastCommits = [];

    /// <summary>The highest id of each kind that was given out since the last moment without an open writer.</summary>
    private readonly Dictionary<IdKind, uint> given = [];

    /// <summary>The same for the ids that <see cref="ReserveIn"/> has found among the lower ones.</summary>
    private readonly Dictionary<IdKind, uint> givenAgain = [];

    /// <summary>No forgotten part has a later commit.</summary>
    private long lastForgotten;
    private long lastOfAll;

    /// <summary>The last commit of any writer.</summary>
    public long LastCommit
    {
        get
        {
            lock (guard)
            {
                NoteEnded();
                return Applied(lastOfAll);
            }
        }
    }

    /// <summary>Notes a lock that a transaction has got. Returns the last commit under a lock that conflicts with it.</summary>
    public long Enter(Transaction transaction, CatalogPart part, bool isExclusive)
    {
        lock (guard)
        {
            NoteEnded();
            if (!open.TryGetValue(transaction, out Dictionary<CatalogPart, bool>? parts))
            {
                open[transaction] = parts = [];
            }

            parts[part] = isExclusive || parts.GetValueOrDefault(part);
            return part == CatalogPart.Whole
                ? Applied(isExclusive ? lastOfAll : lastCommits.GetValueOrDefault(part).Exclusive)
                : LastOf(part, isExclusive);
        }
    }

    /// <summary>The last commit that has changed a part, or has built on it.</summary>
    public long LastCommitOf(CatalogPart part)
    {
        lock (guard)
        {
            NoteEnded();
            return Math.Max(LastOf(part, countsShared: true), Applied(lastCommits.GetValueOrDefault(CatalogPart.Whole).Exclusive));
        }
    }

    /// <summary>The last commit that has changed the definition of an object, or may have.</summary>
    public long LastChangeOf(uint oid)
    {
        lock (guard)
        {
            NoteEnded();
            return LastOf(CatalogPart.Definition(oid), countsShared: false);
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
            uint first = Math.Max(given.GetValueOrDefault(kind), highest(newestSince(Applied(lastOfAll)).Catalog)) + 1;
            given[kind] = first + (uint)count - 1;
            return first;
        }
    }

    /// <summary>As <see cref="Reserve"/>, for one id of a range. At the range's end, its lower ids are used again.</summary>
    /// <param name="ids">Lists the ids in use, given the newest committed catalog.</param>
    public uint ReserveIn(IdRange range, Func<CatalogSnapshot, IEnumerable<uint>> ids)
    {
        (IdKind kind, uint first, uint end) = range;
        lock (guard)
        {
            // A restore asks for thousands in a row.
            bool hasWrapped = givenAgain.TryGetValue(kind, out uint again);
            if (given.TryGetValue(kind, out uint last) && !hasWrapped && last + 1 < end)
            {
                return given[kind] = last + 1;
            }

            HashSet<uint> live = [first - 1, .. ids(newestSince(Applied(lastOfAll)).Catalog)];
            uint id = Math.Max(last, live.Max()) + 1;
            if (id < end && !hasWrapped)
            {
                return given[kind] = id;
            }

            id = Math.Max(first, again + 1);
            while (live.Contains(id))
            {
                id++;
            }

            return id < end
                ? givenAgain[kind] = id
                : throw new DbException(SqlStates.ProgramLimitExceeded, $"no oids are left for a new {kind.ToString().ToLowerInvariant()}");
        }
    }

    private long LastOf(CatalogPart part, bool countsShared)
    {
        (long exclusive, long any) = lastCommits.GetValueOrDefault(part);
        return Applied(Math.Max(lastForgotten, countsShared ? any : exclusive));
    }

    /// <summary>A commit is taken back if the log cannot be written.</summary>
    private long Applied(long lsn) => Math.Min(lsn, database.AppliedLsn);

    private void NoteEnded()
    {
        foreach ((Transaction transaction, Dictionary<CatalogPart, bool> parts) in open)
        {
            if (transaction.EndLsn is { } lsn)
            {
                open.Remove(transaction);
                NoteCommit(lsn, parts);
            }
        }

        if (open.Count == 0)
        {
            given.Clear();
            givenAgain.Clear();
        }
    }

    /// <param name="lsn">0 for a transaction that has stored nothing.</param>
    private void NoteCommit(long lsn, Dictionary<CatalogPart, bool> parts)
    {
        if (lsn == 0)
        {
            return;
        }

        lastOfAll = Math.Max(Applied(lastOfAll), lsn);
        foreach ((CatalogPart part, bool isExclusive) in parts)
        {
            (long exclusive, long any) = lastCommits.GetValueOrDefault(part);
            lastCommits[part] = (Math.Max(Applied(exclusive), isExclusive ? lsn : 0), Math.Max(Applied(any), lsn));
        }

        if (lastCommits.Count > MostParts)
        {
            ForgetOlderHalf();
        }
    }

    private void ForgetOlderHalf()
    {
        foreach ((CatalogPart part, (long _, long any)) in lastCommits.Where(entry => entry.Key != CatalogPart.Whole)
            .OrderBy(entry => entry.Value.Any).Take(lastCommits.Count - (MostParts / 2)).ToArray())
        {
            lastForgotten = Math.Max(lastForgotten, any);
            lastCommits.Remove(part);
        }
    }
}
