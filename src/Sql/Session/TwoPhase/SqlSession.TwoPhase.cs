using System.Text;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>PREPARE TRANSACTION, COMMIT PREPARED and ROLLBACK PREPARED (docs/internals/transactions.md).</summary>
public sealed partial class SqlSession
{
    /// <summary>PostgreSQL's limit, in bytes of UTF-8.</summary>
    private const int LongestTransactionName = 199;

    IReadOnlyCollection<PreparedTransactionEntry> ISystemAccess.PreparedTransactions
    {
        get
        {
            if (engine.Options.HoldsGlobalRowsOnly)
            {
                // a transaction manager would take an empty list for the word that nothing is in doubt
                throw new DbException(SqlStates.FeatureNotSupported, "cannot satisfy \"forward = off\": prepared transactions are on another replicaset", hint: StandbySession.Hint);
            }

            return [.. NamedRecord.All(transaction.Ensure()).Select(record => new PreparedTransactionEntry(
                record.Xid, record.Name, record.PreparedAt, transaction.Users.Find(record.Owner)?.Name,
                record.Database == DatabaseOid ? options.Database : Catalog.Catalog.Namespaces.FindDatabase(record.Database)?.Name))];
        }
    }

    private static DbException NotPreparable(string what, string? hint = null) => new(SqlStates.FeatureNotSupported, $"cannot PREPARE a transaction that has {what}", hint: hint);

    private async ValueTask<string> PrepareTransactionAsync(string name)
    {
        if (!transaction.InBlock)
        {
            AddNotice(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "there is no transaction in progress");
        }

        RequireNotLost();
        if (transaction.IsFailed || !IsInAnyBlock)
        {
            Rollback();
            return "ROLLBACK";
        }

        try
        {
            await Reach;
            RequirePrimary("PREPARE TRANSACTION");
            await FinishDeferredAsync().ConfigureAwait(false);
            await Reach;
            await PrepareAsAsync(name).ConfigureAwait(false);
        }
        catch (Exception error) when (error is DbException or OperationCanceledException)
        {
            // as a COMMIT that fails, it ends the block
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
            // the owners are going to forget their locks
            await work.WaitLockAsync(KeepRowLocksHere(current, spaceId) ?? Task.CompletedTask).ConfigureAwait(false);
        }

        var record = new NamedRecord(
            name, (uint)((ISessionFacts)this).TransactionId, evaluation.ClockTimestamp(), Actor.Id, DatabaseOid, transaction.Isolation == IsolationLevel.Serializable);
        NamedTransaction named = engine.Named.Add(record, current, most);
        long number;
        try
        {
            List<ReadOnlyMemory<byte>> rows = await TakeDownAsync(named).ConfigureAwait(false);
            current.CertifyPart();
            number = current.KeepLocksOnly(rows);
        }
        catch
        {
            GiveUpTransaction();
            engine.Named.End(named, wasCommitted: false);
            throw;
        }

        KeepHoldCursors();
        transaction.HandOver();
        LeaveTransaction();
        await AwaitPreparedAsync(named, number).ConfigureAwait(false);
    }

    /// <summary>Gives how many prepared transactions there may be.</summary>
    private long CheckPreparable(Transaction current, string name)
    {
        CatalogSnapshot catalog = Catalog.Catalog;
        TableDef[] tables = [.. current.TableLocks().Select(held => catalog.FindTableBySpace(held.SpaceId)).OfType<TableDef>()];
        long most = engine.Parameter(NamedTransactions.LimitParameter).AsInt;
        DbException? refusal =
            portals.Values.Any(portal => portal.IsHold && portal.Stamp >= transaction.FirstStamp) ? NotPreparable("created a cursor WITH HOLD")
            : Array.Exists(tables, table => catalog.FindSchema(table.SchemaOid) is { IsTemporary: true }) ? NotPreparable("operated on temporary objects")
            : Encoding.UTF8.GetByteCount(name) > LongestTransactionName ? new DbException(SqlStates.InvalidParameterValue, $"transaction identifier \"{name}\" is too long")
            : most == 0 ? new DbException(
                SqlStates.ObjectNotInPrerequisiteState, "prepared transactions are disabled", hint: $"Set {NamedTransactions.LimitParameter} to a nonzero value with ALTER SYSTEM.")
            : Channels.Mark > 0 ? NotPreparable("executed LISTEN, UNLISTEN, or NOTIFY")
            : transaction.HasDdl || transaction.HasUserChanges || transaction.HasChangedParameters
                ? NotPreparable("changed the catalog", "commit DDL, GRANT and ALTER SYSTEM in a separate transaction; a value that widens a column to bigint changes the catalog too")
            : transaction.Isolation == IsolationLevel.Serializable && Array.Find(tables, table => engine.Options.Shards?.IsSpread(table.SpaceId) == true) is { } spread
                ? NotPreparable($"used table \"{spread.Name}\", which is sharded over several replicasets, in SERIALIZABLE", "use REPEATABLE READ")
            : null;
        if (refusal is not null)
        {
            throw refusal;
        }

        using Transaction look = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        MemberVersions.Require(look, "PREPARE TRANSACTION");
        return most;
    }

