namespace Picodata.Sql;

/// <summary>What the planner knows of the rows that other replicasets have. No call waits. Thread-safe.</summary>
public interface ISpreadSizes
{
    /// <summary>Fewer rows are no sample.</summary>
    const int LeastRows = 20;

    /// <summary>Estimates the rows of a table at other replicasets. Gives 0 for a table that is not spread.</summary>
    long EstimateRows(uint spaceId);

    /// <summary>False while that estimate is a guess, because no replicaset with rows has told its count yet.</summary>
    bool IsCounted(uint spaceId) => true;

    /// <summary>
    /// Tuples from another replicaset, for a table that has too few rows here. It is the same list until the table has changed much.
    /// Null for other tables, and while there is no sample.
    /// </summary>
    IReadOnlyList<byte[]>? SampleOf(uint spaceId);
}
