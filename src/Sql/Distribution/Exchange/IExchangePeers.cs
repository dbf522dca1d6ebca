namespace Picodata.Sql;

/// <summary>The way to the outboxes of other replicasets. Thread-safe.</summary>
public interface IExchangePeers
{
    /// <summary>
    /// Begins to fetch what a replicaset's primary holds for one place; does not wait. Moving to the next page blocks until that has come.
    /// A page is whole rows, and is valid until the next is asked for. 08006 when the replicaset is lost, or does not have the outbox.
    /// </summary>
    /// <param name="outbox">Its id, the same at all places.</param>
    /// <param name="place">Number of the place that receives.</param>
    /// <param name="cancel">Ends a wait with 57014.</param>
    IEnumerator<ReadOnlyMemory<byte>> Fetch(string replicaset, long outbox, int place, CancellationToken cancel);
}
