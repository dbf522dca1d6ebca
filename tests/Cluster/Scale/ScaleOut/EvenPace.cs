namespace Picodata.ClusterUnit.Scale;

// `bench shards` includes this file.

/// <summary>
/// Keeps all clients at about the same number of transactions. Those whose transactions wait least would otherwise run more of them,
/// and give their replicaset more than its share. Thread-safe.
/// </summary>
internal sealed class EvenPace(int clients)
{
    /// <summary>A client may be so many transactions ahead of the slowest one.</summary>
    private const int Lead = 8;

    private readonly Lock gate = new();

    /// <summary>For each number of transactions that some clients have run: how many clients, and the moment when all have.</summary>
    private readonly Dictionary<long, (int Clients, TaskCompletionSource All)> open = [];

    /// <summary>Notes that a client has run so many transactions. Completes when it may begin the next one.</summary>
    public Task NoteAsync(long transactions)
    {
        lock (gate)
        {
            (int before, TaskCompletionSource? all) = open.GetValueOrDefault(transactions);
            open[transactions] = (before + 1, all ??= new(TaskCreationOptions.RunContinuationsAsynchronously));
            if (before + 1 == clients)
            {
                open.Remove(transactions);
                all.SetResult();
            }

            return open.GetValueOrDefault(transactions - Lead).All?.Task ?? Task.CompletedTask;
        }
    }
}
