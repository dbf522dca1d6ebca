namespace Picodata.Sql;

/// <summary>What the planner knows of the rows that other replicasets have. No call waits. Thread-safe.</summary>
public interface ISpreadSizes
{
    /// <summary>Estimates the rows of a table at other replicasets. Null for a table that is not spread.</summary>
    long? EstimateRows(uint spaceId);

    /// <summary>
    /// Tuples from all over a table that has no buckets here. It is the same list until the table has changed much. Null for other
    /// tables, and while there is no sample.
    /// </summary>
    IReadOnlyList<byte[]>? SampleOf(uint spaceId);
}
