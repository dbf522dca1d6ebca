using System.Globalization;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Drops the temporary objects of sessions that have ended. Thread-safe.
///
/// 1. A session's temporary schema is named after its process id. The files hold the schema, but not the rows of its tables.
/// 2. Only one engine of a cluster has sessions that write. When it opens, it drops all such schemas and skips their process ids.
/// </summary>
internal sealed class TemporarySchemas(
    Database database, SqlEngineOptions options, CommittedCatalog committed, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource closing = new();
    private readonly Lock dropping = new();

    /// <summary>The schemas of sessions that have ended. While there are any, one loop drops them.</summary>
    private readonly HashSet<uint> abandoned = [];

    private Task drops = Task.CompletedTask;

    /// <summary>Drops the schemas that earlier engines have left. Returns the highest process id among them, or 0.</summary>
    public int DropLeftSchemas()
    {
        int lastProcessId = 0;
        foreach (SchemaDef left in committed.State.Catalog.Namespaces.Schemas.Where(schema => schema.IsTemporary))
        {
            lastProcessId =
                Math.Max(lastProcessId, int.Parse(left.Name.AsSpan(SchemaDef.TemporaryPrefix.Length), CultureInfo.InvariantCulture));
            DropTemporary(left.Oid);
        }

        return lastProcessId;
    }

    /// <summary>
    /// Drops the schema of a session that has ended, if it had one. The drop may wait for transactions that hold its locks.
    /// </summary>
    public void DropTemporary(uint schemaOid)
    {
        if (options.WaitCurrent is not null || options.FollowsArchive || closing.IsCancellationRequested
            || committed.State.Catalog.FindSchema(schemaOid) is null)
        {
            return;
        }

        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (dropping)
        {
            if (!abandoned.Add(schemaOid) || abandoned.Count > 1)
            {
                return;
            }

            drops = done.Task;
        }

        _ = DropAbandonedAsync(done);
    }

    public async ValueTask StopDroppingAsync()
    {
        await closing.CancelAsync().ConfigureAwait(false);
        await Volatile.Read(ref drops).ConfigureAwait(false);
    }

    /// <summary>
    /// Drops the waiting schemas of one database in each transaction. So it holds no lock while it waits for another database.
    /// </summary>
    private async Task DropAbandonedAsync(TaskCompletionSource done)
    {
        for (uint[] schemas = TakeAbandoned([]); schemas.Length > 0; schemas = TakeAbandoned(schemas))
        {
            try
            {
                while (!await TryDropAsync(schemas).ConfigureAwait(false))
                {
                    schemas = TakeAbandoned([]);
                }
            }
            catch (Exception failure)
            {
                _ = RetryIfFailedAsync(schemas, ValueTask.FromException(failure));
            }
        }

        done.SetResult();
    }

    /// <summary>A full or failing disk refuses a drop, or rolls it back after its commit. Such a drop is repeated.</summary>
    private async Task RetryIfFailedAsync(uint[] schemas, ValueTask outcome)
    {
        try
        {
            try
            {
                await outcome.ConfigureAwait(false);
            }
            catch (DbException failure) when (failure.SqlState is SqlStates.DiskFull or SqlStates.IoError or SqlStates.OutOfMemory)
            {
                await time.WaitAsync(RetryPause, closing.Token).ConfigureAwait(false);
                Array.ForEach(schemas, DropTemporary);
            }
        }
        catch (Exception failure)
        {
            log.Log(closing.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning, failure,
                "temporary objects of a session that has ended stay until the next start");
        }
    }

    private uint[] TakeAbandoned(uint[] finished)
    {
        uint[] all;
        lock (dropping)
        {
            abandoned.ExceptWith(finished);
            all = [.. abandoned];
        }

        return all.GroupBy(schema => committed.Loaded.Catalog.FindSchema(schema)?.Database).FirstOrDefault()?.ToArray() ?? [];
    }

    /// <summary>False when the drop has met a deadlock and must be tried again.</summary>
    private async Task<bool> TryDropAsync(uint[] schemas)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, false);
        try
        {
            while (TryDrop(transaction, schemas) is { } wait)
            {
                // The transaction keeps the lock that it gets. A new one would have to wait for the other replicasets again.
                await wait.WaitAsync(closing.Token).ConfigureAwait(false);
            }

            return true;
        }
        catch (DbException deadlock) when (deadlock.SqlState == SqlStates.DeadlockDetected)
        {
            return false;
        }
    }

    /// <summary>Returns what to wait for before the next try, or null when the drop is committed.</summary>
    private Task? TryDrop(Transaction transaction, uint[] schemas)
    {
        transaction.BeginStatement();
        int start = transaction.Savepoint();
        try
        {
            Drop(transaction, schemas);
            return null;
        }
        catch (LockWaitException blocked)
        {
            transaction.RollbackStatement();
            transaction.RollbackTo(start);
            return blocked.Wait;
        }
    }

    private void Drop(Transaction transaction, uint[] schemas)
    {
        DdlContext context = ContextWithoutSession(transaction);
        try
        {
            foreach (SchemaDef schema in schemas.Select(context.Catalog.FindSchema).OfType<SchemaDef>())
            {
                context.Visit(schema.Database);
                context.Evaluation.Types.Names = new CatalogNames(context.Catalog);
                SchemaDdl.Delete(context, schema);
            }

            context.LockChanges();
        }
        catch (Exception error) when (StatementLocks.MayComeFromOthers(error))
        {
            context.Locks.RepeatIfOutdated();
            throw;
        }

        transaction.EndStatement();
        long number = transaction.Commit();
        committed.MarkChanged();
        _ = RetryIfFailedAsync(schemas, database.WaitDurableAsync(number, closing.Token));
        if (context.AuditedChanges.Count > 0)
        {
            options.Audit?.TellEverywhere([.. context.AuditedChanges]);
        }
    }

    private DdlContext ContextWithoutSession(Transaction transaction)
    {
        CatalogState now = committed.Load(transaction);
        var evaluation = new EvaluationContext(new TypeContext()) { Time = time, Cancel = closing.Token };
        return new DdlContext(transaction, now, now.Users.Find(UserCatalog.Admin)!, evaluation, committed.Writers, () =>
        {
            transaction.EndStatement();
            transaction.BeginStatement();
            return committed.Load(transaction);
        })
        {
            Shards = options.Shards,
            Tiers = committed.Tiers,
            HomeTier = options.Tier,
            Notice = (_, _) => { },
        };
    }
}
