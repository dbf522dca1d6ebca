using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;
using Picodata.Storage.Files;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

public sealed partial class SqlSession
{
    /// <summary>
    /// What RESTORE STAGE has prepared for RESTORE FINISH: the request, and the staged space for each space of the backup.
    /// </summary>
    private (ReadOnlyMemory<byte> Request, Dictionary<uint, uint> Spaces)? staged;

    /// <summary>One RESTORE statement (docs/internals/restore-objects.md).</summary>
    private sealed class RestoreRun(SqlSession session, RestoreStatement statement, ISessionOutput output)
    {
        private const string PlanSavepoint = "restore plan";

        private SessionTransaction Transaction => session.transaction;

        public async ValueTask<UtilityResult> RunAsync()
        {
            session.Gate.RequireAdmin(AccessCommand.Restore, "Restore");
            if (session.engine.IsStandby || Transaction.IsReadOnly)
            {
                throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot execute RESTORE in a read-only transaction");
            }

            IEnumerable<RestoreLine> lines = statement.Step switch
            {
                RestoreStep.Rows => await InsertAsync().ConfigureAwait(false),
                RestoreStep.Sum => await SumAsync().ConfigureAwait(false),
                RestoreStep.List => WaitingTables.List(session.Catalog),
                RestoreStep.Plan => await PlanAsync().ConfigureAwait(false),
                RestoreStep.Stage => await StageAsync().ConfigureAwait(false),
                RestoreStep.Finish => await FinishAsync().ConfigureAwait(false),
                _ => await ChangeAsync(ChangeWaiting).ConfigureAwait(false),
            };
            return new UtilityResult("RESTORE", RestoreLine.Columns, [.. lines.Select(line => line.ToRow())]);
        }

        private RestoreLine[] ChangeWaiting(DdlContext context)
        {
            switch (statement.Step)
            {
                case RestoreStep.Hold:
                    WaitingTables.Hold(context, statement.Spaces, statement.Backup!);
                    break;
                case RestoreStep.Release:
                    WaitingTables.Release(context, statement.Spaces);
                    break;
                default:
                    WaitingTables.Clear(context, statement.Spaces[0]);
                    break;
            }

            return [];
        }

        private async ValueTask<RestoreLine[]> PlanAsync()
        {
            using var restore = new ObjectRestore(await ReadRequestAsync().ConfigureAwait(false), session.engine);
            Transaction.SetSavepoint(PlanSavepoint);
            RestoreLine[] lines = await ChangeAsync(context =>
            {
                session.LockUsers(context);
                return restore.Finish(context, restore.Stage(context, isPlan: true));
            }).ConfigureAwait(false);
            Transaction.RollbackTo(PlanSavepoint);
            Transaction.Release(PlanSavepoint);
            return lines;
        }

        private async ValueTask<RestoreLine[]> StageAsync()
        {
            ReadOnlyMemory<byte> request = await ReadRequestAsync().ConfigureAwait(false);
            using var restore = new ObjectRestore(request, session.engine);
            RestoreLine[] lines = await ChangeAsync(context =>
                [.. restore.Stage(context, isPlan: false).Select(pair => new RestoreLine(RestoreLine.Table, "", pair.Key, pair.Value))])
                .ConfigureAwait(false);
            session.staged = (request, lines.ToDictionary(line => line.Space, line => (uint)line.Number));
            return lines;
        }

        private async ValueTask<RestoreLine[]> FinishAsync()
        {
            (ReadOnlyMemory<byte> request, Dictionary<uint, uint> spaces) = session.staged
                ?? throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "this session has staged no restore");
            using var restore = new ObjectRestore(request, session.engine);
            RestoreLine[] lines = await ChangeAsync(context =>
            {
                session.LockUsers(context);
                return restore.Finish(context, spaces);
            }).ConfigureAwait(false);
            Transaction.HasUserChanges = true;
            session.staged = null;
            return lines;
        }

        private async ValueTask<RestoreLine[]> ChangeAsync(Func<DdlContext, RestoreLine[]> change)
        {
            RestoreLine[] lines = [];
            await session.RunDdlAsync(statement, context =>
            {
                context.Gate.RequireAdmin(AccessCommand.Restore, "Restore");
                MemberVersions.Require(context.Transaction, "a restore into a running cluster", MemberVersions.WithClusterRestores);
                context.LockCatalog();
                lines = change(context);
                return "";
            }).ConfigureAwait(false);
            return lines;
        }

