using System.Text;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>Runs PREPARE TRANSACTION, COMMIT PREPARED and ROLLBACK PREPARED (docs/internals/transactions.md).</summary>
internal sealed class TwoPhaseCommands(
    IInstance instance, ISessionLogin login, ICommandTransaction transaction, EvaluationContext evaluation, PendingNotices notices,
    IStatementRights rights, IStatementRunner runner, ITransactionEnd control)
{
    /// <summary>PostgreSQL's limit, in bytes of UTF-8.</summary>
    private const int LongestTransactionName = 199;

    public static bool Runs(TransactionStatement statement) =>
        statement.Verb is TransactionVerb.PrepareTransaction or TransactionVerb.CommitPrepared or TransactionVerb.RollbackPrepared;

    public ValueTask<string> RunAsync(TransactionStatement statement) => statement.Verb == TransactionVerb.PrepareTransaction
        ? PrepareTransactionAsync(statement.Name!)
        : EndPreparedAsync(statement.Name!, commits: statement.Verb == TransactionVerb.CommitPrepared);

    private static DbException NotPreparable(string what, string? hint = null) =>
        new(SqlStates.FeatureNotSupported, $"cannot PREPARE a transaction that has {what}", hint: hint);

    private async ValueTask<string> PrepareTransactionAsync(string name)
    {
        if (!transaction.InBlock)
        {
            notices.Add(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "there is no transaction in progress");
        }

        control.RequireNotLost();
        if (transaction.IsFailed || !transaction.IsInAnyBlock)
        {
            control.Rollback();
            return "ROLLBACK";
        }

        try
        {
            instance.RequirePrimary("PREPARE TRANSACTION");
            await runner.WaitAsync(control.FinishDeferredAsync());
            await PrepareAsAsync(name).ConfigureAwait(false);
        }
        catch (Exception error) when (error is DbException or OperationCanceledException)
        {
            // A failed PREPARE ends the block, as a failed COMMIT does.
            transaction.CloseBlock();
            throw;
        }

        return "PREPARE TRANSACTION";
    }

    private async ValueTask PrepareAsAsync(string name)
    {
        Transaction current = transaction.Ensure();
        long most = CheckPreparable(current, name);
        foreach ((uint spaceId, _, _) in current.TableLocks().Where(held => held is { Mode: TableLockMode.Write, IsGranted: true }))
        {
            // The other replicasets will forget their locks.
            Task? claim = instance.Shards?.IsSpread(spaceId) == true ? current.LockTable(spaceId, TableLockMode.LocalRows).Wait : null;
            await runner.WaitLockAsync(claim ?? Task.CompletedTask);
        }

        var record = new NamedRecord(
            name, (uint)evaluation.Session!.TransactionId, evaluation.ClockTimestamp(), rights.Actor.Id, login.DatabaseOid,
            transaction.Isolation == IsolationLevel.Serializable);
        NamedTransaction named = instance.Named.Add(record, current, most);
        long number;
        try
        {
            List<ReadOnlyMemory<byte>> rows = await TakeDownAsync(named).ConfigureAwait(false);
            current.CertifyPart();
            number = current.KeepLocksOnly(rows);
        }
        catch
        {
            control.GiveUp();
            instance.Named.End(named, wasCommitted: false);
            throw;
        }

        control.HandOver();
        await AwaitPreparedAsync(named, number).ConfigureAwait(false);
    }

    /// <summary>Throws if the transaction cannot be prepared. Returns the limit on prepared transactions.</summary>
    private long CheckPreparable(Transaction current, string name)
    {
        CatalogSnapshot catalog = transaction.Catalog.Catalog;
        TableDef[] tables = [.. current.TableLocks().Select(held => catalog.FindTableBySpace(held.SpaceId)).OfType<TableDef>()];
        long most = instance.Parameter(NamedTransactions.LimitParameter).AsInt;
        DbException? refusal =
            control.HasHoldCursors ? NotPreparable("created a cursor WITH HOLD")
            : Array.Exists(tables, table => catalog.FindSchema(table.SchemaOid) is { IsTemporary: true })
                ? NotPreparable("operated on temporary objects")
            : Encoding.UTF8.GetByteCount(name) > LongestTransactionName
                ? new DbException(SqlStates.InvalidParameterValue, $"transaction identifier \"{name}\" is too long")
            : most == 0 ? new DbException(
                SqlStates.ObjectNotInPrerequisiteState, "prepared transactions are disabled",
                hint: $"Set {NamedTransactions.LimitParameter} to a nonzero value with ALTER SYSTEM.")
            : control.HasUsedChannels ? NotPreparable("executed LISTEN, UNLISTEN, or NOTIFY")
            : transaction.HasDdl || transaction.HasUserChanges || transaction.HasChangedParameters
                ? NotPreparable(
                    "changed the catalog",
                    "commit DDL, GRANT and ALTER SYSTEM in a separate transaction; a value that widens a column to bigint changes the "
                        + "catalog too")
            : transaction.Isolation == IsolationLevel.Serializable
                && Array.Find(tables, table => instance.Shards?.IsSpread(table.SpaceId) == true) is { } spread
                ? NotPreparable(
                    $"used table \"{spread.Name}\", which is sharded over several replicasets, in SERIALIZABLE", "use REPEATABLE READ")
            : null;
        if (refusal is not null)
        {
            throw refusal;
        }

        using Transaction look = instance.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        MemberVersions.Require(look, ClusterFeature.NamedTransactions);
        return most;
    }

    /// <summary>
    /// Returns the rows of the record. Ends the parts on other replicasets, and gives the advisory locks their new holder.
    /// </summary>
    private async ValueTask<List<ReadOnlyMemory<byte>>> TakeDownAsync(NamedTransaction named)
    {
        (NamedRecord record, Transaction current, int holderId) = named;
        var bytes = new MsgPackWriter();
        if (transaction.Elsewhere is { } elsewhere)
        {
            await runner.WaitAsync(new(elsewhere.GiveUpWritesAsync(page => Append(page.Span), runner.Token)));
        }

        using (IndexCursor writes = current.OpenWrites())
        {
            while (writes.MoveNext())
            {
                Append(writes.Current);
            }
        }

        List<ReadOnlyMemory<byte>> rows = [record.HeadRow(), .. record.RowsOf(NamedRecord.Writes, bytes.WrittenSpan, current.MaxTupleSize)];
        bytes.Clear();
        current.WriteTableLocks(bytes);
        using (IndexCursor locks = current.OpenRowLocks())
        {
            while (locks.MoveNext())
            {
                bytes.WriteRaw(locks.Current);
            }
        }

        runner.Memory.Charge(bytes.Length);
        rows.AddRange(record.RowsOf(NamedRecord.Locks, bytes.WrittenSpan, current.MaxTupleSize));
        bytes.Clear();
        NamedRecord.WriteAdvisory(bytes, instance.AdvisoryLocks, login.ProcessId);
        rows.AddRange(record.RowsOf(NamedRecord.Advisory, bytes.WrittenSpan, current.MaxTupleSize));
        record.TakeAdvisory(bytes.WrittenSpan, instance.AdvisoryLocks, holderId);
        return rows;

        void Append(ReadOnlySpan<byte> more)
        {
            runner.Token.ThrowIfCancellationRequested();
            runner.Memory.Charge(2L * more.Length);
            bytes.WriteRaw(more);
        }
    }

    /// <summary>
    /// If the wait fails, the record was rolled back or its fate is unknown. The locks stay as long as the record exists.
    /// </summary>
    private async ValueTask AwaitPreparedAsync(NamedTransaction named, long number)
    {
        transaction.AwaitToo(0);
        try
        {
            await instance.Database.WaitDurableAsync(number, CancellationToken.None).ConfigureAwait(false);
        }
        catch (DbException)
        {
            using Transaction look = instance.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
            if (!named.Record.IsIn(look))
            {
                instance.Named.End(named, wasCommitted: false);
            }

            throw;
        }
        finally
        {
            instance.Named.Leave(named);
        }
    }

    private async ValueTask<string> EndPreparedAsync(string name, bool commits)
    {
        string command = commits ? "COMMIT PREPARED" : "ROLLBACK PREPARED";
        transaction.RequireAlone(command);
        instance.RequirePrimary(command);
        NamedTransaction named = instance.Named.Find(name);
        CheckMayEnd(named, commits);
        instance.Named.Take(named);
        try
        {
            using var end = new NamedEnd(instance, named.Record);
            if (!end.HasRecord)
            {
                await instance.Database.WaitDurableAsync(instance.Database.AppliedLsn, CancellationToken.None).ConfigureAwait(false);
                instance.Named.End(named, wasCommitted: true);
                throw NamedTransactions.NoSuch(name);
            }

            if (commits)
            {
                end.Write(runner.Token);
            }

            transaction.AwaitToo(0);
            await end.CommitAsync().ConfigureAwait(false);
            instance.Named.End(named, commits);
        }
        finally
        {
            instance.Named.Leave(named);
        }

        return command;
    }

    private void CheckMayEnd(NamedTransaction named, bool commits)
    {
        if (rights.Actor.Id != UserCatalog.Admin && rights.Actor.Id != named.Record.Owner)
        {
            throw new DbException(
                SqlStates.InsufficientPrivilege, "permission denied to finish prepared transaction",
                hint: "Must be superuser or the user that prepared the transaction.")
            {
                Denial = new AccessDenial("own", "transaction", named.Record.Name, rights.Actor.Name),
            };
        }

        if (named.Record.Database != login.DatabaseOid)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "prepared transaction belongs to another database",
                hint: "Connect to the database where the transaction was prepared to finish it.");
        }

        CatalogSnapshot catalog = transaction.Catalog.Catalog;
        if (commits && named.Awaited.Select(catalog.FindTableBySpace).FirstOrDefault() is { } table)
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState,
                $"table \"{table.Name}\" of the prepared transaction is waiting for its rows to be restored",
                hint: "load them with `picodata restore --rows`");
        }
    }
}
