using Picodata.Sql.Execution;
using Picodata.Sql.Plans;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Extends a session's transaction to the other replicasets that hold rows of its tables.</summary>
internal interface ISpreadStatements : ISpreadTables
{
    /// <summary>Runs the home's own part of a distributed plan.</summary>
    ILocalFragments Fragments { get; }

    /// <summary>Takes the snapshot of REPEATABLE READ on all replicasets. Call it before a command looks at the catalog.</summary>
    ValueTask FixMomentAsync();

    /// <summary>Moves all rows of a table to the home, in place of the open statement.</summary>
    /// <param name="dropsRows">The caller's statement removes all rows, so the other replicasets may drop theirs instead.</param>
    /// <returns>What the caller must wait for before it runs its statement again, and whether rows were dropped.</returns>
    ValueTask<(Task Wait, bool HasDropped)> BringHomeAsync(SpreadTable table, bool dropsRows);

    /// <summary>True when the transaction may find rows of the table on other replicasets.</summary>
    bool IsSpread(IShards shards, TableDef table);

    /// <summary>The definition that other replicasets have. Null for a table that this transaction has created.</summary>
    SpaceDef? CommittedSpace(uint spaceId);

    /// <summary>Makes the runner's next wait move the open statement to a thread that may block for other replicasets.</summary>
    void ExpectOwners();

    /// <summary>
    /// Opens new views of whole tables at all their places. Blocks. Without <see cref="ExpectOwners"/>, it has the statement run again.
    /// A definition may rely on these views, because no failover takes back what they show.
    /// </summary>
    SpreadRows OpenViews(SpreadTable[] tables);

    /// <summary>Moves the work of a plan to the places of its tables, if they have the current definitions.</summary>
    PlanNode Distribute(PlanNode plan, BoundStatement bound, CatalogSnapshot catalog);
}
