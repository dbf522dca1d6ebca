using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>
/// Orders the changes of all replicasets between two consistent points for one commit (docs/internals/standby.md). Used once.
///
/// DDL at the home divides a table's changes into those before and those after it. Each of these groups is merged by itself.
/// </summary>
/// <param name="home">The transactions of the source's home.</param>
internal sealed class StepMerge(IReadOnlyList<SourceTransaction> home)
{
    /// <summary>The tables that other replicasets than the home have changed. The first queue of each is the home's.</summary>
    private readonly Dictionary<uint, List<ChangeQueue>> tables = [];

    /// <summary>The home's LSN just before each decision.</summary>
    private readonly Dictionary<Guid, long> decided = home
        .SelectMany(transaction => transaction.Decides.Select(id => (Id: id, Lsn: transaction.FirstLsn - 1)))
        .DistinctBy(decision => decision.Id).ToDictionary();

    /// <param name="isNew">The replicaset held no rows at the first point, and its transactions may begin before that.</param>
    public void AddPart(IEnumerable<SourceTransaction> transactions, bool isNew)
    {
        var own = new Dictionary<uint, ChangeQueue>();
        long homeLsn = 0;
        foreach (SourceTransaction transaction in transactions)
        {
            if (transaction.HomeLsn is { } copied)
            {
                homeLsn = copied;
                foreach (uint table in isNew ? Superseded(transaction, copied) : [])
                {
                    own.Remove(table);
                }

                continue;
            }

            // A prepared part may be applied long after its decision, which is what orders it.
            long after = transaction.Ends.Where(decided.ContainsKey).Select(id => decided[id]).FirstOrDefault(homeLsn);
            foreach (RowChange row in transaction.Rows.Where(row => row.SpaceId >= SystemSpaces.FirstUserSpace))
            {
                (own.GetValueOrDefault(row.SpaceId) ?? (own[row.SpaceId] = new ChangeQueue(isNew))).Add(row, after);
            }
        }

        foreach ((uint table, ChangeQueue queue) in own)
        {
            (tables.GetValueOrDefault(table) ?? (tables[table] = [new ChangeQueue(isEmpty: false)])).Add(queue);
        }
    }

    public void WriteTo(ForeignCommit commit)
    {
        foreach (SourceTransaction transaction in home)
        {
            uint[] redefined = tables.Count == 0 ? [] : [.. transaction.RedefinedTables.Where(tables.ContainsKey)];
            Flush(commit, redefined, transaction.FirstLsn);
            var ordered = new List<RowChange>(transaction.Rows.Count);
            foreach (RowChange row in transaction.Rows)
            {
                if (tables.TryGetValue(row.SpaceId, out List<ChangeQueue>? queues) && !redefined.Contains(row.SpaceId))
                {
                    queues[0].Add(row, transaction.FirstLsn - 1);
                }
                else if (StandbyRows.Translate(row) is { } own)
                {
                    ordered.Add(own);
                }
            }

            commit.Add(ordered);
        }

        Flush(commit, tables.Keys, long.MaxValue);
    }

    /// <summary>
    /// The tables whose earlier changes at a new replicaset no longer count after its copy of global rows. Either the copy removes their
    /// rows, or it has DDL from before this step. One copy can span the step's start, so its position alone does not tell.
    /// </summary>
    private IEnumerable<uint> Superseded(SourceTransaction copy, long homeLsn) => copy.RedefinedTables.Where(table =>
        copy.Empties(table) || !home.TakeWhile(own => own.FirstLsn <= homeLsn).Any(own => own.RedefinedTables.Contains(table)));

    private void Flush(ForeignCommit commit, IEnumerable<uint> due, long beforeLsn)
    {
        foreach (uint table in due)
        {
            TableChanges[] logs = [.. tables[table].Select(queue => queue.TakeBefore(beforeLsn)).Where(log => log.Changes.Count > 0)];
            if (logs.Length > 0)
            {
                commit.AddMerged(table, logs);
            }
        }
    }

    /// <summary>One replicaset's changes of one table. Each has an LSN of the home after which it was made.</summary>
    private sealed class ChangeQueue(bool isEmpty)
    {
        private readonly List<(RowChange Row, long AfterLsn)> rows = [];

        public void Add(RowChange row, long afterLsn) => rows.Add((row, afterLsn));

        public TableChanges TakeBefore(long lsn)
        {
            int count = rows.FindLastIndex(entry => entry.AfterLsn < lsn) + 1;
            var taken = new TableChanges([.. rows.Take(count).Select(entry => entry.Row)], isEmpty);
            rows.RemoveRange(0, count);
            isEmpty &= count == 0;
            return taken;
        }
    }
}
