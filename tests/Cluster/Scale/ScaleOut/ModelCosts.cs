namespace Picodata.ClusterUnit.Scale;

// `bench shards` includes this file. It measures the costs, and reads the predictions. All times are microseconds.

/// <summary>The workloads of <c>bench shards</c> that the model knows.</summary>
internal enum ModelledWork
{
    TpcC,
    Tenant,
    Read,
}

/// <summary>The processor time of one transaction at the two instances of a cluster, while all clients are of one kind.</summary>
internal readonly record struct PairCosts(double Home, double Owner);

/// <summary>What a workload costs when each transaction stays within one replicaset.</summary>
/// <param name="Single">On a cluster of one replicaset.</param>
/// <param name="OwnerAtOwner">The rows are the owner's, and the clients connect there. The others are named likewise.</param>
internal sealed record WorkCosts(
    ModelledWork Work, double Single, PairCosts OwnerAtOwner, PairCosts OwnerAtHome, PairCosts HomeAtHome, PairCosts HomeAtOwner);

/// <param name="SyncWork">The processor time of a sync of the log.</param>
/// <param name="SyncWait">The rest of its duration.</param>
/// <param name="DrawMessages">Those between the home and the owner for each transaction of a tenant at that owner.</param>
/// <param name="Works">Must include <see cref="ModelledWork.Tenant"/>, whose draws tell what a message costs.</param>
/// <param name="Sizes">The numbers of replicasets to predict.</param>
internal sealed record ModelCosts(double SyncWork, double SyncWait, double DrawMessages, WorkCosts[] Works, int[] Sizes);

/// <param name="Cache">That of the tenants' sequence.</param>
/// <param name="IsRouted">Clients connect to their rows' primary. Otherwise they are spread evenly.</param>
/// <param name="Busiest">The processor time of the busiest instance for each transaction, against one replicaset.</param>
/// <param name="Home">The same for the home.</param>
/// <param name="Messages">Those of leases, sequences, branches and commits, for each transaction.</param>
internal sealed record Prediction(
    ModelledWork Work, int Cache, int Replicasets, bool IsRouted, double Busiest, double Home, double Messages);
