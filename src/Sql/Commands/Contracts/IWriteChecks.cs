using Picodata.Sql.Execution;

namespace Picodata.Sql.Commands;

/// <summary>The checks and triggers that follow the writes of a command. No statement may be open during a call.</summary>
internal interface IWriteChecks
{
    /// <summary>Checks the deferrable unique constraints that are due, and then the foreign keys.</summary>
    ValueTask CheckBatchesAsync(List<KeyBatch> batches);

    /// <summary>Fires the BEFORE TRUNCATE triggers of tables, and adds their AFTER triggers to <paramref name="pending"/>.</summary>
    ValueTask FireBeforeTruncateAsync(List<TableDef> tables, PendingTriggers pending);

    /// <summary>Fires the AFTER triggers, and queues those that are deferred.</summary>
    ValueTask FireAfterAsync(PendingTriggers pending);
}