    /// <summary>The rows of the record. The parts at other places end here, and the advisory locks get their new holder.</summary>
    private async ValueTask<List<ReadOnlyMemory<byte>>> TakeDownAsync(NamedTransaction named)
    {
        (NamedRecord record, Transaction current, int holderId) = named;
        var bytes = new MsgPackWriter();
        if (transaction.Elsewhere is { } elsewhere)
        {
            await elsewhere.GiveUpWritesAsync(page => Append(page.Span), work.Token).ConfigureAwait(false);
            await Reach;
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
        current.WriteLocks(bytes);
        memory.Charge(bytes.Length);
        rows.AddRange(record.RowsOf(NamedRecord.Locks, bytes.WrittenSpan, current.MaxTupleSize));
        bytes.Clear();
        NamedRecord.WriteAdvisory(bytes, engine.AdvisoryLocks, ProcessId);
        rows.AddRange(record.RowsOf(NamedRecord.Advisory, bytes.WrittenSpan, current.MaxTupleSize));
        record.TakeAdvisory(bytes.WrittenSpan, engine.AdvisoryLocks, holderId);
        return rows;

        void Append(ReadOnlySpan<byte> more)
        {
            work.Token.ThrowIfCancellationRequested();
            memory.Charge(2L * more.Length);
            bytes.WriteRaw(more);
        }
    }

    /// <summary>When the wait fails the record was taken back, or nobody knows yet: the locks stay as long as it is there.</summary>
    private async ValueTask AwaitPreparedAsync(NamedTransaction named, long number)
    {
        transaction.AwaitToo(0);
        try
        {
            await engine.Database.WaitDurableAsync(number, CancellationToken.None).ConfigureAwait(false);
        }
        catch (DbException)
        {
            using Transaction look = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
            if (!named.Record.IsIn(look))
            {
                engine.Named.End(named, wasCommitted: false);
            }

            throw;
        }
        finally
        {
            engine.Named.Leave(named);
        }
    }

    private async ValueTask<string> EndPreparedAsync(string name, bool commits)
    {
        string command = commits ? "COMMIT PREPARED" : "ROLLBACK PREPARED";
        RequireAlone(command);
        RequirePrimary(command);
        await new StatementThread(engine.Options.Shards is { HasSpread: true } ? engine.WaitingThreads : null, mayStay: false);
        NamedTransaction named = engine.Named.Find(name);
        CheckMayEnd(named, commits);
        engine.Named.Take(named);
        try
        {
            using var end = new NamedEnd(engine, named.Record);
            if (!end.HasRecord)
            {
                await engine.Database.WaitDurableAsync(engine.Database.AppliedLsn, CancellationToken.None).ConfigureAwait(false);
                engine.Named.End(named, wasCommitted: true);
                throw NamedTransactions.NoSuch(name);
            }

            if (commits)
            {
                end.Write(work.Token);
            }

            transaction.AwaitToo(0);
            await end.CommitAsync().ConfigureAwait(false);
            engine.Named.End(named, commits);
        }
        finally
        {
            engine.Named.Leave(named);
        }

        return command;
    }

    private void CheckMayEnd(NamedTransaction named, bool commits)
    {
        if (Actor.Id != UserCatalog.Admin && Actor.Id != named.Record.Owner)
        {
            throw new DbException(
                SqlStates.InsufficientPrivilege, "permission denied to finish prepared transaction", hint: "Must be superuser or the user that prepared the transaction.")
            {
                Denial = new AccessDenial("own", "transaction", named.Record.Name, Actor.Name),
            };
        }

        if (named.Record.Database != DatabaseOid)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "prepared transaction belongs to another database", hint: "Connect to the database where the transaction was prepared to finish it.");
        }

        CatalogSnapshot catalog = Catalog.Catalog;
        if (commits && named.Awaited.Select(catalog.FindTableBySpace).FirstOrDefault() is { } table)
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, $"table \"{table.Name}\" of the prepared transaction is waiting for its rows to be restored", hint: "load them with `picodata restore --rows`");
        }
    }

    /// <summary>55006 while a transaction is prepared in the database.</summary>
    private void RequireNonePrepared(DatabaseDef database)
    {
        if (engine.Named.All.Count(named => named.Record.Database == database.Oid) is > 0 and var count)
        {
            throw new DbException(
                SqlStates.ObjectInUse, $"database \"{database.Name}\" is being accessed by other users",
                count == 1 ? "There is 1 prepared transaction using the database." : $"There are {count} prepared transactions using the database.");
        }
    }
}
