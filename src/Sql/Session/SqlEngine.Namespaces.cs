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
        if (IsStandby || closing.IsCancellationRequested || DropTemporaryAsync(schemaOid) is not { IsCompletedSuccessfully: false } waiting)
        {
            return;
        }

        lock (dropping)
        {
            drops = drops.IsCompletedSuccessfully ? waiting : Task.WhenAll(drops, waiting);
        }
    }

    private async Task DropTemporaryAsync(uint schemaOid)
    {
        try
        {
            while (State.Catalog.FindSchema(schemaOid) is { } schema)
            {
                try
                {
                    await DropOnceAsync(schema).ConfigureAwait(false);
                }
                catch (DbException deadlock) when (deadlock.SqlState == SqlStates.DeadlockDetected)
                {
                    // its locks are given up, so the other one goes on
                }
            }
        }
        catch (Exception failure)
        {
            Log.Log(closing.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning, failure, "temporary objects of a session that has ended stay until the next start");
        }
    }

    /// <summary>Drops the schema, or waits for what is in the way.</summary>
    private async Task DropOnceAsync(SchemaDef schema)
    {
        using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, false);
        transaction.BeginStatement();
        DdlContext context = ContextWithoutSession(transaction, schema.Database);
        try
        {
            SchemaDdl.Delete(context, schema);
        }
        catch (LockWaitException blocked)
        {
            transaction.RollbackStatement();
            await blocked.Wait.WaitAsync(closing.Token).ConfigureAwait(false);
            return;
        }

        transaction.EndStatement();
        transaction.Commit();
        CatalogChanged();
        if (context.AuditedChanges.Count > 0)
        {
            Options.Audit?.TellEverywhere([.. context.AuditedChanges]);
        }
    }

    private DdlContext ContextWithoutSession(Transaction transaction, uint database)
    {
        CatalogState now = Load(transaction);
        var types = new TypeContext();
        var context = new DdlContext(transaction, now, now.Users.Find(UserCatalog.Admin)!, new EvaluationContext(types) { Time = Time, Cancel = closing.Token }, () =>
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
        context.Visit(database);
        types.Names = new CatalogNames(context.Catalog);
        return context;
    }

    private async ValueTask StopDroppingAsync()
    {
        await closing.CancelAsync().ConfigureAwait(false);
        await Volatile.Read(ref drops).ConfigureAwait(false);
    }
}
