using Picodata.Cluster;
using Picodata.PgWire;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// The replica that an instance uses in each replicaset, by one state of the catalog. It keeps to one, so that its clients rarely read an
/// older state after a newer one. Different instances choose different replicas. Immutable.
/// </summary>
internal sealed class ReplicaChoice
{
    private readonly Dictionary<string, DirectOwner> replicas = new(StringComparer.Ordinal);
    private readonly ILookup<string, BucketRow> buckets;
    private readonly string? led;

    /// <param name="self">Null before the instance has joined.</param>
    public ReplicaChoice(ClusterModel model, InstanceRow? self)
    {
        buckets = model.Buckets.ToLookup(row => row.Tier, StringComparer.Ordinal);
        foreach (ReignRow reign in model.Reigns.Values)
        {
            led = reign.Primary == self?.Name ? reign.Replicaset : led;
            string[] names = [.. reign.InSync.Remove(reign.Primary)];
            if (self is null || names.Length == 0)
            {
                continue;
            }

            string? address = names.Contains(self.Name) ? ""
                : model.Instances.GetValueOrDefault(names[(int)(self.RaftId % (uint)names.Length)]) is { } other ? model.AddressOf(other)
                : null;
            if (address is not null)
            {
                replicas[reign.Replicaset] = new DirectOwner(reign.Replicaset, address);
            }
        }
    }

    public bool Includes(string address) => replicas.Values.Any(replica => replica.Address == address);

    /// <inheritdoc cref="IDirectPlaces.ReplicaOf"/>
    public DirectOwner? Find(SpreadTable table, int bucket, Reader reader)
    {
        string? replicaset = table.Replicaset
            ?? buckets[table.Tier].FirstOrDefault(row => row.Start <= bucket && bucket <= row.End)?.CurrentReplicaset;
        return replicaset is null || (reader == Reader.Any && replicaset == led) ? null : replicas.GetValueOrDefault(replicaset);
    }
}
