using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Extends a session's transaction to the other replicasets that hold rows of its tables.</summary>
internal interface ISpreadStatements
{
    /// <summary>Takes the snapshot of REPEATABLE READ on all replicasets. Call it before a command looks at the catalog.</summary>
    ValueTask FixMomentAsync();

    /// <summary>Moves all rows of a table to the home, in place of the open statement. Returns what to wait for before a retry.</summary>
    ValueTask<Task> BringHomeAsync(SpreadTable table, bool dropsRows);

    /// <summary>True when the transaction may find rows of the table on other replicasets.</summary>
    bool IsSpread(IShards shards, TableDef table);
}
