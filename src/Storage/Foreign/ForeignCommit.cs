using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// Collects changes of another cluster, and commits them as one transaction of this database. It takes no locks, so nobody else may
/// write these tables. One thread uses it for commit after commit, until one fails.
/// </summary>
public sealed class ForeignCommit(Database database)
{
    private readonly Engine engine = database.Engine;
    private readonly long generation = database.Engine.Generation;
    private readonly List<IEnumerable<RowChange>> parts = [];

    /// <summary>A new row replaces the one with its key. A delete of a missing row does nothing.</summary>
    public void Add(IReadOnlyList<RowChange> changes) => parts.Add(changes);

    /// <summary>Adds the changes of several replicasets (<see cref="NetChanges"/>).</summary>
    public void AddMerged(uint table, IReadOnlyList<TableChanges> logs) => parts.Add(Merge(table, logs));

    /// <summary>Deletes some of the rows that a table has now.</summary>
    public void DeleteWhere(uint table, Func<ReadOnlySpan<byte>, bool> matches)
    {
        using ReadView view = engine.OpenReadView();
        using IndexCursor rows = view.OpenCursor(table, 0, KeyRange.All, descending: false);
        var keys = new NetChanges(view.Catalog.Find(table)!);
        var deletes = new List<RowChange>();
        while (rows.MoveNext())
        {
            if (matches(rows.Current))
            {
                deletes.Add(keys.DeleteOf(rows.Current));
            }
        }

        parts.Add(deletes);
    }

    /// <summary>Returns the number for <see cref="Database.WaitDurableAsync"/>. After an exception, nothing has changed.</summary>
    public long Commit()
    {
        try
        {
            lock (engine.Gate)
            {
                return engine.Generation == generation
                    ? engine.CommitForeign(parts.SelectMany(part => part).Select(change => change.ToRecovered()))
                    : throw new DbException(SqlStates.SerializationFailure, "earlier commits were rolled back");
            }
        }
        catch (Exception unfit) when (unfit is RowApplyException or InvalidOperationException)
        {
            throw new DbException(SqlStates.DataCorrupted, $"the changes do not fit the rows here: {unfit.Message}", cause: unfit);
        }
        finally
        {
            parts.Clear();
        }
    }

    /// <summary>Runs within the commit, because earlier parts of it may define the table.</summary>
    private IEnumerable<RowChange> Merge(uint table, IReadOnlyList<TableChanges> logs)
    {
        Space space = engine.Catalog.Find(table) ?? throw new RowApplyException($"table {table}", "none");
        foreach (RowChange change in new NetChanges(space).Merge(logs))
        {
            yield return change;
        }
    }
}