        private async ValueTask<ReadOnlyMemory<byte>> ReadRequestAsync()
        {
            var request = new MsgPackWriter();
            output.CopyIn(binary: true, columnCount: 1);
            while (await output.ReadCopyDataAsync(session.work.Token).ConfigureAwait(false) is { IsEmpty: false } piece)
            {
                request.WriteRaw(piece.Span);
            }

            await session.Reach;
            return request.WrittenMemory;
        }

        private async ValueTask<RestoreLine[]> InsertAsync()
        {
            var batches = new StoredRowBatches();
            FindTable();
            output.CopyIn(binary: true, columnCount: 1);
            for (bool isMore = true; isMore;)
            {
                ReadOnlyMemory<byte> piece = await output.ReadCopyDataAsync(session.work.Token).ConfigureAwait(false);
                batches.Append(piece.Span);
                isMore = !piece.IsEmpty;
                for (bool isDue = batches.IsFull || !isMore; isDue && batches.MoveNext();)
                {
                    await InsertAsync(batches).ConfigureAwait(false);
                }
            }

            batches.RequireEnd();
            return [];
        }

        /// <summary>A batch goes to its owners in one request each. It is repeated after a wait for a lock.</summary>
        private async ValueTask InsertAsync(StoredRowBatches batches)
        {
            while (true)
            {
                (TableDef table, ExecutionContext context) = await BeginAsync(TableLockMode.Write).ConfigureAwait(false);
                await session.ReachRows;
                WriteResult result = batches.Insert(table, context);
                if (result.Outcome == WriteOutcome.Done)
                {
                    Transaction.EndStatement();
                    return;
                }

                Transaction.RollbackStatement();
                if (result.Outcome == WriteOutcome.MustWait)
                {
                    await session.work.WaitLockAsync(result.Wait ?? Task.CompletedTask).ConfigureAwait(false);
                }
                else
                {
                    throw result.Outcome != WriteOutcome.Duplicate ? WriteTarget.SerializationFailure() : new DbException(
                        SqlStates.UniqueViolation,
                        $"a stored row duplicates a key of table \"{table.Name}\" in index \"{result.Index?.Name}\"");
                }
            }
        }

        private async ValueTask<RestoreLine[]> SumAsync()
        {
            (TableDef table, ExecutionContext context) = await BeginAsync(TableLockMode.Shared).ConfigureAwait(false);
            await session.ReachRows;
            RowSum sum = default;
            using (IndexCursor cursor = context.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false))
            {
                while (cursor.MoveNext())
                {
                    session.work.Token.ThrowIfCancellationRequested();
                    sum.Add(cursor.Current);
                }
            }

            Transaction.EndStatement();
            return [new RestoreLine(RestoreLine.Sum, sum.ToString(), table.SpaceId, sum.Rows)];
        }

        /// <summary>Opens a statement that holds the table's lock, at the home and at the owners of its buckets.</summary>
        private async ValueTask<(TableDef Table, ExecutionContext Context)> BeginAsync(TableLockMode mode)
        {
            while (true)
            {
                await session.Reach;
                Transaction current = session.BeginStatement();
                await session.FixMomentAsync().ConfigureAwait(false);
                TableDef table = FindTable();
                ExecutionContext context = session.KeyContext(current);
                Task? wait = current.LockTable(table.SpaceId, mode).Wait
                    ?? (ReferenceEquals(FindTable().Space, table.Space) ? null : Task.CompletedTask);
                if (wait is not null)
                {
                    Transaction.RollbackStatement();
                }
                else if (session.IsSpread(table))
                {
                    IShards shards = session.engine.Options.Shards!;
                    SpreadAccesses accesses = mode == TableLockMode.Write
                        ? SpreadAccesses.ByKey(table, shards) : SpreadAccesses.Whole(table, shards);
                    wait = await session.BeginSpreadAsync(context, accesses, [table.Spread!], []).ConfigureAwait(false);
                }

                if (wait is null)
                {
                    return (table, context);
                }

                await session.work.WaitLockAsync(wait).ConfigureAwait(false);
            }
        }

        private TableDef FindTable() =>
            session.Catalog.Catalog.FindTableBySpace(statement.Spaces[0]) is { IsSystem: false, PrimaryIndex: not null } table
                ? table
                : throw new DbException(SqlStates.UndefinedTable, $"no user table has id {statement.Spaces[0]}");
    }
}
