using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>Fires the triggers that run outside of a plan, and keeps deferred constraint triggers until they are due.</summary>
internal sealed class TriggerQueue(
    IInstance instance, SessionTransaction transaction, OwnerRights ownerRights, MemoryShare share, StatementFrame frame,
    StatementThreads threads, DeferredKeys deferred)
{
    /// <summary>
    /// The events of deferred constraint triggers. Each has the <see cref="SessionTransaction.Stamp"/> under which it was queued and, if
    /// it has fired, the one under which it fired.
    /// </summary>
    private readonly List<(TriggerEvent Event, long Stamp, long? FiredAt)> deferredTriggers = [];

    public bool HasDeferred => deferredTriggers.Count > 0;

    private StatementMemory DeferredMemory => field ??= new StatementMemory(0, share);

    public async ValueTask FireBeforeTruncateAsync(List<TableDef> tables, PendingTriggers pending)
    {
        await threads.Routines;
        tables.ForEach(table => TableTriggers.Of(table)?.Begin(TriggerKind.Truncate, [], pending));
    }

    /// <summary>Fires the triggers after a statement's own writes, or queues those that are deferred. A statement may be open.</summary>
    public async ValueTask FireAfterAsync(PendingTriggers pending)
    {
        RoutineCalls routines = await threads.Routines;
        foreach (TriggerEvent cause in pending.OfRows.Concat(pending.OfStatement))
        {
            if (IsDeferred(cause.Call.Trigger))
            {
                ownerRights.RefuseInMaintenance("fire deferred trigger");
                deferredTriggers.Add((cause with { Owner = ownerRights.Current }, transaction.Stamp, null));
                DeferredMemory.Charge(StatementMemory.SizeOf([cause.Old, cause.New]));
            }
            else
            {
                routines.Fire(cause);
            }
        }
    }

    public ValueTask FireAfterAsync(CachedPlan plan, ExecutionContext context)
    {
        if (context.PendingTriggers is not { } pending)
        {
            return default;
        }

        (context.PendingTriggers, context.WatchedSpaces, frame.Calling) = (null, null, (plan.Spaces, context));
        return FireAfterAsync(pending);
    }

    /// <summary>
    /// At COMMIT, fires all queued triggers and those that they cause. After SET CONSTRAINTS, fires those that are no longer deferred.
    /// </summary>
    public async ValueTask FireDeferredAsync(bool isCommit)
    {
        RoutineCalls routines = await threads.Routines;

        // A fired function may itself replace a function or drop a trigger, so a call holds only for the catalog that it was found in.
        var found = new Dictionary<TriggerCall, (CatalogSnapshot Catalog, TriggerCall? Call)>();
        for (int i = 0; i < deferredTriggers.Count; i++)
        {
            (TriggerEvent cause, long stamp, long? firedAt) = deferredTriggers[i];
            if (firedAt is null && (isCommit || !IsDeferred(cause.Call.Trigger)))
            {
                deferredTriggers[i] = (cause, stamp, transaction.Stamp);
                if (!found.TryGetValue(cause.Call, out (CatalogSnapshot Catalog, TriggerCall? Call) current)
                    || current.Catalog != transaction.Catalog.Catalog)
                {
                    found[cause.Call] = current = (transaction.Catalog.Catalog, CurrentCall(cause.Call));
                }

                if (current.Call is { } call)
                {
                    using OwnerRights.Scope rights = cause.Owner is { } owner
                        ? ownerRights.Assume(owner, transaction.Catalog, isMaintenance: false)
                        : default;
                    routines.Fire(cause with { Call = call });
                }
            }
        }
    }

    /// <summary>Drops the events from a stamp on, and queues earlier events again that have fired since. 0 ends the transaction.</summary>
    public void RollBack(long stamp)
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
    public bool SetTriggersMode(ObjectName name, bool isDeferred)
    {
        StoredTrigger[] named =
        [
            .. transaction.Catalog.Catalog.Relations.OfType<TableDef>().Where(table => (name.Schema ?? table.Schema) == table.Schema)
                .SelectMany(table => table.Triggers).Where(trigger => trigger.Name == name.Name && trigger.Deferral is not null),
        ];
        foreach (StoredTrigger trigger in named)
        {
            if (isDeferred && trigger.Deferral == Deferral.None)
            {
                throw new DbException(SqlStates.WrongObjectType, $"constraint \"{name.Name}\" is not deferrable", position: name.Position);
            }

            deferred.SetMode(trigger.Oid, isDeferred, transaction.Stamp);
        }

        return named.Length > 0;
    }

    /// <summary>The call with the function as it is now. Null when the trigger has been dropped.</summary>
    private TriggerCall? CurrentCall(TriggerCall queued)
    {
        StoredFunction? function = transaction.Catalog.Catalog.StoredRoutines.TriggersOf(queued.Trigger.RelationOid)
            .FirstOrDefault(trigger => trigger.Id == queued.Trigger.Id)?.Function;
        if (function is not null && transaction.Storage is { KeepsView: true })
        {
            OutdatedRules.RefuseChanged(instance.CatalogWriters, transaction.Catalog, [function.Oid]);
        }

        return function is null ? null
            : ReferenceEquals(function, queued.Trigger.Function) ? queued
            : new TriggerCall(queued.Trigger with { Function = function }, queued.Table);
    }

    private bool IsDeferred(StoredTrigger trigger) => trigger.Deferral is { } deferral && deferred.IsDeferred(trigger.Oid, deferral);
}
