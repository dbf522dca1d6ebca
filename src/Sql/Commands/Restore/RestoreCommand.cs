using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;
using Picodata.Storage.Files;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>Runs the RESTORE statements of one session (docs/internals/restore-objects.md).</summary>
internal sealed class RestoreCommand(
    IInstance instance, ICommandTransaction transaction, IStatementRights rights, IStatementRunner runner, DdlRunner ddl,
    UserCommands users)
{
    private const string PlanSavepoint = "restore plan";

    /// <summary>
    /// What RESTORE STAGE has prepared for RESTORE FINISH: the request, and the staged space for each space of the backup.
    /// </summary>
    private (ReadOnlyMemory<byte> Request, Dictionary<uint, uint> Spaces)? staged;

    /// <summary>Refuses RESTORE where the client cannot send its data.</summary>
    public string Refuse()
    {
        rights.Gate.RequireAdmin(AccessCommand.Restore, "Restore");
        throw Refusals.Unsupported("RESTORE outside of a simple query", "run `picodata restore`");
    }

    public async ValueTask<UtilityResult> RunAsync(RestoreStatement statement, ICommandOutput output)
    {
        rights.Gate.RequireAdmin(AccessCommand.Restore, "Restore");
        if (instance.IsStandby || transaction.IsReadOnly)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot execute RESTORE in a read-only transaction");
        }

        IEnumerable<RestoreLine> lines = statement.Step switch
        {
            RestoreStep.Rows => await InsertAsync(statement, output).ConfigureAwait(false),
            RestoreStep.Sum => await SumAsync(statement).ConfigureAwait(false),
            RestoreStep.List => WaitingTableDdl.List(transaction.Catalog, instance.Tier),
            RestoreStep.Plan => await PlanAsync(statement, output).ConfigureAwait(false),
            RestoreStep.Stage => await StageAsync(statement, output).ConfigureAwait(false),
            RestoreStep.Finish => await FinishAsync(statement).ConfigureAwait(false),
            _ => await ChangeAsync(statement, context => ChangeWaiting(context, statement)).ConfigureAwait(false),
        };
        return new UtilityResult("RESTORE", RestoreLine.Columns, [.. lines.Select(line => line.ToRow())]);
    }

    private static RestoreLine[] ChangeWaiting(DdlContext context, RestoreStatement statement)
    {
        switch (statement.Step)
        {
            case RestoreStep.Hold:
                WaitingTableDdl.Hold(context, statement.Spaces, statement.Backup!);
                break;
            case RestoreStep.Release:
                WaitingTableDdl.Release(context, statement.Spaces);
                break;
            default:
                WaitingTableDdl.Clear(context, statement.Spaces[0]);
                break;
        }

        return [];
    }

    private async ValueTask<RestoreLine[]> PlanAsync(RestoreStatement statement, ICommandOutput output)
    {
        using var restore = new ObjectRestore(await ReadRequestAsync(output).ConfigureAwait(false), instance);
        transaction.SetSavepoint(PlanSavepoint);
        RestoreLine[] lines = await ChangeAsync(statement, context =>
        {
            users.LockUsers(context);
            return restore.Finish(context, restore.Stage(context, isPlan: true));
        }).ConfigureAwait(false);
        transaction.RollbackTo(PlanSavepoint);
        transaction.Release(PlanSavepoint);
        return lines;
    }

    private async ValueTask<RestoreLine[]> StageAsync(RestoreStatement statement, ICommandOutput output)
    {
        ReadOnlyMemory<byte> request = await ReadRequestAsync(output).ConfigureAwait(false);
        using var restore = new ObjectRestore(request, instance);
        RestoreLine[] lines = await ChangeAsync(statement, context =>
            [.. restore.Stage(context, isPlan: false).Select(pair => new RestoreLine(RestoreLine.Table, "", pair.Key, pair.Value))])
            .ConfigureAwait(false);
        staged = (request, lines.ToDictionary(line => line.Space, line => (uint)line.Number));
        return lines;
    }

    private async ValueTask<RestoreLine[]> FinishAsync(RestoreStatement statement)
    {
        (ReadOnlyMemory<byte> request, Dictionary<uint, uint> spaces) = staged
            ?? throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "this session has staged no restore");
        using var restore = new ObjectRestore(request, instance);
        RestoreLine[] lines = await ChangeAsync(statement, context =>
        {
            users.LockUsers(context);
            return restore.Finish(context, spaces);
        }).ConfigureAwait(false);
        transaction.HasUserChanges = true;
        staged = null;
        return lines;
    }

    private async ValueTask<RestoreLine[]> ChangeAsync(RestoreStatement statement, Func<DdlContext, RestoreLine[]> change)
    {
        RestoreLine[] lines = [];
        await ddl.RunAsync(statement, context =>
        {
            context.Gate.RequireAdmin(AccessCommand.Restore, "Restore");
            MemberVersions.Require(context.Transaction, ClusterFeature.ClusterRestores);
            context.LockWholeCatalog();
            lines = change(context);
            return "";
        }).ConfigureAwait(false);
        return lines;
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReadRequestAsync(ICommandOutput output)
    {
        var request = new MsgPackWriter();
        output.CopyIn(binary: true, columnCount: 1);
        while (await runner.ReadAsync(output) is { IsEmpty: false } piece)
        {
            request.WriteRaw(piece.Span);
        }

        return request.WrittenMemory;
    }

    private async ValueTask<RestoreLine[]> InsertAsync(RestoreStatement statement, ICommandOutput output)
    {
        var batches = new StoredRowBatches();
        FindTable(statement);
        output.CopyIn(binary: true, columnCount: 1);
        for (bool isMore = true; isMore;)
        {
            ReadOnlyMemory<byte> piece = await runner.ReadAsync(output);
            batches.Append(piece.Span);
            isMore = !piece.IsEmpty;
            for (bool isDue = batches.IsFull || !isMore; isDue && batches.MoveNext();)
            {
                await InsertAsync(statement, batches).ConfigureAwait(false);
            }
        }

        batches.RequireEnd();
        return [];
    }

    /// <summary>Sends a batch in one request for each replicaset. Repeats it after a wait for a lock.</summary>
    private async ValueTask InsertAsync(RestoreStatement statement, StoredRowBatches batches)
    {
        while (true)
        {
            ExecutionContext context = await runner.BeginOnTableAsync(() => FindTable(statement), TableLockMode.Write, reads: false);
            TableDef table = FindTable(statement);
            WriteResult result = batches.Insert(table, context);
            if (result.Outcome == WriteOutcome.Done)
            {
                transaction.EndStatement();
                return;
            }

            transaction.RollbackStatement();
            if (result.Outcome == WriteOutcome.MustWait)
            {
                await runner.WaitLockAsync(result.Wait ?? Task.CompletedTask);
            }
            else
            {
                throw result.Outcome != WriteOutcome.Duplicate ? WriteTarget.SerializationFailure() : new DbException(
                    SqlStates.UniqueViolation,
                    $"a stored row duplicates a key of table \"{table.Name}\" in index \"{result.Index?.Name}\"");
            }
        }
    }

    private async ValueTask<RestoreLine[]> SumAsync(RestoreStatement statement)
    {
        ExecutionContext context = await runner.BeginOnTableAsync(() => FindTable(statement), TableLockMode.Shared, reads: true);
        TableDef table = FindTable(statement);
        RowSum sum = default;
        using (IndexCursor cursor = context.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false))
        {
            while (cursor.MoveNext())
            {
                runner.Token.ThrowIfCancellationRequested();
                sum.Add(cursor.Current);
            }
        }

        transaction.EndStatement();
        return [new RestoreLine(RestoreLine.Sum, sum.ToString(), table.SpaceId, sum.Rows)];
    }

    private TableDef FindTable(RestoreStatement statement) =>
        transaction.Catalog.Catalog.FindTableBySpace(statement.Spaces[0]) is { IsSystem: false, PrimaryIndex: not null } table
            ? table
            : throw new DbException(SqlStates.UndefinedTable, $"no user table has id {statement.Spaces[0]}");
}
