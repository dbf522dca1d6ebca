using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;

namespace Picodata.Sql;

/// <summary>Triggers that fire behind the writes of a statement, around TRUNCATE, and at COMMIT.</summary>
public sealed partial class SqlSession
{
    /// <summary>Events of deferred constraint triggers, with the <see cref="SessionTransaction.Stamp"/> under which each came and, if it has, was fired.</summary>
    private readonly List<(TriggerEvent Event, long Stamp, long? FiredAt)> deferredTriggers = [];

    private StatementMemory DeferredMemory => field ??= new StatementMemory(0, Memory);

    /// <summary>The statement's own writes are over. One is open, or none is.</summary>
    private async ValueTask FireAfterAsync(PendingTriggers pending)
    {
        await ReachCalls;
        foreach (TriggerEvent cause in pending.OfRows.Concat(pending.OfStatement))
        {
            if (IsDeferred(cause.Call.Trigger))
            {
                deferredTriggers.Add((cause with { Owner = ownerRights.Current }, transaction.Stamp, null));
                DeferredMemory.Charge(StatementMemory.SizeOf([cause.Old, cause.New]));
            }
            else
            {
                Routines.Fire(cause);
            }
        }
    }

    private ValueTask FireAfterAsync(CachedPlan plan, Execution.ExecutionContext context)
    {
        if (context.PendingTriggers is not { } pending)
        {
            return default;
        }

        (context.PendingTriggers, context.WatchedSpaces, calling) = (null, null, (plan, context));
        return FireAfterAsync(pending);
    }

    private bool IsDeferred(StoredTrigger trigger) => trigger.Deferral is { } deferral && DeferredKeys.IsDeferred(trigger.Oid, deferral);

    /// <summary>At COMMIT all that wait, and those that they bring about; behind SET CONSTRAINTS those that are no longer deferred.</summary>
    private async ValueTask FireDeferredAsync(bool isCommit)
    {
        await ReachCalls;
        try
        {
            for (int i = 0; i < deferredTriggers.Count; i++)
            {
                (TriggerEvent cause, long stamp, long? firedAt) = deferredTriggers[i];
                if (firedAt is null && (isCommit || !IsDeferred(cause.Call.Trigger)))
                {
                    deferredTriggers[i] = (cause, stamp, transaction.Stamp);
                    if (Catalog.Catalog.StoredRoutines.TriggersOf(cause.Call.Trigger.RelationOid).Any(trigger => trigger.Id == cause.Call.Trigger.Id))
                    {
                        using OwnerRights.Scope rights = cause.Owner is { } owner ? ownerRights.Assume(owner, Catalog, isMaintenance: false) : default;
                        Routines.Fire(cause);
                    }
                }
            }
        }
        catch (Exception error) when (isCommit && error is DbException or OperationCanceledException)
        {
            // a COMMIT that fails ends its block
            Rollback();
            throw;
        }
    }

    /// <summary>Takes back the events from a stamp on, and the firing of earlier ones; 0 when the transaction ends.</summary>
    private void ForgetDeferredTriggers(long stamp)
    {
        if (deferredTriggers.Count == 0)
        {
            return;
        }

        deferredTriggers.RemoveAll(entry => entry.Stamp >= stamp);
        for (int i = 0; i < deferredTriggers.Count; i++)
        {
            deferredTriggers[i] = deferredTriggers[i].FiredAt >= stamp ? deferredTriggers[i] with { FiredAt = null } : deferredTriggers[i];
        }

        if (deferredTriggers.Count == 0)
        {
            deferredTriggers.Capacity = 0;
            DeferredMemory.End();
        }
    }

    /// <summary>SET CONSTRAINTS for the constraint triggers of a name; false when there are none.</summary>
    private bool SetTriggersMode(ObjectName name, bool isDeferred)
    {
        StoredTrigger[] named =
        [
            .. Catalog.Catalog.Relations.OfType<TableDef>().Where(table => (name.Schema ?? table.Schema) == table.Schema)
                .SelectMany(table => table.Triggers).Where(trigger => trigger.Name == name.Name && trigger.Deferral is not null),
        ];
        foreach (StoredTrigger trigger in named)
        {
            if (isDeferred && trigger.Deferral == Deferral.None)
            {
                throw new DbException(SqlStates.WrongObjectType, $"constraint \"{name.Name}\" is not deferrable", position: name.Position);
            }

            DeferredKeys.SetMode(trigger.Oid, isDeferred, transaction.Stamp);
        }

        return named.Length > 0;
    }

    /// <summary>Where there are triggers, the tables are found and locked first, by a statement of its own.</summary>
    private async ValueTask<string> TruncateAsync(TruncateStatement truncate)
    {
        var pending = new PendingTriggers(evaluation, memory);
        await FixMomentAsync().ConfigureAwait(false);
        if (Catalog.Catalog.StoredRoutines.Triggers.Any(trigger => trigger.Kind.HasFlag(TriggerKind.Truncate)))
        {
            List<TableDef> tables = [];
            int told = notices.Count;
            await RunDdlAsync(truncate, context => Done("", () => tables = KeyDependents.ToTruncate(context, truncate))).ConfigureAwait(false);
            notices.RemoveRange(told, notices.Count - told);
            await ReachCalls;
            tables.ForEach(table => TableTriggers.Of(table)?.Begin(TriggerKind.Truncate, [], pending));
        }

        await RunDdlAsync(truncate, context => Done("", () => DropDdl.Truncate(context, truncate))).ConfigureAwait(false);
        if (pending.OfStatement.Count > 0)
        {
            await FireAfterAsync(pending).ConfigureAwait(false);
        }

        return "TRUNCATE TABLE";
    }

    /// <summary>Null for a statement that is about no function or trigger.</summary>
    private ValueTask<string>? TryRunRoutineDdl(Statement statement) => statement switch
    {
        CreateFunctionStatement create => RunDdlAsync(statement, context => FunctionDdl.Create(context, create)),
        AlterFunctionStatement alter => RunDdlAsync(statement, context => FunctionChanges.Alter(context, alter)),
        DropStatement { Kind: ObjectKind.Function or ObjectKind.Procedure or ObjectKind.Routine } drop => RunDdlAsync(statement, context => FunctionChanges.Drop(context, drop)),
        CreateTriggerStatement create => RunDdlAsync(statement, context => Done("CREATE TRIGGER", () =>
        {
            TriggerDdl.Create(context, create);
            PartitionFit.CheckTriggers(context, create.Table);
        })),
        RenameTriggerStatement rename => RunDdlAsync(statement, context => Done("ALTER TRIGGER", () => TriggerDdl.Rename(context, rename))),
        DropTriggerStatement drop => RunDdlAsync(statement, context => Done("DROP TRIGGER", () => TriggerDdl.Drop(context, drop))),
        CommentStatement { Kind: "trigger" } comment => RunDdlAsync(statement, context => Done("COMMENT", () => TriggerDdl.Comment(context, comment))),
        CommentStatement { Kind: "function" or "procedure" or "routine" } comment => RunDdlAsync(statement, context => Done("COMMENT", () => FunctionChanges.Comment(context, comment))),
        TruncateStatement truncate => TruncateAsync(truncate),
        _ => null,
    };
}
