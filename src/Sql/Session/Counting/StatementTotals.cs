using System.Collections.Concurrent;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

/// <summary>
/// Sums the runs of each statement at this instance. When it is full, it forgets those with the least total time. Thread-safe.
/// </summary>
public sealed class StatementTotals
{
    /// <summary>As the default of <c>pg_stat_statements.max</c>.</summary>
    public const int MostStatements = 5000;

    private readonly ConcurrentDictionary<StatementKey, Entry> entries = [];
    private readonly Lock adding = new();
    private int count;

    public List<StatementTotal> All => [.. entries.Select(entry => entry.Value.Read(entry.Key)).Where(total => total.Runs.Calls > 0)];

    /// <summary>Forgets the statements that match. A part of the pattern that is 0 matches everything.</summary>
    public void Reset(StatementKey pattern)
    {
        lock (adding)
        {
            Remove(entries.Keys.Where(key => (pattern.User == 0 || pattern.User == key.User)
                && (pattern.Database == 0 || pattern.Database == key.Database)
                && (pattern.Statement == 0 || pattern.Statement == key.Statement)));
        }
    }

    internal void Add(StatementKey key, string text, in StatementRuns runs) =>
        (entries.TryGetValue(key, out Entry? entry) ? entry : FindOrAdd(key, text)).Add(in runs);

    private Entry FindOrAdd(StatementKey key, string text)
    {
        lock (adding)
        {
            if (!entries.TryGetValue(key, out Entry? entry))
            {
                if (count >= MostStatements)
                {
                    Remove(All.OrderBy(total => total.Runs.Total).Take(MostStatements / 5).Select(total => total.Key));
                }

                entries[key] = entry = new Entry(text);
                count++;
            }

            return entry;
        }
    }

    private void Remove(IEnumerable<StatementKey> keys) => count -= keys.Count(key => entries.TryRemove(key, out _));

    private sealed class Entry(string text)
    {
        private readonly Lock gate = new();
        private StatementRuns sums;

        public void Add(in StatementRuns runs)
        {
            lock (gate)
            {
                sums = sums.Plus(in runs);
            }
        }

        public StatementTotal Read(StatementKey key)
        {
            lock (gate)
            {
                return new StatementTotal(key, text, sums);
            }
        }
    }
}
