using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// One execution of a writing node. Runs to its end or to the first lock that somebody else holds; then the statement is
/// taken back and run again from the beginning, so nothing that was done before needs remembering.
/// </summary>
internal abstract partial class WriteRun(ExecutionContext context, Evaluator[] returning, int returnWidth)
{
    private readonly Evaluator[] returning = returning;

    protected ExecutionContext Context { get; } = context;

    /// <summary>Rows written.</summary>
    public virtual long AffectedRows { get; protected set; }

    /// <summary>Rows of RETURNING (or of a query that locks rows); null when the statement gives none.</summary>
    public List<Datum[]>? Returned { get; private protected set; } = returnWidth > 0 ? [] : null;

    /// <summary>Columns of <see cref="Returned"/>.</summary>
    public int ReturnWidth { get; } = returnWidth;

    /// <summary>True while rows wait to be sent to other replicasets.</summary>
    public virtual bool HasPending => false;

    /// <summary>Runs the writes. Null when done; else what to wait for before the statement is run again.</summary>
    public abstract Task? Run();

    /// <summary>Adds its rows of RETURNING to those of the run that it is a part of.</summary>
    public void ReturnInto(WriteRun whole) => Returned = whole.Returned;

    /// <summary>Keeps a row of RETURNING, computed over a row.</summary>
    protected void Return(Datum[] over, bool isConflict = false)
    {
        if (Returned is null)
        {
            return;
        }

        var row = new Datum[returning.Length];
        for (int i = 0; i < row.Length; i++)
        {
            // A function in an earlier column may have run another statement.
            Context.Evaluation.IsReturningConflict = isConflict;
            row[i] = returning[i].Evaluate(over, Context);
        }

        Context.Memory.Charge(StatementMemory.SizeOf(row));
        Returned.Add(row);
    }

    /// <summary>The outcomes that end a statement or make it wait; null when the write was done.</summary>
    protected Task? Unless(in WriteResult result, WriteTarget target, Datum[]? row) => WaitFor(result, target, row, Context);

    /// <inheritdoc cref="Unless"/>
    /// <param name="target">Null for a lock, which meets no duplicate.</param>
    public static Task? WaitFor(in WriteResult result, WriteTarget? target, Datum[]? row, ExecutionContext context)
    {
        switch (result.Outcome)
        {
            case WriteOutcome.Done:
                return null;
            case WriteOutcome.MustWait:
                return result.Wait ?? Task.CompletedTask;
            case WriteOutcome.Gone:
                return Again();
            case WriteOutcome.Duplicate:
                throw target!.UniqueViolation(result.Index, row!, context);
            default:
                throw WriteTarget.SerializationFailure();
        }
    }

    /// <summary>Replaces a locked row. Returns null, or what to wait for before the statement runs again.</summary>
    protected virtual Task? WriteUpdate(WriteTarget target, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> changed)
    {
        WriteResult result = target.Update(oldPrimaryKey, changed, Context);
        return result.Outcome == WriteOutcome.Duplicate
            ? throw target.UniqueViolation(result.Index, changed, Context)
            : Unless(result, target, null);
    }

    /// <summary>Does work that may leave rows pending. If it fails, these come first, with an error or a wait of their own.</summary>
    /// <param name="send">Gets the error, and writes the pending rows.</param>
    protected static Task? InOrder<TRun>(TRun run, Func<TRun, Task?> work, Func<TRun, DbException, Task?> send)
        where TRun : WriteRun
    {
        try
        {
            return work(run);
        }
        catch (DbException error) when (run.HasPending)
        {
            if (send(run, error) is { } wait)
            {
                return wait;
            }

            throw;
        }
    }

    /// <summary>The rows that the statement saw are not the newest ones: run again without waiting.</summary>
    protected static Task Again() => Task.CompletedTask;

    /// <summary>
    /// Locks a row that the statement found in its view. <paramref name="latest"/> is its newest version, which is the one of the view;
    /// when it is another, the statement must run again.
    /// </summary>
    protected Task? LockFound(WriteTarget target, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> latest) =>
        Unless(Context.LockFound(target.SpaceId, key, RowLockMode.NoKeyUpdate, waits: true, out latest), target, null);
}

/// <summary>Keys of rows found by a statement, each once when asked to.</summary>
internal sealed class FoundKeys(bool unique)
{
    private readonly HashSet<byte[]>? seen = unique ? new HashSet<byte[]>(SameBytes.Instance) : null;

    /// <summary>Notes a key; false when it was noted before.</summary>
    public bool Add(byte[] key) => seen is null || seen.Add(key);

    public bool Contains(byte[] key) => seen is not null && seen.Contains(key);
}
