using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>
/// Checks of foreign keys that wait for COMMIT or SET CONSTRAINTS, and what that statement has said. All carry a stamp of the session's transaction:
/// a rollback to a savepoint takes back what came behind it, and a check that was passed there waits again.
/// </summary>
internal sealed class DeferredKeys(MemoryShare share)
{
    private readonly StatementMemory memory = new(0, share);
    private readonly List<(KeyBatch Batch, long Stamp)> waiting = [];
    private readonly List<(KeyBatch Batch, long Stamp, long PassedAt)> passed = [];

    /// <summary>In the order in which they were said; null stands for all keys.</summary>
    private readonly List<(uint? Oid, bool IsDeferred, long Stamp)> modes = [];

    public bool HasWaiting => waiting.Count > 0;

    public bool IsEmpty => waiting.Count + passed.Count + modes.Count == 0;

    public bool IsDeferred(ForeignKey key) => IsDeferred(key.Oid, key.Deferral);

    /// <summary>Of a foreign key or a constraint trigger.</summary>
    public bool IsDeferred(uint oid, Deferral deferral)
    {
        for (int i = modes.Count - 1; i >= 0 && deferral != Deferral.None; i--)
        {
            if ((modes[i].Oid ?? oid) == oid)
            {
                return modes[i].IsDeferred;
            }
        }

        return deferral == Deferral.Deferred;
    }

    /// <summary>SET CONSTRAINTS; null stands for all.</summary>
    public void SetMode(uint? oid, bool isDeferred, long stamp)
    {
        modes.RemoveAll(mode => mode.Stamp == stamp && (oid is null || mode.Oid == oid));
        modes.Add((oid, isDeferred, stamp));
    }

    public void Add(KeyBatch batch, long stamp)
    {
        memory.Charge(batch.Bytes);
        waiting.Add((batch, stamp));
    }

    /// <summary>What is to be checked now, with all values of one side of a key in one batch. It counts as passed: an error rolls back behind this stamp.</summary>
    public List<KeyBatch> Take(bool isCommit, long stamp)
    {
        var merged = new Dictionary<(uint, bool), KeyBatch>();
        foreach ((KeyBatch batch, long written) in waiting.Where(entry => IsDue(entry.Batch)))
        {
            (uint, bool) side = (batch.Key.Oid, batch.Kind == KeyEvent.Referred);
            KeyBatch all = merged.GetValueOrDefault(side) ?? (merged[side] = new KeyBatch(batch.Key, batch.Kind));
            batch.Values.ForEach(values => all.Add(values, null));
            passed.Add((batch, written, stamp));
        }

        waiting.RemoveAll(entry => IsDue(entry.Batch));
        return [.. merged.Values];

        bool IsDue(KeyBatch batch) => isCommit || !IsDeferred(batch.Key);
    }

    /// <summary>55006 when writes of the table wait for a check.</summary>
    /// <param name="command">As <c>ALTER TABLE</c>.</param>
    public void RequireNone(TableDef table, string command)
    {
        if (waiting.Exists(entry => entry.Batch.Space == table.SpaceId))
        {
            throw new DbException(
                SqlStates.ObjectInUse, $"cannot {command} \"{table.Name}\" because it has pending trigger events", hint: "SET CONSTRAINTS ALL IMMEDIATE checks its foreign keys now");
        }
    }

    /// <summary>Takes back all from a stamp on; 0 when the transaction ends.</summary>
    public void RollBack(long stamp)
    {
        if (!IsEmpty)
        {
            Forget(stamp);
        }
    }

    private void Forget(long stamp)
    {
        waiting.AddRange(passed.Where(entry => entry.PassedAt >= stamp).Select(entry => (entry.Batch, entry.Stamp)));
        passed.RemoveAll(entry => entry.PassedAt >= stamp);
        memory.Release(waiting.Where(entry => entry.Stamp >= stamp).Sum(entry => entry.Batch.Bytes));
        waiting.RemoveAll(entry => entry.Stamp >= stamp);
        modes.RemoveAll(mode => mode.Stamp >= stamp);
        if (stamp == 0)
        {
            memory.End();
            waiting.Capacity = passed.Capacity = 0;
        }
    }
}
