using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Which database a session is let into, and the end of its temporary objects.
///
/// 1. A session's own schema is named by its process id, and is a schema like others in the files; rows of its tables are in no file.
/// 2. Sessions that write live in one engine of a cluster. So an engine that opens for writing drops all such schemas, and gives out none of their ids.
/// </summary>
public sealed partial class SqlEngine
{
    private readonly CancellationTokenSource closing = new();
    private readonly Lock dropping = new();

    /// <summary>Schemas of sessions that have ended. While there are some, one loop drops them.</summary>
    private readonly HashSet<uint> abandoned = [];
    private Task drops = Task.CompletedTask;

    /// <summary>The database that a name leads to, when the user may connect to it; 3D000, 55000, 42501.</summary>
    private DatabaseDef DatabaseFor(SessionOptions options, UserEntry user)
    {
        CatalogState now = State;
        DatabaseDef database = now.Catalog.Namespaces.Reached(options.Database, now.Users) ?? throw Namespaces.NoDatabase(options.Database);
        if (!database.AllowsConnections)
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"database \"{options.Database}\" is not currently accepting connections");
        }

        return AccessGate.MayConnect(now.Users, user.Id, database) ? database
            : throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied for database \"{options.Database}\"", "User does not have CONNECT privilege.");
    }

    /// <summary>CONNECTION LIMIT, asked when the new session is among the others.</summary>
    private void CheckCount(DatabaseDef database, UserEntry user)
    {
        if (user.Id != UserCatalog.Admin && database.ConnectionLimit >= 0 && sessions.Values.Count(session => session.DatabaseOid == database.Oid) > database.ConnectionLimit)
        {
            throw new DbException(SqlStates.TooManyConnections, $"too many connections for database \"{database.Name}\"");
        }
    }

    /// <summary>Before the first session.</summary>
    private void DropLeftSchemas()
    {
        foreach (SchemaDef left in State.Catalog.Namespaces.Schemas.Where(schema => schema.IsTemporary))
        {
            lastProcessId = Math.Max(lastProcessId, int.Parse(left.Name.AsSpan(SchemaDef.TemporaryPrefix.Length), System.Globalization.CultureInfo.InvariantCulture));
            DropTemporary(left.Oid);
        }
    }

    /// <summary>Drops the schema of a session that has ended, if it had one: at once, or behind the transactions that hold what that needs.</summary>
    internal void DropTemporary(uint schemaOid)
    {
        if (IsStandby || closing.IsCancellationRequested || State.Catalog.FindSchema(schemaOid) is null)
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

    /// <summary>All that have come meanwhile go in one transaction: it waits once for the catalog, for which new temporary tables wait too.</summary>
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
                Log.Log(closing.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning, failure, "temporary objects of a session that has ended stay until the next start");
            }
        }

        done.SetResult();
    }

    private uint[] TakeAbandoned(uint[] finished)
    {
        lock (dropping)
        {
            abandoned.ExceptWith(finished);
            return [.. abandoned];
        }
    }

    /// <summary>False when it has to be tried again, behind what was in the way.</summary>
    private async Task<bool> TryDropAsync(uint[] schemas)
    {
        using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, false);
        try
        {
            transaction.BeginStatement();
            while (transaction.LockRow(SystemSpaces.Schema, SystemSpaces.SchemaKey(SpreadTable.TablesLock)).Wait is { } holder)
            {
                transaction.RollbackStatement();
                await holder.WaitAsync(closing.Token).ConfigureAwait(false);
                transaction.BeginStatement();
            }

            // the catalog is read behind its lock
            transaction.EndStatement();
            transaction.BeginStatement();
            Drop(transaction, schemas);
            return true;
        }
        catch (LockWaitException blocked)
        {
            transaction.RollbackStatement();

            // a deadlock ends this wait too, and the locks go with the transaction
            await blocked.Wait.WaitAsync(closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            closing.Token.ThrowIfCancellationRequested();
            return false;
        }
        catch (DbException deadlock) when (deadlock.SqlState == SqlStates.DeadlockDetected)
        {
            return false;
        }
    }

    private void Drop(Transaction transaction, uint[] schemas)
    {
        DdlContext context = ContextWithoutSession(transaction);
        foreach (SchemaDef schema in schemas.Select(context.Catalog.FindSchema).OfType<SchemaDef>())
        {
            context.Visit(schema.Database);
            context.Evaluation.Types.Names = new CatalogNames(context.Catalog);
            SchemaDdl.Delete(context, schema);
        }

        transaction.EndStatement();
        transaction.Commit();
        CatalogChanged();
        if (context.AuditedChanges.Count > 0)
        {
            Options.Audit?.TellEverywhere([.. context.AuditedChanges]);
        }
    }

    private DdlContext ContextWithoutSession(Transaction transaction)
    {
        CatalogState now = Load(transaction);
        return new DdlContext(transaction, now, now.Users.Find(UserCatalog.Admin)!, new EvaluationContext(new TypeContext()) { Time = Time, Cancel = closing.Token }, () =>
        {
            transaction.EndStatement();
            transaction.BeginStatement();
            return Load(transaction);
        })
        {
            NewestVersion = () => Database.Schema.Version,
            Tiers = Tiers,
            HomeTier = Options.Tier,
            Notice = (_, _) => { },
        };
    }

    private async ValueTask StopDroppingAsync()
    {
        await closing.CancelAsync().ConfigureAwait(false);
        await Volatile.Read(ref drops).ConfigureAwait(false);
    }
}
