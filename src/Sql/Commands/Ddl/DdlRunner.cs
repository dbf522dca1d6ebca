using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Runs a change of the catalog in the session's transaction, and repeats it after each wait for a lock.</summary>
internal sealed class DdlRunner(
    IInstance instance, ISessionLogin login, ICommandTransaction transaction, EvaluationContext evaluation, OwnerRights ownerRights,
    PendingNotices notices, IStatementRights rights, ISpreadStatements spread, IStatementRunner runner)
{
    /// <summary>An error is taken for an effect of other DDL at most so many times.</summary>
    private const int MostDoubts = 5;

    /// <summary>True once the session has run DDL, so it may have temporary objects.</summary>
    public bool HasRun { get; private set; }

    /// <summary>Runs a change that has a fixed command tag.</summary>
    public ValueTask<string> RunAsync(Statement statement, string tag, Action<DdlContext> run) => RunAsync(statement, context =>
    {
        run(context);
        return tag;
    });

    /// <summary>Runs a change and returns its command tag. The client gets only the notices of the last attempt.</summary>
    public ValueTask<string> RunAsync(Statement statement, Func<DdlContext, string> run) =>
        (transaction.IsReadOnly && (transaction.InBlock || transaction.Storage is not null)) || instance.IsStandby
            ? ValueTask.FromException<string>(new DbException(
                SqlStates.ReadOnlySqlTransaction, "cannot execute a statement that changes the catalog in a read-only transaction"))
            : ChangeAsync(statement, run);

    /// <summary>Drops the tables with ON COMMIT DROP, just before the commit. The present user and modes do not matter.</summary>
    public async ValueTask DropAtCommitAsync()
    {
        uint[] spaces = [.. transaction.DropAtCommit];
        transaction.DropAtCommit.Clear();
        foreach (uint space in spaces)
        {
            if (transaction.Catalog.Catalog.FindTableBySpace(space) is { } table)
            {
                var drop = new DropStatement(ObjectKind.Table, [new ObjectName([table.Schema, table.Name])], true, true);
                await ChangeAsync(drop, context => DropDdl.AtCommit(context, space)).ConfigureAwait(false);
            }
        }
    }

    private async ValueTask<string> ChangeAsync(Statement statement, Func<DdlContext, string> run)
    {
        HasRun = true;
        int doubts = 0;
        List<SpreadTable> forgotten = [];
        using IAttempts attempts = runner.OpenAttempts();
        while (true)
        {
            Transaction current = runner.BeginStatement();
            await spread.FixMomentAsync().ConfigureAwait(false);
            if (instance.Shards is { HasSpread: true })
            {
                spread.ExpectOwners();
                await runner.WaitAsync(ValueTask.CompletedTask);
            }

            attempts.Begin();
            int told = notices.Count;
            (int start, int startElsewhere) = (current.Savepoint(), transaction.Elsewhere?.Savepoint() ?? 0);
            RowsElsewhereException? elsewhere = null;
            SpreadTable? unclaimed = null;
            Task wait = Task.CompletedTask;
            try
            {
                return RunOnce(current, statement, context => RequireEmptied(forgotten, context, run(context)), ref doubts);
            }
            catch (LockWaitException blocked)
            {
                wait = blocked.Wait;
            }
            catch (RowsElsewhereException found)
            {
                elsewhere = found;
            }
            catch (UnclaimedPlaceException first)
            {
                unclaimed = first.Table;
            }

            notices.Truncate(told);
            transaction.RollbackStatement();
            transaction.Elsewhere?.RollbackTo(startElsewhere);
            current.RollbackTo(start);
            transaction.ForgetCatalog();
            if (elsewhere is not null)
            {
                for (int i = 0; i < elsewhere.Tables.Count && wait.IsCompleted; i++)
                {
                    (wait, bool hasDropped) = await spread.BringHomeAsync(elsewhere.Tables[i], elsewhere.DropsRows).ConfigureAwait(false);
                    forgotten.AddRange(hasDropped ? [elsewhere.Tables[i]] : []);
                }
            }
            else if (unclaimed is not null)
            {
                await instance.Shards!.ClaimAsync(unclaimed, runner.Token).ConfigureAwait(false);
            }

            await runner.WaitLockAsync(wait);
        }
    }

    /// <summary>
    /// Returns the tag. An earlier attempt may have deleted the maps of these tables without fetching their rows, so this one has to
    /// remove these. Its names may have come to mean other tables meanwhile.
    /// </summary>
    private static string RequireEmptied(List<SpreadTable> forgotten, DdlContext context, string tag) =>
        forgotten.FirstOrDefault(table => !context.Locks.Emptied.Contains(table.SpaceId)) is { } kept
            ? throw new DbException(
                SqlStates.SerializationFailure, $"the statement no longer concerns table \"{kept.Name}\"",
                "Another session has changed the definitions while it waited.", "run the statement again")
            : tag;

    private string RunOnce(Transaction current, Statement statement, Func<DdlContext, string> run, ref int doubts)
    {
        DdlContext context = MakeContext(current, statement);
        if (current.KeepsView)
        {
            OutdatedRules.RefuseFormerRights(instance, context.State);
        }

        int written = current.WriteCount;
        CatalogSnapshot before = context.Catalog;
        UpgradeTexts? texts = UpgradeTexts.Before(context);
        string tag;
        try
        {
            using (ownerRights.Withhold())
            {
                tag = run(context);
            }

            if (context.Locks.EmptiedElsewhere is [_, ..] emptied)
            {
                throw new RowsElsewhereException(emptied, dropsRows: true);
            }

            context.LockChanges();
            texts?.CheckNew(context);
        }
        catch (Exception error) when (StatementLocks.MayComeFromOthers(error) && ++doubts <= MostDoubts)
        {
            context.Locks.RepeatIfOutdated();
            throw;
        }

        if (current.WriteCount > written)
        {
            CheckAsked(context, statement);
            CommandEvent.Add(context, statement, tag);
        }

        if (context.State.Users.Defaults.Count > 0 && MakesObjects(statement) && DefaultPrivilegeDdl.Apply(context, before))
        {
            transaction.HasUserChanges = true;
        }

        bool isShared = current.WriteCount > written && !TemporaryChange.Is(statement, context, before);
        transaction.EndStatement();
        transaction.MarkDdl(context.AuditedChanges, isShared);
        return tag;
    }

    /// <summary>True when default privileges apply. ALTER TABLE creates the sequences of new columns.</summary>
    private static bool MakesObjects(Statement statement) => statement
        is CreateTableStatement or CreateViewStatement or CreateSequenceStatement or CreateFunctionStatement or CreateProcedureStatement
            or CreateSchemaStatement or AlterTableStatement;

    /// <summary>A change that has checked no right is a bug in this program. The statement then fails.</summary>
    private static void CheckAsked(DdlContext context, Statement statement)
    {
        if (!context.Gate.WasAsked)
        {
            throw new DbException(SqlStates.InternalError, $"{statement.GetType().Name} has asked for no right");
        }
    }

    private DdlContext MakeContext(Transaction current, Statement statement) =>
        new(current, transaction.Catalog, rights.Actor, evaluation, instance.CatalogWriters, () => Reload(current))
        {
            Gate = AccessGate.For(statement, transaction.Users, rights.Actor),
            Initiator = login.Name,
            OwnSchema = login.OwnSchema,
            Tiers = instance.Tiers,
            HomeTier = instance.Tier,
            Shards = instance.Shards,
            Spread = spread,
            EncloseCalls = runner.EncloseCalls,
            Notice = (state, message) => notices.Add(NoticeSeverity.Notice, state, message),
        };

    private CatalogState Reload(Transaction current)
    {
        // A statement does not see its own rows, so the rest of the command becomes a new statement.
        current.EndStatement();
        current.BeginStatement();
        return transaction.Reload();
    }
}
