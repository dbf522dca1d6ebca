using Picodata.Core;

namespace Picodata.Storage;

/// <summary>Transactions that <see cref="Transaction.Prepare"/> has made promises of (<see cref="PreparedRecord"/>).</summary>
public sealed partial class Database
{
    /// <summary>Those that have promised to commit and have not ended, acknowledged or not.</summary>
    public IReadOnlyList<Guid> PreparedTransactions()
    {
        using ReadView view = Engine.OpenReadView();
        return PreparedRecord.FindAll(view);
    }

    /// <summary>What <see cref="Transaction.Promise"/> has kept with a record; null when there is no such record, or it has no note.</summary>
    public byte[]? NoteOfPrepared(Guid transaction)
    {
        using ReadView view = Engine.OpenReadView();
        return PreparedRecord.ReadNote(view, transaction);
    }

    /// <summary>The spaces that a prepared transaction writes.</summary>
    public IReadOnlyList<uint> TablesOfPrepared(Guid transaction)
    {
        using ReadView view = Engine.OpenReadView();
        return [.. PreparedRecord.Writes(view, transaction).Select(write => write.SpaceId).Distinct()];
    }

    /// <summary>Locks again what a prepared transaction has written, after a restart or on a new primary, before anybody else can write there. Disposing of the result frees it.</summary>
    public Transaction LockPrepared(Guid transaction)
    {
        var holder = new Transaction(Engine, IsolationLevel.ReadCommitted, readOnly: false);
        lock (Engine.Gate)
        {
            using ReadView view = Engine.OpenReadView();
            holder.LockWrites(PreparedRecord.Writes(view, transaction));
        }
        return holder;
    }

    /// <summary>
    /// Ends a prepared transaction in one commit (X3), and gives the number to wait for; when it is taken back, the transaction is prepared as before. When it had ended already, nothing happens, and the number
    /// is one behind that end.
    /// </summary>
    /// <param name="commits">Applies its writes.</param>
    /// <param name="trace">A row of <c>_schema</c> that the same commit writes; empty for none.</param>
    public long EndPrepared(Guid transaction, bool commits, ReadOnlyMemory<byte> trace = default)
    {
        lock (Engine.Gate)
        {
            using ReadView view = Engine.OpenReadView();
            List<RecoveredRow> end = PreparedRecord.End(view, transaction);
            if (end.Count == 0)
                return Engine.AppliedLsn;
            if (!trace.IsEmpty)
                end.Add(new RecoveredRow(RecoveredOperation.Replace, SystemSpaces.Schema, trace));
            try
            {
                return Engine.CommitForeign(commits ? PreparedRecord.Writes(view, transaction).Concat(end) : end);
            }
            catch (Exception unfit) when (unfit is RowApplyException or InvalidOperationException)
            {
                throw new DbException(SqlStates.InternalError, $"prepared transaction {transaction:N} cannot be applied: {unfit.Message}", cause: unfit);
            }
        }
    }
}
