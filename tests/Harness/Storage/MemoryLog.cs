using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Harness;

/// <summary>
/// A log without a disk: it keeps what it was given, becomes durable when told, and can lose what is not durable yet.
/// </summary>
internal sealed class MemoryLog(Engine engine) : ICommitLog
{
    private readonly List<(long Lsn, CommitUndo Undo, List<(LoggedOperation Operation, uint Space, byte[] Bytes)> Rows)> pending = [];
    private long lsn;

    /// <summary>Transactions in commit order, those that were lost left out.</summary>
    public List<List<(LoggedOperation Operation, uint Space, byte[] Bytes)>> Commits { get; } = [];

    /// <summary>True when nothing can be lost.</summary>
    public bool IsDurable => pending.Count == 0;

    /// <summary>True: every commit is durable at once.</summary>
    public bool IsImmediate { get; set; } = true;

    /// <summary>Not null: writing is refused with this state.</summary>
    public string? Refusal { get; set; }

    /// <summary>True: Append fails after the commit was applied.</summary>
    public bool FailsAppend { get; set; }

    /// <summary>Runs when a commit is applied and not yet taken.</summary>
    public Action? Appending { get; set; }

    /// <summary>Runs when a commit has taken the engine lock, before it changes anything.</summary>
    public Action? Checking { get; set; }

    public void EnsureWritable()
    {
        Checking?.Invoke();
        if (Refusal is not null)
        {
            throw new DbException(Refusal, "the log refuses");
        }
    }

    public long Append(CommitUndo undo)
    {
        Appending?.Invoke();
        if (FailsAppend)
        {
            throw new DbException(SqlStates.DiskFull, "no space");
        }

        var copy = new List<(LoggedOperation, uint, byte[])>();
        foreach (LoggedRow row in new LoggedRows(undo, new Picodata.Storage.Files.MsgPackWriter()))
        {
            copy.Add((row.Operation, row.SpaceId, row.Bytes.ToArray()));
        }

        lsn += copy.Count;
        pending.Add((lsn, undo, copy));
        if (IsImmediate)
        {
            MakeDurable();
        }

        return lsn;
    }

    public void Follow(long number, CommitUndo undo)
    {
        if (pending.Count == 0)
        {
            engine.Release(undo);
            return;
        }

        pending.Add((number, undo, []));
    }

    /// <summary>Everything so far is durable.</summary>
    public void MakeDurable()
    {
        lock (engine.Gate)
        {
            foreach ((_, CommitUndo undo, List<(LoggedOperation, uint, byte[])> rows) in pending)
            {
                Commits.Add(rows);
                engine.Release(undo);
            }

            pending.Clear();
        }
    }

    /// <summary>The newest commits that are not durable, all or some of them, are taken back.</summary>
    public void Lose(int count = int.MaxValue) => engine.Undo(() =>
    {
        var undone = new List<CommitUndo>();
        while (pending.Count > 0 && count-- > 0)
        {
            undone.Add(pending[^1].Undo);
            pending.RemoveAt(pending.Count - 1);
        }

        return undone;
    });
}
