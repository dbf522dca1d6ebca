namespace Picodata.Sql;

/// <summary>Rows that a statement keeps for its next batch. A routine must find them written when it uses its session.</summary>
public interface IUnsentRows
{
    /// <summary>Writes all rows. If this throws, the statement fails with the same error even if somebody catches it.</summary>
    /// <param name="waitFor">Blocks until a lock is free.</param>
    void SendNow(Action<Task> waitFor);
}
