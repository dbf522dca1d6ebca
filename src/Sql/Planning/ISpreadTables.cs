namespace Picodata.Sql;

/// <summary>What the planner must know of the tables that have rows at other replicasets.</summary>
public interface ISpreadTables
{
    /// <summary>True for the plan of a fragment, which reads only the rows of its own replicaset.</summary>
    bool AreAllHere => false;

    bool IsSpread(TableDef table);

    /// <summary>The indexes that all places of a table have.</summary>
    IReadOnlyList<TableIndex> IndexesOf(TableDef table);
}
